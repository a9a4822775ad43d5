// The rules that every table definition must satisfy.
#pragma once

#include <string>
#include <vector>

#include "ashlar/replicator.h"
#include "ashlar/result.h"
#include "port/request.h"

namespace ashlar::ring {

inline constexpr std::size_t table_name_max = 48;
/// This limit keeps the cluster metadata small, and bounds the preference lists that each ring change computes.
inline constexpr std::size_t tables_max = 1024;

/// Whether the name matches [a-z0-9_-]{1,48}.
bool table_name_ok(View name);
/// Checks the name, the TTL, the replica count and the consistency levels. The plugins check the rest themselves.
Result<void> check_table(const port::Table& table, bool is_serial);

/// Whether requests at this level use only the replicas in the coordinator's data centre.
inline bool is_local(const Consistency& level) {
    return level.level == Level::local_one || level.level == Level::local_quorum;
}

/// Fails if `asked` omits a data centre whose members store the table under `now`, because a name that is misspelt or
/// forgotten would otherwise delete all copies there. `asked` still has its counts of 0.
Result<void> check_none_omitted(const Ring& ring, const port::Table& now, const Replication& asked);

/// Fails if a default consistency level of `then` is impossible in every data centre. Unless `force` is set, it also
/// fails if a level is impossible in a data centre whose nodes can serve the corresponding level of `now`.
Result<void> check_levels(const Replicator& replicator, const Ring& ring, const port::Table& now,
                          const port::Table& then, bool force);

/// Tells the operator how many copies of each key the ring holds before and after a change of replication, and which
/// of the listed data centres have no nodes.
std::vector<std::string> replication_notes(const Replicator& replicator, const Ring& ring, const Replication& now,
                                           const Replication& then);

}  // namespace ashlar::ring
