// What nodes must have in common of their plugins, so that they place and merge the same data alike.
//
// Only what is used counts, and of that its format. So a plugin can be added, upgraded within its format and removed
// node by node. What a conflict resolver stores names its format (kit::EntryHead). Of the other kinds it is the first
// number of their version. Nodes up to 0.6.0 compare the whole text RosterEntry::parts, "KIND NAME VERSION; KIND ...",
// so it stays as they write it. Pure.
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

/// The pieces of a text that ';' separates, without the spaces around them.
std::vector<std::string_view> pieces_of(std::string_view text);
/// Maps the first word of each piece to the rest of it.
std::map<std::string_view, std::string_view> values_of(std::string_view text);
/// Appends each setting that differs, with both values.
void add_differing_settings(std::string& out, std::string_view ours, std::string_view theirs);

/// In which format a node stores entries of a conflict resolver; nothing: it lacks it, or does not say.
std::optional<std::uint8_t> format_at(const wire::RosterEntry& node, std::string_view resolver);
/// Whether a node has said that it lacks a conflict resolver.
bool lacks_resolver(const wire::RosterEntry& node, std::string_view resolver);

/// How two texts as RosterEntry::parts differ in the plugins of which a node uses one: "partitioner is hash_ring 1.0.0
/// here and ordered 1.0.0 there"; empty: they go together.
std::string differing_parts(std::string_view ours, std::string_view theirs);
/// The same of the conflict resolvers in `used`. `all_needed`: who lacks one differs, too.
std::string differing_formats(const wire::RosterEntry& ours, const wire::RosterEntry& theirs, const Resolvers& used,
                              bool all_needed);

}  // namespace ashlar::member
