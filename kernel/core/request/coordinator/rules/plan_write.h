// The rules that decide whether a table accepts a write, and what must be known before its version is created.
//
// These are pure functions: facts go in, and a decision comes out. A new rule belongs in the one that sees what it
// needs:
//
//   check_request()    the request alone
//   meets_condition()  the entry that a quorum read has merged, for the writes that read first
//   plan_write()       the coordinator's own entry, which may be stale
//
// Two coordinators can still decide at the same time. A rule that must hold even then needs a serial table.
//
// The table's part of a rule is a member of tables::WriteRules, and its test is a row in the table of
// tests/unit/request/plan_write_test.cc.
#pragma once

#include "port/limits.h"
#include "request/coordinator/rules/key_request.h"
#include "tables/write_rules.h"

namespace ashlar::request {

/// Checks a write at the node that the client called, before anything is read or forwarded. `table` is the table's
/// name. This is the only one of these functions that also applies to serial tables.
port::Objection check_request(const tables::WriteRules& rules, View table, const KeyRequest& write);

/// Whether the entry is the one that a put_if expects. It is true for every other call.
bool meets_condition(const KeyRequest& write, const FoundEntry& found);

struct WriteFacts {
    const tables::WriteRules& rules;
    const port::Limits& limits;
    const KeyRequest& write;
    /// The coordinator's own entry for the key, or nullptr if it has not been looked up.
    const FoundEntry* own = nullptr;
    bool is_over_quota = false;
    /// The write removes something from a CRDT, and this replica has not read the others since the write arrived.
    bool may_lack_elements = false;

    // The remaining facts are gathered only while `own` is nullptr.

    /// The resolver cannot create this write's version without it.
    bool resolver_lacks_entry = false;
    /// This node may store versions whose timestamps are ahead of its clock.
    bool has_stamps_ahead = false;
    /// This node's memory of request IDs is incomplete, as it is after a restart or after many other requests.
    bool may_have_forgotten = false;
    /// The key had many siblings lately, or it is time to check whether it does.
    bool may_be_crowded = false;
};

struct WritePlan {
    enum class Action : std::uint8_t {
        look_up,            ///< A rule needs the entry. Look it up, and plan again.
        look_up_if_cached,  ///< The same, but do without the entry if the lookup would have to wait for the disk.
        catch_up,           ///< Merge the entries of the replicas that respond into this node's, and plan again.
        build_on_entry,     ///< No rule needs the entry, but the new version must be built on it.
        create_version,
        keep_entry,  ///< The entry is newer than the write, and is replicated in its place.
        refuse,
    };
    Action action = Action::create_version;
    bool is_crowded = false;  ///< The write brings the key to at least limits.siblings_warn siblings.
    port::Objection objection = {};
};

/// Decides the next step of a write at its coordinator. It is called first without `facts.own`, because most writes
/// need no lookup. A rule that depends on the entry returns `look_up` then, and decides when it is called again.
WritePlan plan_write(const WriteFacts& facts);

/// Checks that an entry of this size, which has the siblings in `reading`, can still be sent between nodes.
port::Objection check_entry_size(const Reading& reading, std::size_t bytes);

}  // namespace ashlar::request
