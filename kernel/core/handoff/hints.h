// Hinted handoff: stores hints for unreachable replicas, and delivers them once those replicas are back.
//
// A hint is a record in the storage engine, beside the entry that it refers to (tables/hint_record.h). This class
// counts hints, keeps them within limits.hint_bytes and delivers them over the background transport, as fast as the
// replica (`owner`) can accept them without slowing its clients (base/pace.h). A record is *closed*, or marked as
// delivered, only after the replica has synced the entry. Delivering a hint twice is harmless, because entries are
// merged. After a start, a scan counts the hints again. Event loop only. Paper: DeCandia et al., Dynamo, SOSP 2007,
// 4.6.
#pragma once

#include <map>
#include <utility>

#include "ashlar/host.h"
#include "base/pace.h"
#include "handoff/hint_scan.h"
#include "member/members.h"
#include "port/limits.h"
#include "port/works.h"
#include "tables/catalogue.h"
#include "tables/hint_store.h"
#include "tables/missed_writes.h"

namespace ashlar::handoff {

class Hints final : public tables::HintStore, public tables::MissedWrites {
public:
    /// The totals of the pending hints for one replica, as the status shows them.
    struct Account {
        std::uint64_t entries = 0;
        std::uint64_t bytes = 0;  ///< An estimate.
        /// The estimated number of partitions in which the replica has missed writes whose hints were dropped.
        std::uint64_t missed_partitions = 0;
    };

    /// `first_ref` is the first request ID. It is random at each start, so that an acknowledgement of a hint sent
    /// before a restart matches no request.
    Hints(StorageEngine& engine, port::Works& works, member::Members& members, tables::Catalogue& catalogue,
          const port::Limits& limits, Log& log, Meter& meter, std::uint64_t first_ref);

    Result<void> admit(const tables::HintWrite& record) override;
    void kept(NodeId owner, const tables::HintWrite& record) override;
    void store(NodeId owner, const EntryKey& key, View entry, bool held) override;

    void hear(const port::Turn& turn, NodeId from, const wire::HintAck& acknowledged);
    void pump(const port::Turn& turn);
    Instant due() const;
    /// Stops all further deliveries.
    void stop() { stopped_ = true; }
    std::map<NodeId, Account> accounts() const;
    bool all_delivered() const override;
    /// Whether this node holds no hints for the replica. Returns false until the hints have been counted after a start.
    bool holds_none_for(NodeId owner) const;
    bool readable_are_delivered() const override;
    void lost(const std::vector<std::pair<TableId, Token>>& partitions) override;
    std::vector<std::pair<TableId, Token>> missed() const override;
    void forget_missed(TableId table, const TokenRange& tokens, Instant then) override;
    /// Returns a warning if hints cannot be read or replicas have missed writes whose hints were dropped, or an empty
    /// string.
    std::string problem() const;
    /// The number of pending hints for all replicas.
    std::uint64_t entries() const;
    /// Returns the number of replicas that have a hint queue. Every iteration of the event loop visits all queues.
    std::size_t known_owners() const { return queues_.size(); }

private:
    /// Records that hints for a replica were dropped in a token range. The range's first token is the key in the map.
    struct Mark {
        Token last = 0;
        Instant at;  ///< When the replica last missed a write in the range.
    };
    struct Queue {
        Account account;
        Bytes cursor;  ///< The next scan begins after this record.
        bool scanning = false;
        bool open = false;          ///< The replica may have undelivered hints.
        Account seen;               ///< The undelivered hints that the current scan has found so far.
        Account added;              ///< The hints stored since the current scan began.
        Account added_since_count;  ///< The hints stored since the last count of all hints began.
        Instant pass_ended{0};
        std::uint64_t held_up = 0;    ///< The hints in the current scan that cannot be delivered.
        std::vector<OpenHint> ready;  ///< Hints that were read but not sent yet. The last is sent first.
        std::map<std::uint64_t, OpenHint> in_flight;  ///< Indexed by request ID.
        std::vector<OpenHint> acknowledged;  ///< Delivered hints that could not yet be marked as delivered on disk.
        std::map<std::pair<TableId, Token>, Mark> missed;  ///< By table and first token.
        std::size_t bytes_in_flight = 0;
        Instant answer_by;  ///< Timeout of the hints in flight.
        Instant not_before{0};
        bool away = false;              ///< The replica was down or had no address when last checked.
        bool heard = false;             ///< The replica was not suspect or down at the last note_state().
        std::uint32_t incarnation = 0;  ///< The replica's incarnation at the last note_state().
        base::Pace pace;
        std::uint64_t unreadable = 0;  ///< The hints among `held_up` whose entry cannot be read.
        bool has_room() const;
        bool delivered_what_it_can() const;
        /// Whether hints can be sent or scanned now.
        bool wants() const;
        /// Whether the queue has no state left, and can be removed.
        bool is_done() const;
    };
    void count_all(const port::Turn& turn);
    void scan(const port::Turn& turn, NodeId owner, Queue& queue);
    void scanned(const port::Turn& turn, NodeId owner, HintScan& scan);
    void deliver(const port::Turn& turn, NodeId owner, Queue& queue);
    bool replaced(NodeId owner) const { return !catalogue_.may_own(owner); }
    void forget_replaced();
    bool owns(NodeId owner, const OpenHint& hint);
    bool hold_for_next_owner(Queue& queue, const OpenHint& hint);
    void reroute(const port::Turn& turn, Queue& queue);
    void mark_missed(NodeId owner, const EntryKey& key);
    TokenRange partition_around(Token token) const;
    bool add_mark(Queue& queue, TableId table, const TokenRange& tokens, Instant at);
    void split_marks();
    tables::HintWrite mark_of(NodeId owner, const std::pair<TableId, Token>& where) const;
    void store_marks(const std::vector<tables::HintWrite>& marks);
    bool store_for_current_owners(OpenHint& hint);
    /// Whether marking the hint as delivered would lose a write that some replica has yet to receive.
    bool is_still_needed(const OpenHint& hint);
    void note_unreadable(const port::Turn& turn, const Error& why);
    void note_all_unreadable(const port::Turn& turn, const std::string& why);
    void report_unreadable(std::string text);
    void hold_up(NodeId owner, Queue& queue, std::uint64_t entries, View why);
    void postpone(const port::Turn& turn, Queue& queue);
    bool note_state(NodeId owner, Queue& queue) const;
    void forget_in_flight(const port::Turn& turn, Queue& queue);
    /// Marks a hint as delivered. Returns false, and leaves the hint pending, if the engine rejects the write.
    bool close_record(const OpenHint& hint);

    StorageEngine& engine_;
    port::Works& works_;
    member::Members& members_;
    tables::Catalogue& catalogue_;
    const port::Limits& limits_;
    Log& log_;
    Meter::Counter& stored_;
    Meter::Counter& delivered_;
    Meter::Counter& dropped_;
    Meter::Counter& rerouted_;
    std::map<NodeId, Queue> queues_;
    std::uint64_t bytes_ = 0;
    /// The size of each hint stored since the last scan began, by the hash of its record's key.
    std::map<std::uint64_t, std::uint64_t> latest_;
    std::uint64_t refs_ = 0;
    /// The value of Members::changes() at the last check for replicas that are back.
    std::uint64_t members_changes_ = 0;
    Epoch epoch_;           ///< The epoch at the last check for replicas that have left.
    Epoch marks_split_in_;  ///< The epoch for which the ranges of missed writes were last split by partition.
    Instant count_at_{0};   ///< When all records are next counted, or port::never if no count is due.
    Instant counted_at_{0};
    Instant pumped_at_{0};
    std::string unread_;        ///< The reason why records could not be read. A complete count clears it.
    bool some_unread_ = false;  ///< Some records are in damaged blocks, but the others were read.
    bool counted_ = false;      ///< The hints have been counted at least once since the start.
    bool stopped_ = false;
};

}  // namespace ashlar::handoff
