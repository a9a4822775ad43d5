// One round of anti-entropy over a partition of a table, or over several small partitions with the same replicas.
//
// First, all replicas hash the partition at the same time and sync their data. Ranges with the same hash everywhere are
// in sync. If the partition holds tombstones, all other members also confirm that they hold no data in it and no hints.
//
// This node then *visits* each replica that differs, which means exchanging entries with it. Entries that a later visit
// fetches are also sent to the replicas visited earlier. So are entries that arrived by other means meanwhile, such as
// hints, because a later replica may hold them too, and its visit would show no difference. Once every replica has
// acknowledged every difference, all replicas have everything that any of them held when the round began. A replica
// that does not respond is skipped, and the round then verifies nothing. Event loop only.
#pragma once

#include <set>

#include "repair/session/peer_exchange.h"

namespace ashlar::repair {

struct RoundRequest {
    TableId table;
    std::vector<TokenRange> partitions;  ///< Whole partitions in ascending order, or a part of one.
    Epoch epoch;
    Keep keep{};
    std::vector<NodeId> others;      ///< The other replicas.
    std::vector<NodeId> non_owners;  ///< All other members, if tombstones can be purged.
    bool asks_all = false;           ///< `non_owners` are contacted even if the round finds no tombstones.
    /// The other members are not asked, so the caller must check them before any purge (awaited_proofs.h).
    bool needs_survey = false;
    bool dry_run = false;
    /// A replica that gossips that it is missing data is sent no range of which it has less than half, because it
    /// fetches such ranges itself, and faster. A round that spares a replica verifies nothing.
    bool spares_filling = false;
};

struct RoundResult {
    /// All other replicas responded to every request, so this node has everything that any of them held.
    bool has_all = false;
    bool answered = false;  ///< In addition, no replica was spared, so the same holds for each of them.
    std::size_t equal = 0;  ///< Partitions in which nothing differed when the round began.
    bool lasting = false;   ///< The round failed for a reason other than a shutdown or a stale epoch or purge cutoff.
    WallTime newer_permit{0};
    /// The ranges in which all replicas have the same hash and no other member holds data, each with the lowest clock
    /// reading that was reported.
    std::vector<std::pair<TokenRange, WallTime>> proven;
    std::size_t members_without_hints = 0;  ///< The members, including this node, that reported having no hints.
    std::uint64_t tombstones = 0;
    std::vector<std::uint64_t> tombstones_in;  ///< The tombstones of each partition, if the round has several.
    std::set<NodeId> withheld_by;              ///< The members that could still bring deleted data back.
    RepairReport tally;                        ///< The counts and errors of this round.
};

class SyncRound : public std::enable_shared_from_this<SyncRound> {
public:
    using Then = std::function<void(const port::Turn&, const RoundResult&)>;

    SyncRound(RoundTools& tools, const RoundRequest& request, Then then);
    void begin(const port::Turn& turn);
    /// Makes the round end soon without verifying anything.
    void stop();

private:
    struct Reported {
        bool answered = false;
        bool clear = false;
        WallTime wall{0};
        std::vector<wire::PieceSum> pieces;
    };
    void summed(const port::Turn& turn, const HashReport& mine);
    void ask(const port::Turn& turn, NodeId node);
    void heard(const port::Turn& turn, NodeId node, const wire::Message* message);
    void all_responded(const port::Turn& turn);
    void prove();
    void find_copies();
    void next_visit(const port::Turn& turn);
    void visit(const port::Turn& turn, std::size_t other, std::vector<DifferingPiece> known,
               std::vector<TokenRange> pieces);
    std::vector<TokenRange> unshared(std::size_t other) const;
    void second_pass(const port::Turn& turn);
    void look_again(const port::Turn& turn, const std::vector<std::size_t>& places, const HashReport& now);
    void failed(NodeId peer, const Error& error);
    void end(const port::Turn& turn);
    bool is_other(NodeId node) const;

    RoundTools& tools_;
    RoundRequest request_;
    Then then_;
    std::shared_ptr<Task> task_;
    HashReport mine_;
    bool clear_ = false;
    WallTime wall_{0};
    std::map<NodeId, Reported> reported_;
    std::size_t waiting_ = 0;
    std::vector<std::uint32_t> visited_;  ///< For each replica in `others`, the number of the last exchange, or 0.
    std::size_t next_ = 0;                ///< The index of the next replica to exchange with, counted over both passes.
    std::vector<bool> copy_;  ///< For each range, whether fetching it from one replica is enough (find_copies()).
    bool passed_ = false;     ///< The first pass over the other replicas has ended.
    RoundResult outcome_;
};

}  // namespace ashlar::repair
