// One round over a partition of a table, or over several small ones with the same owners: all owners report what they
// hold, and exchange what differs.
//
// First all owners hash the partition at the same time and sync it. Ranges with equal hashes everywhere are proven
// equal. If the partition holds tombstones, all other members also confirm that they can bring nothing older.
//
// Then this node visits the owners that differ, one after the other. What a later one brings goes to the earlier ones,
// too. So does an entry that reached this node by other means meanwhile, such as a hint: a later owner may hold it as
// well, and its visit would seem to bring nothing. When every owner has answered and acknowledged every difference, all
// owners hold all that any of them held when the round began, whatever was written meanwhile. An owner that does not
// answer is left out, and then nothing is proven. Loop only.
#pragma once

#include <set>

#include "repair/session/peer_exchange.h"

namespace ashlar::repair {

struct RoundRequest {
    TableId table;
    std::vector<TokenRange> partitions;  ///< or a part of one; ascending
    Epoch epoch;
    Keep keep{};
    std::vector<NodeId> others;      ///< the other owners
    std::vector<NodeId> non_owners;  ///< all other members, if tombstones can be purged
    bool asks_all = false;           ///< these are asked even if there is no tombstone
    bool needs_survey = false;       ///< they are not asked: the caller must complete the proof (awaited_proofs.h)
    bool dry_run = false;
};

struct RoundResult {
    bool answered = false;  ///< by all other owners, until the end
    std::size_t equal = 0;  ///< partitions in which nothing differed when the round began
    bool lasting = false;   ///< it failed for another reason than a newer epoch or permit at a peer
    WallTime newer_permit{0};
    /// Ranges in which all owners have the same hash and no member holds anything older, with the lowest clock
    /// reported.
    std::vector<std::pair<TokenRange, WallTime>> proven;
    std::uint64_t tombstones = 0;
    std::vector<std::uint64_t> tombstones_in;  ///< of several partitions: in each
    std::set<NodeId> withheld_by;              ///< members that may still bring something older
    RepairReport tally;                        ///< of this round, with `silent` and `problem`
};

class SyncRound : public std::enable_shared_from_this<SyncRound> {
public:
    using Then = std::function<void(const port::Turn&, const RoundResult&)>;

    SyncRound(RoundTools& tools, const RoundRequest& request, Then then);
    void begin(const port::Turn& turn);
    /// The round ends soon, and proves nothing.
    void stop() { task_->stopped = true; }

private:
    struct Said {
        bool answered = false;
        bool clear = false;
        WallTime wall{0};
        std::vector<wire::PieceSum> pieces;
    };
    void summed(const port::Turn& turn, const HashReport& mine);
    void ask(const port::Turn& turn, NodeId node);
    void heard(const port::Turn& turn, NodeId node, const wire::Message* message);
    void all_said(const port::Turn& turn);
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
    std::map<NodeId, Said> said_;
    std::size_t waiting_ = 0;
    std::vector<std::uint32_t> visited_;  ///< by index in `others`: the number of the visit; 0: none yet
    std::size_t next_ = 0;                ///< index of the next owner to visit; after all of them comes the second pass
    std::vector<bool> copy_;              ///< by piece: fetched from one owner it is complete
    bool passed_ = false;                 ///< the first pass is over
    RoundResult outcome_;
};

}  // namespace ashlar::repair
