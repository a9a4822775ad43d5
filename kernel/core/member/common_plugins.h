// Compares the plugins of two nodes, which must place and merge the same data in the same way.
//
// Only the plugins in use are compared, and only by their format. A plugin can therefore be added, upgraded within its
// format and removed one node at a time. The format of a conflict resolver is recorded in the entries that it stores
// (kit::EntryHead). For the other kinds of plugin it is the major version. Releases up to 0.6.0 compare the whole text
// of RosterEntry::parts, "KIND NAME VERSION; KIND ...", so that text must not change. These functions are pure.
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
/// Appends each setting that differs, with both values.
void add_differing_settings(std::string& out, std::string_view ours, std::string_view theirs);

/// Returns the format in which a node stores a conflict resolver's entries, or nothing if the node has not reported
/// one.
std::optional<std::uint8_t> format_at(const wire::RosterEntry& node, std::string_view resolver);
/// Whether a node has reported all of its conflict resolvers, and this resolver is not among them.
bool lacks_resolver(const wire::RosterEntry& node, std::string_view resolver);

/// Compares two values of RosterEntry::parts in the kinds of plugin of which a node uses exactly one. Returns a
/// description of the differences, or an empty string if the plugins are compatible.
std::string differing_parts(std::string_view ours, std::string_view theirs);
/// Describes how two nodes differ in the formats of the conflict resolvers in `used`. With `all_needed`, a resolver
/// that only one of the nodes has also counts as a difference.
std::string differing_formats(const wire::RosterEntry& ours, const wire::RosterEntry& theirs, const Resolvers& used,
                              bool all_needed);

}  // namespace ashlar::member
