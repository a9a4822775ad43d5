// What a node must remember through any crash: who it is, which counters it may use, what was agreed and how it voted.
//
// One small file, replaced whole: written aside, synced, renamed, directory synced. It opens with magic,
// format version, length and checksum; a newer format, another node's or a damaged one is refused in words.
// The kernel changes the state on the loop and hands the write to the ledger lane as Work; a change counts
// only after that Work's finish() succeeded.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "ashlar/disk.h"
#include "ashlar/result.h"
#include "ashlar/storage_engine.h"
#include "ashlar/types.h"
#include "base/token_ranges.h"
#include "ledger/agreed.h"
#include "port/request.h"

namespace ashlar::ledger {

/// Where a member of the ring was heard last, and what it said of itself.
struct Address {
    NodeId node;
    std::string background_at;   ///< host:port
    std::string name{};          ///< node.name; empty in a ledger of an older format
    std::uint32_t life = 0;      ///< its latest (State::life); 0: not noted
    std::uint64_t counters = 0;  ///< no version it had named then has a higher one; 0: not noted
    std::uint8_t protocol = 0;   ///< the newest that it spoke then; 0: not noted
    bool operator==(const Address&) const = default;
};

/// Tokens of some tables that this node owns and cannot answer for (tables/missing_ranges.h).
struct Gap {
    std::vector<TableId> tables;  ///< ascending; none: all, also those that are made later
    base::TokenRanges tokens;
    bool concerns(TableId table) const { return tables.empty() || std::ranges::binary_search(tables, table); }
    bool operator==(const Gap&) const = default;
};

/// Everything remembered.
struct State {
    std::string cluster;  ///< cluster.name; another one is refused
    std::string name;     ///< node.name; another one is refused
    NodeId node;
    std::uint32_t incarnation = 1;  ///< of the actor; a wipe, restore or rollback makes a new one
    std::uint32_t starts = 0;       ///< that were lives of their own within the incarnation
    std::uint32_t keyed_since = 0;  ///< the life that began this node's counters per key; 0: this one
    /// The life that others know this node by; 0: this one. It began while no other member was there to say how far the
    /// node had come, and goes on under the last name that its disk knew, which shows them whether that is an older
    /// copy.
    std::uint32_t known_as = 0;
    std::uint64_t counter_lease = 0;  ///< counters up to here may have been used; the next lease starts above
    std::uint64_t counter_used = 0;   ///< after a clean stop: the last one used
    bool clean = false;               ///< the last stop was clean
    std::string partitioner;          ///< fixed while there is data
    std::string engine;
    std::string replicator;            ///< fixed while the ring has several members; empty: none is remembered
    Agreed agreed;                     ///< shared by all members; epoch 0 until there is a first ring
    Vote vote;                         ///< this node's own, on the epoch behind `agreed`
    std::vector<port::Table> dropped;  ///< being cleared: the engine forgets them before they leave here
    std::vector<Address> addresses;    ///< of the other members, in the ring's order
    base::TokenRanges gaps;            ///< what this node owns and cannot answer for, in all tables
    std::vector<Gap> table_gaps;       ///< the same in some tables, each list of tables once
    std::uint32_t times_marked = 0;    ///< how often a gap was opened
    /// The node has had other members, so its entries may contain request records (tables/request_records.h).
    bool keeps_request_records = false;
    /// No leader of a serial table was promised a higher round (features/serial/promises.h).
    std::uint64_t round_lease = 0;
    /// This node is leaving or has left, and has seen all its partitions reach other nodes.
    bool has_handed_over = false;
    /// Whether this node is a member. It ceases to be one as soon as it is force-removed.
    bool is_member() const {
        return agreed.member(node) != nullptr && !std::ranges::binary_search(agreed.move.dead, node);
    }
    /// Which life of this node it is: above that of every earlier one.
    std::uint32_t life() const { return incarnation << 16 | starts; }
    std::uint32_t known_life() const { return known_as != 0 ? known_as : life(); }
    /// Which life names versions where each key has counters of its own: they go on over a clean stop.
    std::uint32_t keyed_life() const { return keyed_since != 0 ? keyed_since : life(); }
    bool operator==(const State&) const = default;
};
/// What people are told of a life: lives that differ only in their starts are one incarnation to them.
inline constexpr std::uint32_t incarnation_of(std::uint32_t life) {
    return life >> 16;
}

/// Takes over what was decided: tables that are gone go to `dropped`, the vote has done its work.
void learn(State& state, Agreed decided);

/// From now on this node does not answer for these tokens.
void open_gap(State& state, const TokenRange& tokens);
/// The same in the tables of a gap.
void open_gap(State& state, const Gap& gap);
/// This node answers for these again; only gaps of the same tables change.
void close_gap(State& state, const Gap& gap);
/// All gaps of a state.
std::vector<Gap> gaps_of(const State& state);
/// From now on versions are named by another actor, of an incarnation above `used_up`. Fails with unsupported where all
/// incarnations are used up; then nothing is changed.
Result<void> begin_actor(State& state, std::uint32_t used_up = 0);
/// As open_gap, where this node has forgotten what it held: versions that it named itself may be among them, so it
/// goes on as a new actor (Change::complete_through says of an actor that all of its versions are held here). Fails as
/// begin_actor does.
Result<void> forget_held(State& state, const std::vector<Gap>& gaps, std::uint32_t used_up = 0);
/// The highest incarnation: a life (State::life) has 16 bits for it.
inline constexpr std::uint32_t incarnation_max = 0xffff;
/// More gaps than this are remembered as fewer, larger ones.
inline constexpr std::size_t gaps_max = 4096;
/// More lists of tables than this are remembered as one of all that they name.
inline constexpr std::size_t table_gaps_max = 16;

Bytes encode(const State& state);
/// Refuses with corrupt (damaged), unsupported (newer format, says which).
Result<State> decode(View bytes);

class Ledger {
public:
    /// Of the file, in the data directory.
    static constexpr std::string_view name = "ledger";
    /// Reads the file, if there is one: has_state() says. Blocking; before the loop starts.
    static Result<std::unique_ptr<Ledger>> open(Disk& disk);

    bool has_state() const { return has_state_; }
    const State& state() const { return state_; }
    /// Blocking; for the first start and tests.
    Result<void> store_now(const State& state);
    /// Work that writes `state`; state() is the new one after finish() succeeded. One at a time.
    std::unique_ptr<Work> store(State state);
    /// Work that reads the file as the next start will, and fails where that would: it changes nothing.
    std::unique_ptr<Work> check();
    /// The last store failed after its rename: a crash may find the old state or the new one, so it must be
    /// stored again before anybody relies on either.
    bool doubtful() const { return doubtful_; }

private:
    class Store;
    explicit Ledger(Disk& disk) : disk_(disk) {}
    Disk& disk_;
    State state_;
    std::uint64_t stored_hash_ = 0;  ///< of the file as last written, which check() need not decode
    bool has_state_ = false;
    bool doubtful_ = false;
};

}  // namespace ashlar::ledger
