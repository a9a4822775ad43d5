// Stores hints for absent owners and delivers them once the owners are back.
//
// A hint is a record in the engine beside the data (tables/hint_record.h). This class counts hints, keeps them within
// limits.hint_bytes and delivers them over the background transport, as many at a time as the owner accepts without
// slowing its clients (base/pace.h). A record is closed only after the owner has acknowledged the entry as synced.
// Delivering a hint twice changes nothing, since entries are merged. After a start a scan counts the hints again. Loop
// only.
// Paper: DeCandia et al., Dynamo, SOSP 2007, 4.6.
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
    /// The hints for one owner, for status.
    struct Account {
        std::uint64_t entries = 0;
        std::uint64_t bytes = 0;  ///< estimate
        /// Partitions (per table) in which the owner misses writes: hints exceeded the limit, or may have been lost.
        std::uint64_t missed_partitions = 0;
    };

    /// `first_ref` is random at each start, so that an acknowledgement meant for an earlier incarnation matches
    /// nothing.
    Hints(StorageEngine& engine, port::Works& works, member::Members& members, tables::Catalogue& catalogue,
          const port::Limits& limits, Log& log, Meter& meter, std::uint64_t first_ref);

    Result<void> admit(const tables::HintWrite& record) override;
    void kept(NodeId owner, const tables::HintWrite& record) override;
    void store(NodeId owner, const EntryKey& key, View entry, bool held) override;

    void hear(const port::Turn& turn, NodeId from, const wire::HintAck& acknowledged);
    void pump(const port::Turn& turn);
    Instant due() const;
    /// Delivers nothing more.
    void stop() { stopped_ = true; }
    std::map<NodeId, Account> accounts() const;
    bool all_delivered() const override;
    /// Whether it has none for this owner; false until they were counted after a start.
    bool holds_none_for(NodeId owner) const;
    bool readable_are_delivered() const override;
    void lost(const std::vector<std::pair<TableId, Token>>& partitions) override;
    std::vector<std::pair<TableId, Token>> missed() const override;
    void forget_missed(TableId table, const TokenRange& tokens, Instant then) override;
    /// For status: that hints cannot be read, else which owners miss writes whose hints were dropped; or empty.
    std::string problem() const;
    /// For all owners together.
    std::uint64_t entries() const;
    /// Owners that it has had hints for, without those that have left: each turn visits them all.
    std::size_t known_owners() const { return queues_.size(); }

private:
    /// Says that an owner lacks writes in a range of tokens, which begins with the token in the mark's key.
    struct Mark {
        Token last = 0;
        Instant at;  ///< when a write was last missed there
    };
    struct Queue {
        Account account;
        Bytes cursor;  ///< the next scan begins behind this record
        bool scanning = false;
        bool open = false;          ///< may have undelivered records
        Account seen;               ///< open hints found by this pass and not acknowledged since
        Account added;              ///< stored since this pass began
        Account added_since_count;  ///< stored since the last count of all hints began
        Instant pass_ended{0};
        std::uint64_t held_up = 0;                         ///< open hints of this pass that cannot be delivered
        std::vector<OpenHint> ready;                       ///< read and not yet sent; the last is sent first
        std::map<std::uint64_t, OpenHint> in_flight;       ///< in flight, by ref
        std::vector<OpenHint> acknowledged;                ///< acknowledged, but the engine refused to close the record
        std::map<std::pair<TableId, Token>, Mark> missed;  ///< by table and first token
        std::size_t bytes_in_flight = 0;
        Instant answer_by;  ///< timeout of the hints in flight
        Instant not_before{0};
        bool away = false;       ///< the owner was down or had no address at the last check
        bool heard = false;      ///< look_at() last saw it neither suspect nor down
        std::uint32_t life = 0;  ///< the incarnation it had then
        base::Pace pace;
        std::uint64_t unreadable = 0;  ///< those of held_up whose entry cannot be read
        bool has_room() const;
        bool delivered_what_it_can() const;
        /// There is something to send or to scan.
        bool wants() const;
        /// Nothing is known of it that a new one would not know.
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
    void note(const std::vector<tables::HintWrite>& marks);
    bool store_for_current_owners(const OpenHint& hint);
    void note_unreadable(const port::Turn& turn, const Error& why);
    void note_all_unreadable(const port::Turn& turn, const std::string& why);
    void report_unreadable(std::string text);
    void hold_up(NodeId owner, Queue& queue, std::uint64_t entries, View why);
    void postpone(const port::Turn& turn, Queue& queue);
    bool note_state(NodeId owner, Queue& queue) const;
    void forget_in_flight(const port::Turn& turn, Queue& queue);
    /// False: the engine refuses writes at the moment, and the record stays open.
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
    /// Size of each hint stored since the last scan began, by the hash of its record's key.
    std::map<std::uint64_t, std::uint64_t> latest_;
    std::uint64_t refs_ = 0;
    std::uint64_t members_changes_ = 0;  ///< as of the last check for owners that are back
    Epoch epoch_;                        ///< as of the last check for owners that have left
    Epoch marks_split_in_;               ///< no mark spans several partitions of this epoch's ring
    Instant count_at_{0};                ///< next count of all records; port::never: only on demand
    Instant counted_at_{0};
    Instant pumped_at_{0};
    std::string unread_;        ///< why records could not be read; empty again after a full count
    bool some_unread_ = false;  ///< some records are in bad blocks; the others were read
    bool counted_ = false;      ///< at least once since the start
    bool stopped_ = false;
};

}  // namespace ashlar::handoff
