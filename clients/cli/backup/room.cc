#include "backup/room.h"

#include <algorithm>
#include <cstdlib>

#include "output/byte_text.h"
#include "settings/replica_count.h"
#include "settings/table_facts.h"

namespace ashlar::cli::backup {
namespace {

/// Extra space for the write-ahead log and for compaction.
constexpr std::uint64_t slack_percent = 10;

std::int32_t replicas_of(const BackupTable& table, const RingNodes& ring) {
    thrift::TableDescription wanted;
    auto request = request_from(table.settings, table.name);
    if (!request) return 1;
    std::erase_if(request->settings, [](const auto& one) { return one.first != "replicas"; });
    const thrift::CreateTableRequest fields = with_fields(*request).value_or(thrift::CreateTableRequest());
    wanted.replicas = fields.replicas;
    wanted.per_datacentre = fields.per_datacentre;
    std::int32_t out = 0;
    for (const Copies& some : copies_of(wanted, ring)) out += some.there;
    return std::max(out, 1);
}

}  // namespace

Shortage shortage_of(const std::vector<NodeRoom>& nodes, std::uint64_t bytes) {
    std::int64_t capacity = 0;
    for (const NodeRoom& node : nodes) capacity += node.capacity;
    Shortage out;
    for (const NodeRoom& node : nodes) {
        const double share =
            static_cast<double>(node.capacity) / static_cast<double>(std::max<std::int64_t>(capacity, 1));
        const auto needed = static_cast<std::uint64_t>(static_cast<double>(bytes) * share);
        if (node.free >= needed || (out.node != nullptr && out.needed - out.node->free >= needed - node.free)) continue;
        out = {&node, needed};
    }
    return out;
}

Result<Done> check_room(Session& session, const Manifest& manifest,
                        const std::vector<std::unique_ptr<RestoredTable>>& tables) {
    auto status = session.admin.ask(Repeat::elsewhere, &thrift::AshlarAdminClient::status);
    const std::optional<RingNodes> ring = nodes_of(session);
    if (!status || !ring) return Done{};
    std::uint64_t reserve = 0;
    for (const thrift::Fact& fact : status->engine)
        if (fact.name == "disk_reserve_bytes") reserve = std::strtoull(fact.text.c_str(), nullptr, 10);
    std::vector<NodeRoom> nodes;
    for (const thrift::NodeStanding& node : status->nodes) {
        auto member = std::ranges::find(status->members, node.node, &thrift::RingMember::node);
        if (!node.member || member == status->members.end() || member->capacity <= 0) continue;
        if (node.disk_free_bytes <= 0) return Done{};
        const auto free = static_cast<std::uint64_t>(node.disk_free_bytes);
        nodes.push_back({node.name, member->capacity, free - std::min(free, reserve)});
    }
    std::uint64_t bytes = 0;
    bool known = true;
    for (const auto& table : tables) {
        if (table->has_entries) return Done{};  // The space needed is unknown if some data is already there.
        known = known && table->from.bytes_once;
        bytes += table->from.bytes_once.value_or(0) * static_cast<std::uint64_t>(replicas_of(table->from, *ring));
    }
    if (!known) {
        // Older backups record no table sizes. Estimate the total as the backup's average size per node, multiplied by
        // the node count of the backup or of this cluster, whichever is smaller.
        if (tables.size() < manifest.tables.size() || manifest.nodes.empty()) return Done{};
        bytes = manifest.bytes() / manifest.nodes.size() * std::min(nodes.size(), manifest.nodes.size());
    }
    bytes += bytes * slack_percent / 100;
    const Shortage shortage = shortage_of(nodes, bytes);
    if (shortage.node == nullptr) return Done{};
    return failed("nothing was changed: at least " + byte_size(static_cast<double>(bytes)) +
                  " of disk space is needed in the cluster, including " +
                  byte_size(static_cast<double>(shortage.needed)) + " on node " + escape(shortage.node->name) +
                  ", which has only " + byte_size(static_cast<double>(shortage.node->free)) +
                  " free above its reserve. Add disk space, or restore individual tables (--table)");
}

}  // namespace ashlar::cli::backup
