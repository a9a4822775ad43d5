#include "server/planning/copy_bytes.h"

#include <algorithm>

#include "server/planning/move_estimate.h"

namespace ashlar::server {
namespace {

constexpr std::uint64_t ppm_whole = 1'000'000;

/// Returns the total of which `bytes` is `ppm` parts per million.
std::uint64_t whole_of(std::uint64_t bytes, std::uint32_t ppm) {
    return bytes / ppm * ppm_whole + bytes % ppm * ppm_whole / ppm;
}

}  // namespace

TransferRate transfer_rate(const std::vector<member::MemberStatus>& nodes) {
    std::vector<std::uint64_t> rates;
    for (const member::MemberStatus& node : nodes)
        if (node.entry->received_bytes_per_second != 0) rates.push_back(node.entry->received_bytes_per_second);
    if (rates.empty()) return {};
    std::ranges::sort(rates);
    return {rates[(rates.size() - 1) / 2], true};
}

void estimate_duration(RingReport& report, std::uint64_t bytes, const TransferRate& rate) {
    const std::uint64_t copying = rate.seconds_for(bytes);
    report.seconds = copying + MoveEstimate::handover_seconds;
    if (rate.is_measured)
        report.measured_bytes_per_second = rate.bytes_per_second;
    else if (copying != 0)
        report.assumed_bytes_per_second = rate.bytes_per_second;
}

std::uint64_t part_of(std::uint64_t bytes, std::uint32_t ppm) {
    return bytes / ppm_whole * ppm + bytes % ppm_whole * ppm / ppm_whole;
}

CopyBytes copy_bytes(const balance::PlacedTables& placed, const DataSpread& spread,
                     const std::vector<balance::MeasuredNode>& measured) {
    CopyBytes out;
    std::vector<std::pair<Replication, std::map<NodeId, std::uint32_t>>> known;  // A cache of held_shares().
    for (const port::Table& table : placed.tables) {
        auto same = std::ranges::find(known, table.replication,
                                      &std::pair<Replication, std::map<NodeId, std::uint32_t>>::first);
        if (same == known.end()) {
            const std::vector<port::Table> one{table};
            same = known.emplace(
                known.end(), table.replication,
                held_shares({placed.ring, one, placed.replicator, {placed.lists(table.replication)}}, spread));
        }
        std::vector<std::uint64_t> found;
        for (const balance::MeasuredNode& node : measured) {
            const auto share = same->second.find(node.node);
            const auto said = std::ranges::find(node.tables, table.id, &wire::TableBytes::table);
            if (said == node.tables.end() || share == same->second.end() || share->second == 0) continue;
            found.push_back(whole_of(said->bytes, share->second));
        }
        if (found.empty()) continue;
        std::ranges::sort(found);
        out[table.id] = (found[(found.size() - 1) / 2] + found[found.size() / 2]) / 2;
    }
    return out;
}

}  // namespace ashlar::server
