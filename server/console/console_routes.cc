#include "server/console/console_routes.h"

#include <algorithm>
#include <boost/json.hpp>
#include <charconv>
#include <functional>

#include "ashlar/version.h"
#include "host/net/listen_address.h"
#include "kit/setting_text.h"
#include "member/down_verdict.h"
#include "server/console/change_json.h"
#include "server/console/request_guard.h"
#include "server/status/names.h"

namespace ashlar::server {
namespace {

namespace json = boost::json;

constexpr std::size_t rows_usual = 100;
constexpr std::size_t rows_max = 500;
constexpr std::size_t accusers_named = 4;
constexpr std::uint32_t busy_high_milli = 800;

const char* name_of(Health health) {
    return health == Health::good ? "good" : health == Health::warning ? "warning" : "refusing";
}

/// Returns a node's state in one word. A live node is "doubted" if others suspect it, and "joining" while it receives
/// its data.
std::string standing_of(const NodeStatus& node) {
    if (node.state != PeerState::alive) return member::name_of(node.state);
    if (!node.accusers.empty()) return "doubted";
    return node.entry.filling_milli != 0 ? "joining" : "alive";
}

std::uint32_t held_by(const ConsoleFacts& facts, NodeId node) {
    const auto found = facts.ring.held.find(node);
    return found == facts.ring.held.end() ? 0 : found->second;
}

bool needs_attention(const NodeStatus& node) {
    const std::string standing = standing_of(node);
    return (standing != "alive" && standing != "joining") || node.entry.busy_milli > busy_high_milli ||
           node.entry.has(wire::Alarm::disk_hangs) || node.entry.disk == wire::DiskRoom::little ||
           node.entry.disk == wire::DiskRoom::none;
}

/// Returns `number`, or JSON null if it equals the marker `unknown`.
json::value known(std::int64_t number, std::int64_t unknown) {
    return number == unknown ? json::value() : json::value(number);
}

/// A column of a list: its name, and a function that gives its value for an item.
template <class Item>
struct Column {
    const char* name;
    std::function<json::value(const Item&)> value;
};

template <class Item>
void add_rows(json::object& out, const std::vector<Column<Item>>& columns, const std::vector<const Item*>& items) {
    json::array names, rows;
    for (const Column<Item>& column : columns) names.emplace_back(column.name);
    for (const Item* item : items) {
        json::array row;
        for (const Column<Item>& column : columns) row.push_back(column.value(*item));
        rows.push_back(std::move(row));
    }
    out["columns"] = std::move(names);
    out["rows"] = std::move(rows);
}

/// The latencies and failures that clients observed, summed over several nodes.
struct ClientTraffic {
    LatencyCounts reads{}, writes{};
    std::uint64_t failed = 0;
    void add(const wire::ClientTimes& times) {
        const LatencyCounts more_reads = unpack_times(times.reads), more_writes = unpack_times(times.writes);
        for (std::size_t i = 0; i < reads.size(); ++i) {
            reads[i] += more_reads[i];
            writes[i] += more_writes[i];
        }
        failed += times.failed;
    }
};

std::uint64_t a_second(const LatencyCounts& counts) {
    return (count_of(counts) + 5) / 10;
}

/// Returns the number of hints that all nodes hold for `node`.
std::uint64_t kept_for(const ConsoleFacts& facts, const NodeStatus& node) {
    std::uint64_t out = 0;
    for (const NodeStatus& other : facts.status.nodes)
        for (const wire::KeptHints& kept : other.entry.kept)
            if (kept.node == node.entry.node && other.state != PeerState::down) out += kept.entries;
    return std::max(out, node.owed);
}

std::vector<Column<NodeStatus>> ring_columns(const ConsoleFacts& facts) {
    std::vector<Column<NodeStatus>> columns{
        {"name", [](const NodeStatus& node) { return json::value(node.entry.name); }},
        {"datacentre", [](const NodeStatus& node) { return json::value(node.entry.datacentre); }},
        {"rack", [](const NodeStatus& node) { return json::value(node.entry.rack); }},
        {"state", [](const NodeStatus& node) { return json::value(member::name_of(node.state)); }},
        {"since_s",
         [](const NodeStatus& node) { return known(node.state_for_ms < 0 ? -1 : node.state_for_ms / 1000, -1); }},
        {"held_ppm", [&facts](const NodeStatus& node) { return json::value(held_by(facts, node.entry.node)); }},
        {"data_bytes", [](const NodeStatus& node) { return json::value(node.entry.data_bytes); }},
        {"disk_free_bytes", [](const NodeStatus& node) { return json::value(node.entry.disk_free_bytes); }},
        {"busy_milli", [](const NodeStatus& node) { return json::value(node.entry.busy_milli); }},
        {"hints_pending", [&facts](const NodeStatus& node) { return json::value(kept_for(facts, node)); }},
        {"filling_milli", [](const NodeStatus& node) { return json::value(node.entry.filling_milli); }},
        {"against",
         [](const NodeStatus& node) {
             json::array out;
             for (const Channel channel : node.against) out.emplace_back(server::name_of(channel));
             return json::value(std::move(out));
         }},
        {"accused_by",
         [](const NodeStatus& node) {
             const std::size_t count = std::min(node.accusers.size(), accusers_named);
             return json::value(
                 json::array(node.accusers.begin(), node.accusers.begin() + static_cast<std::ptrdiff_t>(count)));
         }},
        {"accused_by_count", [](const NodeStatus& node) { return json::value(node.accusers.size()); }},
    };
    if (std::ranges::any_of(facts.status.nodes, [](const NodeStatus& node) { return !node.entry.machine.empty(); }))
        columns.push_back({"machine", [](const NodeStatus& node) { return json::value(node.entry.machine); }});
    return columns;
}

std::vector<const NodeStatus*> members_of(const ConsoleFacts& facts) {
    std::vector<const NodeStatus*> out;
    for (const NodeStatus& node : facts.status.nodes)
        if (node.member) out.push_back(&node);
    return out;
}

std::string find_text(const Query& query, View name) {
    const auto found = query.find(name);
    return found == query.end() ? std::string() : found->second;
}

std::size_t limit_of(const Query& query) {
    const std::string text = find_text(query, "limit");
    std::size_t out = rows_usual;
    std::from_chars(text.data(), text.data() + text.size(), out);
    return std::min(out, rows_max);
}

/// Sorts by the value of the named column. The sort is stable, so equal items stay in name order.
template <class Item>
void sort_by(std::vector<const Item*>& items, const std::vector<Column<Item>>& columns, const std::string& name,
             bool down) {
    const auto column = std::ranges::find_if(columns, [&](const Column<Item>& one) { return one.name == name; });
    if (column == columns.end()) return;
    const auto before = [&](const Item* a, const Item* b) {
        const json::value left = column->value(*a), right = column->value(*b);
        if (left.is_string() && right.is_string()) return left.get_string() < right.get_string();
        const auto number = [](const json::value& value) {
            return value.is_uint64()  ? static_cast<double>(value.get_uint64())
                   : value.is_int64() ? static_cast<double>(value.get_int64())
                                      : -1.0;
        };
        return number(left) < number(right);
    };
    std::ranges::stable_sort(items, [&](const Item* a, const Item* b) { return down ? before(b, a) : before(a, b); });
}

std::uint32_t replicas_of(const Replication& replication) {
    if (replication.per_datacentre.empty()) return replication.replicas;
    std::uint32_t out = 0;
    for (const auto& [datacentre, replicas] : replication.per_datacentre) out += replicas;
    return out;
}

json::value move_json(const ConsoleFacts& facts) {
    const RingReport& change = facts.change;
    if (change.partitions_moving == 0) return nullptr;
    json::array filling;
    for (const NodeStatus& node : facts.status.nodes)
        if (node.entry.filling_milli != 0)
            filling.push_back({{"name", node.entry.name}, {"to_come_milli", node.entry.filling_milli}});
    return {{"plan", kit::hex16(change.plan)},
            {"partitions", facts.status.ring->claims.size()},
            {"partitions_moving", change.partitions_moving},
            {"partitions_joint", change.partitions_joint},
            {"paused", change.paused},
            {"waits_for", change.waits_for},
            {"filling", std::move(filling)}};
}

json::object traffic_json(const std::vector<TrafficPoint>& traffic) {
    json::array reads, writes, failed, read_p99, write_p99;
    for (const TrafficPoint& point : traffic) {
        reads.emplace_back(point.reads);
        writes.emplace_back(point.writes);
        failed.emplace_back(point.failed);
        read_p99.emplace_back(point.read_p99_us);
        write_p99.emplace_back(point.write_p99_us);
    }
    return {{"step_s", TrafficHistory::step.us / 1'000'000},
            {"reads", std::move(reads)},
            {"writes", std::move(writes)},
            {"failed", std::move(failed)},
            {"read_p99_us", std::move(read_p99)},
            {"write_p99_us", std::move(write_p99)}};
}

json::array warnings_json(const StatusFacts& status) {
    json::array out;
    const auto add = [&](const std::string& text, const std::string& node) {
        json::object one{{"text", text}};
        const auto about = std::ranges::find(status.nodes, node, [](const NodeStatus& n) { return n.entry.name; });
        if (about != status.nodes.end()) {
            one["node"] = node;
            if (about->state != PeerState::alive && about->state_for_ms >= 0)
                one["since_s"] = about->state_for_ms / 1000;
        }
        out.push_back(std::move(one));
    };
    const Verdict& verdict = status.verdict;
    for (std::size_t i = 0; i < verdict.warnings.size(); ++i)
        add(verdict.warnings[i], i < verdict.about.size() ? verdict.about[i] : std::string());
    if (!status.problem.empty()) add(status.problem, {});
    return out;
}

/// Whether the browser can reach another node's console. A loopback address works only on the browser's own machine, so
/// both nodes must share a machine, and the browser must have used this node's own loopback port, not a tunnel.
bool is_console_reachable(const wire::RosterEntry& other, const wire::RosterEntry& self, View asked_at) {
    const auto there = host::parse_address(other.http_at);
    if (!there || !there->loopback) return true;
    const auto asked = host::parse_address(asked_at);
    const auto here = host::parse_address(self.http_at);
    const auto machine = [](View at) { return at.substr(0, at.rfind(':')); };
    return asked && here && asked->loopback && asked->port == here->port &&
           machine(other.background_at) == machine(self.background_at);
}

/// Lists the consoles of up to two other nodes, which the page offers if this node stops responding.
json::array others_json(const ConsoleFacts& facts) {
    constexpr std::size_t others_max = 2;
    const auto self = std::ranges::find(facts.status.nodes, facts.status.node,
                                        [](const NodeStatus& node) { return node.entry.node; });
    json::array out;
    if (self == facts.status.nodes.end()) return out;
    for (const NodeStatus* node : members_of(facts)) {
        if (out.size() == others_max) break;
        const std::string& at = node->entry.http_at;
        if (node->state == PeerState::down || node->entry.node == facts.status.node || at.empty()) continue;
        if (!is_console_reachable(node->entry, self->entry, facts.asked_at)) continue;
        out.push_back({{"name", node->entry.name}, {"url", kit::text(facts.tls ? "https://" : "http://", at, "/")}});
    }
    return out;
}

}  // namespace

Query parse_query(View query) {
    Query out;
    const auto decoded = [](View text) {
        std::string plain;
        for (std::size_t i = 0; i < text.size(); ++i) {
            unsigned value = 0;
            const bool is_code =
                text[i] == '%' && i + 2 < text.size() &&
                std::from_chars(text.data() + i + 1, text.data() + i + 3, value, 16).ptr == text.data() + i + 3;
            plain.push_back(is_code ? static_cast<char>(value) : text[i] == '+' ? ' ' : text[i]);
            if (is_code) i += 2;
        }
        return plain;
    };
    while (!query.empty()) {
        const View part = query.substr(0, query.find('&'));
        query.remove_prefix(std::min(part.size() + 1, query.size()));
        const std::size_t sign = std::min(part.find('='), part.size());
        out[decoded(part.substr(0, sign))] = decoded(part.substr(std::min(sign + 1, part.size())));
    }
    return out;
}

json::object overview_json(const ConsoleFacts& facts) {
    const StatusFacts& status = facts.status;
    std::uint64_t data = 0, hints = 0;
    std::int64_t oldest_ms = 0;
    for (const NodeStatus* node : members_of(facts)) {
        data += node->entry.data_bytes;
        hints += node->entry.hints;
        if (node->state != PeerState::down) oldest_ms = std::max(oldest_ms, node->entry.convergence_age.us / 1000);
    }
    // These totals cover only this node's partitions, because gossip carries no such counts from other nodes.
    std::uint64_t partitions = 0, never_proven = 0;
    for (const ConvergenceFacts& table : status.convergence) {
        partitions += table.figures.partitions;
        never_proven += table.figures.never_proven;
    }
    ClientTraffic observed;
    for (const NodeStatus* node : members_of(facts))
        if (node->state != PeerState::down) observed.add(node->entry.clients);
    return {{"cluster", status.cluster},
            {"node", status.name},
            {"version", ASHLAR_VERSION},
            {"epoch", status.ring->epoch.value},
            {"health", name_of(status.verdict.health)},
            {"verdict", status.verdict.sentence},
            {"warnings", warnings_json(status)},
            {"may_lose", survival_json(facts.ring.may_lose)},
            {"move", move_json(facts)},
            {"convergence_age_ms", oldest_ms},
            {"convergence_target_ms", status.convergence_target.us / 1000},
            {"partitions", partitions},
            {"never_proven", never_proven},
            {"data_bytes", data},
            {"hints_pending", hints},
            {"clients",
             {{"reads_s", a_second(observed.reads)},
              {"writes_s", a_second(observed.writes)},
              {"failed", observed.failed},
              {"read_p99_us", slowest_hundredth_us(observed.reads)},
              {"write_p99_us", slowest_hundredth_us(observed.writes)}}},
            {"others", others_json(facts)},
            {"traffic", traffic_json(facts.traffic)}};
}

json::object ring_json(const ConsoleFacts& facts) {
    json::object out;
    add_rows(out, ring_columns(facts), members_of(facts));
    json::array moves;
    const auto name = [&](NodeId id) {
        const auto found = std::ranges::find(facts.status.nodes, id, [](const NodeStatus& n) { return n.entry.node; });
        return found == facts.status.nodes.end() ? kit::hex16(id.value) : found->entry.name;
    };
    for (const DataFlow& flow : facts.ring.flows)
        moves.push_back(json::array{name(flow.from), name(flow.to), flow.share});
    out["moves"] = std::move(moves);
    return out;
}

json::object nodes_json(const ConsoleFacts& facts, const Query& query) {
    std::vector<Column<NodeStatus>> columns = ring_columns(facts);
    columns.push_back({"address", [](const NodeStatus& node) { return json::value(node.entry.clients_at); }});
    columns.push_back({"requests_s", [](const NodeStatus& node) { return json::value(node.entry.requests); }});
    columns.push_back({"p99_us", [](const NodeStatus& node) {
                           ClientTraffic observed;
                           observed.add(node.entry.clients);
                           for (std::size_t i = 0; i < observed.reads.size(); ++i)
                               observed.reads[i] += observed.writes[i];
                           return known(slowest_hundredth_us(observed.reads), 0);
                       }});
    columns.push_back({"convergence_age_ms",
                       [](const NodeStatus& node) { return json::value(node.entry.convergence_age.us / 1000); }});
    const std::string find = lowered(find_text(query, "find")), state = find_text(query, "state"),
                      only = find_text(query, "name");
    std::vector<const NodeStatus*> fits;
    std::size_t all = 0, trouble = 0, joining = 0, down_now = 0;
    for (const NodeStatus* node : members_of(facts)) {
        const wire::RosterEntry& entry = node->entry;
        const std::string standing = standing_of(*node);
        ++all;
        trouble += needs_attention(*node) ? 1 : 0;
        joining += standing == "joining" ? 1 : 0;
        down_now += node->state == PeerState::down ? 1 : 0;
        if (!only.empty() && entry.name != only) continue;
        if (!state.empty() && (state == "trouble" ? !needs_attention(*node) : standing != state)) continue;
        const std::string text = lowered(
            kit::text(entry.name, " ", entry.datacentre, " ", entry.rack, " ", entry.clients_at, " ", entry.machine));
        if (text.find(find) != std::string::npos) fits.push_back(node);
    }
    const std::string sort = find_text(query, "sort");
    const bool down = !find_text(query, "down").empty();
    if (sort.empty() || sort == "state") {
        const auto rank = [](const NodeStatus* node) {
            return node->state != PeerState::alive ? -static_cast<int>(node->state) : needs_attention(*node) ? 1 : 2;
        };
        std::ranges::stable_sort(fits, [&](auto* a, auto* b) { return down ? rank(b) < rank(a) : rank(a) < rank(b); });
    } else if (sort == "disk") {
        const auto full = [](const NodeStatus* node) {
            const auto used = static_cast<double>(node->entry.data_bytes);
            return used / std::max(used + static_cast<double>(node->entry.disk_free_bytes), 1.0);
        };
        std::ranges::stable_sort(fits, [&](auto* a, auto* b) { return down ? full(b) < full(a) : full(a) < full(b); });
    } else {
        sort_by(fits, columns, sort, down);
    }
    json::object out{{"total", fits.size()},
                     {"counts", {{"all", all}, {"trouble", trouble}, {"joining", joining}, {"down", down_now}}}};
    if (fits.size() > limit_of(query)) fits.resize(limit_of(query));
    add_rows(out, columns, fits);
    return out;
}

json::object tables_json(const ConsoleFacts& facts, const Query& query) {
    const StatusFacts& status = facts.status;
    const std::uint32_t seen = held_by(facts, status.node);
    // Extrapolate the size of the whole table from this node's share of it.
    const auto whole = [&](const port::Table& table, std::uint64_t TableSize::*figure) {
        const auto size = facts.sizes ? facts.sizes->find(table.id) : TableSizes::const_iterator();
        if (!facts.sizes || size == facts.sizes->end() || seen == 0) return json::value(0);
        return json::value(static_cast<std::uint64_t>(static_cast<double>(size->second.*figure) * 1e6 / seen));
    };
    const auto proof = [&](const port::Table& table) {
        const auto found = std::ranges::find(status.convergence, table.name, &ConvergenceFacts::table);
        return found == status.convergence.end() ? repair::Convergence::Table() : found->figures;
    };
    using Table = port::Table;
    const std::vector<Column<Table>> columns{
        {"name", [](const Table& table) { return json::value(table.name); }},
        {"replicas", [](const Table& table) { return json::value(replicas_of(table.replication)); }},
        {"read", [](const Table& table) { return json::value(kit::Form<Consistency>::write(table.read)); }},
        {"write", [](const Table& table) { return json::value(kit::Form<Consistency>::write(table.write)); }},
        {"resolver", [](const Table& table) { return json::value(table.resolver); }},
        {"ttl_s", [](const Table& table) { return json::value(table.ttl.us / 1'000'000); }},
        {"keys", [&](const Table& table) { return whole(table, &TableSize::keys); }},
        {"bytes", [&](const Table& table) { return whole(table, &TableSize::bytes); }},
        {"partitions", [&](const Table& table) { return json::value(proof(table).partitions); }},
        {"never_proven", [&](const Table& table) { return json::value(proof(table).never_proven); }},
        {"convergence_age_ms", [&](const Table& table) { return json::value(proof(table).oldest.us / 1000); }},
        {"tombstones_waiting", [&](const Table& table) { return json::value(proof(table).waiting_tombstones); }},
        // The settings that have no column of their own.
        {"settings",
         [](const Table& table) {
             auto texts = kit::texts_of(kit::table_settings, table, 100);
             std::erase_if(texts, [](const auto& one) {
                 return kit::setting_named(kit::table_settings, one.first)->use == kit::Use::derived;
             });
             return json::value_from(texts);
         }},
    };
    const std::string find = lowered(find_text(query, "find"));
    std::vector<const Table*> fits;
    for (const Table& table : facts.tables)
        if (lowered(table.name).find(find) != std::string::npos) fits.push_back(&table);
    sort_by(fits, columns, find_text(query, "sort"), !find_text(query, "down").empty());
    json::object out{{"total", fits.size()},
                     {"node", status.name},
                     {"seen_ppm", seen},
                     {"convergence_target_ms", status.convergence_target.us / 1000}};
    if (fits.size() > limit_of(query)) fits.resize(limit_of(query));
    add_rows(out, columns, fits);
    return out;
}

}  // namespace ashlar::server
