#include "member/common_plugins.h"

#include <algorithm>
#include <map>

#include "kit/entry.h"
#include "kit/text.h"

namespace ashlar::member {
namespace {

/// A node uses exactly one plugin of each of these kinds. Its gossip always lists them, even if a long list of plugins
/// has to be truncated (host::cluster_parts).
constexpr std::string_view single_kinds[] = {"partitioner", "replicator", "failure_detector", "storage_engine"};

/// Maps each plugin kind in `single_kinds` to the "NAME VERSION" that the node's plugin list has for it.
std::map<std::string_view, std::string_view> single_parts(std::string_view parts) {
    auto out = values_of(parts);
    std::erase_if(out, [](const auto& part) { return std::ranges::count(single_kinds, part.first) == 0; });
    return out;
}

/// Turns "hash_ring 1.4.0" into "hash_ring 1".
std::string_view without_minor(std::string_view plugin) {
    return plugin.substr(0, plugin.find('.', std::min(plugin.find(' '), plugin.size())));
}

std::string here_and_there(std::string_view field, std::string_view ours, std::string_view theirs) {
    return kit::text(field, " is ", ours.empty() ? "none" : ours, " on this node and ",
                     theirs.empty() ? "none" : theirs, " on the other");
}

void put_one(std::string& out, const std::string& difference) {
    out += (out.empty() ? "" : "; ") + difference;
}

std::string format_text(std::optional<std::uint8_t> format) {
    return format ? kit::text(unsigned{*format}) : std::string();
}

}  // namespace

std::vector<std::string_view> pieces_of(std::string_view text) {
    std::vector<std::string_view> out;
    while (!text.empty()) {
        const std::size_t end = std::min(text.find(';'), text.size());
        std::string_view piece = text.substr(0, end);
        text.remove_prefix(std::min(end + 1, text.size()));
        while (piece.starts_with(' ')) piece.remove_prefix(1);
        while (piece.ends_with(' ')) piece.remove_suffix(1);
        if (!piece.empty()) out.push_back(piece);
    }
    return out;
}

std::map<std::string_view, std::string_view> values_of(std::string_view text) {
    std::map<std::string_view, std::string_view> out;
    for (const std::string_view piece : pieces_of(text)) {
        const std::size_t space = std::min(piece.find(' '), piece.size());
        out[piece.substr(0, space)] = piece.substr(std::min(space + 1, piece.size()));
    }
    return out;
}

std::optional<std::uint8_t> format_at(const wire::RosterEntry& node, std::string_view resolver) {
    const auto found = std::ranges::find(node.formats, kit::resolver_tag(resolver), &wire::LoadedFormat::tag);
    return found == node.formats.end() ? std::nullopt : std::optional(found->format);
}

bool lacks_resolver(const wire::RosterEntry& node, std::string_view resolver) {
    const bool says_all = !node.formats.empty() && node.formats.size() < wire::loaded_formats_max;
    return says_all && !format_at(node, resolver);
}

std::string differing_parts(std::string_view ours, std::string_view theirs) {
    std::string out;
    if (ours == theirs) return out;
    auto here = single_parts(ours), there = single_parts(theirs);
    for (const auto& [kind, plugin] : here)
        if (without_minor(plugin) != without_minor(there[kind]))
            put_one(out, here_and_there(kind, plugin, there[kind]));
    for (const auto& [kind, plugin] : there)
        if (!here.contains(kind)) put_one(out, here_and_there(kind, "", plugin));
    return out;
}

void add_differing_settings(std::string& out, std::string_view ours, std::string_view theirs) {
    auto here = values_of(ours), there = values_of(theirs);
    for (const auto& [name, value] : here)
        if (value != there[name]) put_one(out, here_and_there(name, value, there[name]));
    for (const auto& [name, value] : there)
        if (!here.contains(name) && !value.empty()) put_one(out, here_and_there(name, "", value));
}

std::string differing_formats(const wire::RosterEntry& ours, const wire::RosterEntry& theirs, const Resolvers& used,
                              bool all_needed) {
    std::string out;
    if (ours.formats == theirs.formats) return out;
    for (const std::string& name : used) {
        const auto here = format_at(ours, name), there = format_at(theirs, name);
        const bool is_missing = (!here && lacks_resolver(ours, name)) || (!there && lacks_resolver(theirs, name));
        if (here && there ? *here != *there : all_needed && is_missing && (here || there))
            put_one(out, here_and_there(kit::text("the format of conflict_resolver ", name), format_text(here),
                                        format_text(there)));
    }
    return out;
}

}  // namespace ashlar::member
