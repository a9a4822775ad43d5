#include "server/planning/group_notes.h"

#include <algorithm>
#include <functional>
#include <map>

#include "access/rights.h"
#include "kit/joined.h"
#include "kit/text.h"
#include "ring/key_groups.h"

namespace ashlar::server {
namespace {

constexpr std::size_t groups_named_most = 5;

std::string group_words(const ledger::Agreed& agreed, const port::Table& table, View name, bool cut) {
    if (access::is_closed(agreed, &table)) return "a key group in table " + table.name;
    std::string shown;
    for (const char letter : name) shown += letter < ' ' || letter > '~' ? '?' : letter;
    return kit::text("key group '", shown, cut ? "...' in table " : "' in table ", table.name);
}

/// A key group's description, and the largest figures that any of its replicas reports.
struct NotedGroup {
    std::string words;
    std::uint64_t keys = 0, bytes = 0, load_milli = 0;
    std::vector<std::string> nodes;
};
using NotedGroups = std::map<std::pair<TableId, std::string>, NotedGroup>;

template <class By>
std::vector<NotedGroup> first_by(const NotedGroups& groups, By by) {
    std::vector<NotedGroup> out;
    for (const auto& [name, group] : groups) std::ranges::sort(out.emplace_back(group).nodes);
    std::ranges::stable_sort(out, std::greater<>(), by);
    if (out.size() > groups_named_most) out.resize(groups_named_most);
    return out;
}

}  // namespace

bool is_group(const wire::HotKey& hot, const port::Table& table) {
    return hot.cut && !hot.key.empty() && ring::group_of(hot.key, ring::separator_of(table.group_by)) == hot.key;
}

GroupNotes group_notes(const ledger::Agreed& agreed, const std::vector<member::MemberStatus>& standings) {
    NotedGroups large, hot;
    for (const member::MemberStatus& seen : standings) {
        if (seen.state == PeerState::down) continue;
        for (const wire::LargeGroup& group : seen.entry->large_groups) {
            const auto table = std::ranges::find(agreed.tables, group.table, &port::Table::id);
            if (table == agreed.tables.end()) continue;
            NotedGroup& noted = large[{group.table, group.name}];
            noted.words = group_words(agreed, *table, group.name, group.cut);
            noted.keys = std::max<std::uint64_t>(noted.keys, group.keys);
            noted.bytes = std::max(noted.bytes, group.bytes);
        }
        const wire::HotKey& key = seen.entry->hot_key;
        const auto table = std::ranges::find(agreed.tables, key.table, &port::Table::id);
        if (table == agreed.tables.end() || !is_group(key, *table)) continue;
        NotedGroup& noted = hot[{key.table, key.key}];
        noted.words = group_words(agreed, *table, key.key, false);
        noted.load_milli = std::max(noted.load_milli, std::uint64_t{key.share_milli} * key.load_milli / 1000);
        noted.nodes.push_back(seen.entry->name);
    }
    GroupNotes out;
    for (const NotedGroup& group : first_by(large, &NotedGroup::bytes)) {
        const std::string size = kit::text(group.keys, " keys, ", (group.bytes + 500'000) / 1'000'000, " MB");
        if (out.largest.empty()) out.largest = kit::text(group.words, " (", size, ")");
        out.large.push_back(
            kit::text(group.words, " has ", size,
                      ". Anti-entropy rereads the whole group after every write, and rebalancing cannot split it: use "
                      "smaller groups, for example one per month (limits.group_keys_warn, group_bytes_warn)"));
    }
    for (const NotedGroup& group : first_by(hot, &NotedGroup::load_milli))
        out.hot.push_back(kit::text(
            group.words, " receives ", group.load_milli / 10, "% of the requests to ", kit::joined(group.nodes),
            ". Adding nodes would not spread this load: use smaller groups before these nodes are overloaded"));
    return out;
}

}  // namespace ashlar::server
