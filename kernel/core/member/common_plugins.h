// Compares the plugins of two nodes, which must place and merge the same data in the same way.
//
// Only the plugins in use are compared, and only by their data format. A plugin can therefore be added, upgraded within
// its format and removed one node at a time. A conflict resolver records its format in the entries that it stores. For
// other plugins the format is the major version. Nodes gossip their plugin list as "KIND NAME VERSION; KIND ..."
// (RosterEntry::parts). These functions are pure.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "wire/roster_entry.h"

namespace ashlar::member {

/// Names of conflict resolvers.
using Resolvers = std::set<std::string, std::less<>>;

/// Splits a text at each ';' and trims the spaces around the pieces.
std::vector<std::string_view> pieces_of(std::string_view text);
/// Splits a text at each ';', and maps the first word of each piece to the rest of that piece.
std::map<std::string_view, std::string_view> values_of(std::string_view text);
/// Appends a description of each plugin setting that differs between two nodes, with both values.
void add_differing_settings(std::string& out, std::string_view ours, std::string_view theirs);

/// Returns the format in which a node stores a conflict resolver's entries, or nothing if the node has not reported
/// one.
std::optional<std::uint8_t> format_at(const wire::RosterEntry& node, std::string_view resolver);
/// Whether a node is known to lack a conflict resolver. Returns false if the node has not reported its resolvers.
bool lacks_resolver(const wire::RosterEntry& node, std::string_view resolver);

/// Compares the partitioner, replicator, failure detector and storage engine in the plugin lists of two nodes. Returns
/// a description of the differences, or an empty string if the plugins are compatible.
std::string differing_parts(std::string_view ours, std::string_view theirs);
/// Describes how two nodes differ in the formats of the conflict resolvers in `used`. With `all_needed`, a resolver
/// that only one of the nodes has also counts as a difference.
std::string differing_formats(const wire::RosterEntry& ours, const wire::RosterEntry& theirs, const Resolvers& used,
                              bool all_needed);

}  // namespace ashlar::member
