#include "host/startup/memory_plan.h"

#include <algorithm>
#include <iomanip>
#include <sstream>

#include "host/config/limits.h"
#include "kit/text.h"
#include "request/memory_pools.h"
#include "wire/frame.h"

namespace ashlar::host {
namespace {

constexpr std::uint64_t kibibyte = 1 << 10, mebibyte = 1 << 20, gibibyte = 1 << 30;
/// The memory of the smallest node whose pools are sure to fit.
constexpr std::uint64_t small_node_bytes = 256 * mebibyte;

/// A row of the table. Its amount is in the unit of its setting, such as bytes, requests or threads.
struct PoolRule {
    std::string name;
    std::string setting;
    double cost;              ///< The memory that one unit needs, which is 0 if the node does not use the pool.
    std::uint64_t wanted;     ///< The amount on a node with plenty of memory.
    std::uint64_t small = 0;  ///< The amount at the scale of a small node, or 0 if the pool does not shrink.
    std::uint64_t least = 0;  ///< The amount below which the node could not serve every valid request.
    std::uint64_t MemoryPlan::*result = nullptr;  ///< Where the amount goes if it is not a setting.

    bool counts_bytes() const { return small >= mebibyte; }
    /// A pool grows in proportion to the scale until it has what it wants. The scale is an amount of memory.
    std::uint64_t amount_at(std::uint64_t scale) const {
        if (small == 0) return wanted;
        const std::uint64_t step = counts_bytes() ? mebibyte : 1;
        const std::uint64_t share = small / step * (scale / mebibyte) / (small_node_bytes / mebibyte);
        return std::min(wanted, std::max(share, least / step) * step);
    }
    std::uint64_t bytes_at(std::uint64_t scale) const {
        return static_cast<std::uint64_t>(cost * static_cast<double>(amount_at(scale)));
    }
};

std::uint64_t amount_of(const Config& config, const std::string& setting) {
    return static_cast<std::uint64_t>(config.number(setting));
}

/// The table of all pools. At the scale of a small node, those of a cluster's node with `lsm` add up to 256 MiB.
std::vector<PoolRule> pool_rules(const Config& config, std::uint64_t memory, bool clustered) {
    const auto sized_by = [&](std::string name, std::string setting, double cost, std::uint64_t small = 0,
                              std::uint64_t least = 0) {
        return PoolRule{std::move(name), setting, cost, amount_of(config, setting), small, least};
    };
    const port::Limits limits = node_limits(config);
    const PeerLimits peers = peer_limits(config);
    const bool has_tls = config.section("security").text("mode") != "off";
    // The size of a key with as many siblings as are allowed.
    const std::uint64_t largest_entry =
        std::clamp(std::uint64_t{limits.entry_bytes} * limits.siblings_refuse, mebibyte, wire::entry_bytes_max);
    // Each thread may hold such a key, because an entry can be counted against a budget only after it has been read.
    const auto reading_threads = [&](std::string setting, std::uint64_t small_bytes) {
        return sized_by("Reading threads", std::move(setting), static_cast<double>(largest_entry),
                        small_bytes / largest_entry, 2);
    };
    const std::uint64_t request_bytes = limits.ordinary_bytes() + request::MemoryPools::small_write_bytes;
    // If limits.entry_bytes was raised, every request in flight may need memory for a large value and its copy.
    const std::uint64_t large_bytes = std::max(
        limits.large_bytes, std::min(2 * std::uint64_t{limits.requests_in_flight} * limits.entry_bytes, memory / 3));

    std::vector<PoolRule> out{
        // Code, stacks, cluster metadata, background work, and the buffers of admin connections.
        {"Process", "", 1, 24 * mebibyte},
        // Joins, frames, memtables and compactions each handle a whole entry, even beyond their limits.
        {"Working copies", "limits.siblings_refuse", 16, largest_entry},
        // A request that does not fit is rejected every time, so the buffers shrink less than the other pools.
        sized_by("Connection buffers", "limits.buffer_bytes", 1, 27 * mebibyte,
                 std::clamp(memory / 12, 9 * mebibyte, 32 * mebibyte)),
        // Each key of a batch is a request, and the least amount leaves room for the largest batch and some more.
        sized_by("Requests in flight", "limits.requests_in_flight", static_cast<double>(request_bytes), 1280, 1280),
        // The budget, the quarter by which it may be exceeded, and a quarter for answered writes. A small node has
        // room for the largest response to a batch.
        {"Large entries", "", 1.5, large_bytes, 24 * mebibyte, std::max(5 * mebibyte, 2 * largest_entry),
         &MemoryPlan::large_bytes},
        // Clients and other nodes each have a budget that may be exceeded by a quarter, and change feeds have one more.
        sized_by("Scans and change feeds", "limits.scan_bytes", 3.5, 3 * mebibyte, mebibyte),
        reading_threads("threads.read", 12 * mebibyte),
        reading_threads("threads.background_read", 8 * mebibyte),
        {"Recent request IDs", "", 1, limits.request_id_bytes, 6 * mebibyte, 2 * mebibyte,
         &MemoryPlan::request_id_bytes},
        {"Send queues", "limits.peer_buffer_bytes", clustered ? 1.0 : 0.0, peers.all_queues_bytes, 20 * mebibyte,
         2 * peers.queue_bytes},
        // Each thread exchanges three batches with the event loop (host/api/io_thread.h).
        sized_by("I/O threads", "threads.io", 8 * mebibyte),
        {"TLS handshakes", "", has_tls ? 1.0 : 0.0, 32 * mebibyte},
        sized_by("TLS connections", "limits.connections", has_tls ? 22 * kibibyte : 0, 2048, 256),
    };
    for (const Config::Entry* entry : config.engine_resources(Resource::Kind::memory))
        out.push_back(sized_by("Storage engine", entry->name, entry->resource->copies));
    for (PoolRule& rule : out)
        if (!rule.setting.empty() && config.entry(rule.setting).origin != "default") rule.small = 0;
    std::erase_if(out, [](const PoolRule& rule) { return rule.cost == 0 || rule.wanted == 0; });
    return out;
}

/// Returns the memory that an engine's setting may have by default, for all of its copies together. The engine's caches
/// decide the throughput, so they get their part first and the other pools share the rest.
std::uint64_t engine_share(const Resource& use, std::uint64_t wanted, std::uint64_t memory) {
    if (memory < gibibyte) {
        const std::uint64_t usable = std::max(memory / 10 * 9, 160 * mebibyte) - 128 * mebibyte;
        return usable * use.percent / 100;
    }
    // A default above 1 GiB asks for whatever the machine can spare.
    if (wanted > std::max(memory / 4, gibibyte)) return (memory - 768 * mebibyte) / 4;
    return std::max(memory / 4, memory * use.percent / 100);
}

/// Returns the largest scale at which the pools fit. The scale is at least a quarter of the memory, so that one
/// oversized setting causes a warning instead of starving all other pools.
std::uint64_t largest_scale(const std::vector<PoolRule>& rules, std::uint64_t memory) {
    std::uint64_t low = memory / 4 / mebibyte, high = 64 * (memory / mebibyte);
    while (low < high) {
        const std::uint64_t middle = high - (high - low) / 2;
        std::uint64_t sum = 0;
        for (const PoolRule& rule : rules) sum += rule.bytes_at(middle * mebibyte);
        if (sum <= memory)
            low = middle;
        else
            high = middle - 1;
    }
    return low * mebibyte;
}

std::uint64_t rounded_mebibytes(std::uint64_t bytes) {
    return (bytes + mebibyte / 2) / mebibyte;
}

}  // namespace

MemoryPlan fit_memory(Config& config, const MemoryLimit& limit, bool clustered) {
    const auto lower = [&](const std::string& setting, std::uint64_t amount, bool counts_bytes) {
        if (config.entry(setting).origin != "default" || amount_of(config, setting) <= amount) return;
        config.lower(setting, static_cast<std::int64_t>(amount),
                     kit::text("to fit ", limit.bytes / mebibyte, " MiB of memory"),
                     counts_bytes ? kit::text(amount / mebibyte, " MiB") : "");
    };
    // Lower the settings of unused engines too, because a restore or a conversion may open them.
    for (const Config::Entry& entry : config.entries()) {
        const Resource* use = entry.resource;
        if (use == nullptr || use->kind != Resource::Kind::memory || use->percent == 0) continue;
        const std::uint64_t share = engine_share(*use, amount_of(config, entry.name) * use->copies, limit.bytes);
        lower(entry.name, std::max<std::uint64_t>(share / use->copies / mebibyte, 1) * mebibyte, true);
    }
    const std::vector<PoolRule> rules = pool_rules(config, limit.bytes, clustered);
    const std::uint64_t scale = largest_scale(rules, limit.bytes);
    const std::uint64_t connections_wanted = amount_of(config, "limits.connections");
    MemoryPlan plan{limit, {}};
    for (const PoolRule& rule : rules) {
        plan.pools.push_back({rule.name, rule.setting, rule.bytes_at(scale)});
        if (rule.result != nullptr)
            plan.*rule.result = rule.amount_at(scale);
        else if (rule.small != 0)
            lower(rule.setting, rule.amount_at(scale), rule.counts_bytes());
    }
    // One address keeps its share of the connections, or it could take all of them.
    const std::string per_address = "limits.connections_per_address";
    lower(per_address, amount_of(config, per_address) * amount_of(config, "limits.connections") / connections_wanted,
          false);
    return plan;
}

std::uint64_t memory_needed(const MemoryPlan& plan) {
    std::uint64_t sum = 0;
    for (const MemoryPlan::Pool& pool : plan.pools) sum += pool.bytes;
    return sum;
}

std::string memory_remedy(const MemoryPlan& plan) {
    // Every plan has at least two pools with a setting.
    std::vector<MemoryPlan::Pool> pools = plan.pools;
    std::erase_if(pools, [](const MemoryPlan::Pool& pool) { return pool.setting.empty(); });
    std::ranges::stable_sort(pools, std::greater{}, &MemoryPlan::Pool::bytes);
    return kit::text("lower ", pools[0].setting, " and ", pools[1].setting);
}

std::string memory_note(const MemoryPlan& plan) {
    const MemoryLimit& limit = plan.limit;
    if (memory_needed(plan) <= limit.bytes) return {};
    const char* whose = limit.is_share       ? "node.memory_bytes is "
                        : limit.is_of_cgroup ? "this process is limited to "
                                             : "this machine has ";
    return kit::text("the settings may use ", (memory_needed(plan) + mebibyte - 1) / mebibyte, " MiB of memory, but ",
                     whose, limit.bytes / mebibyte,
                     " MiB: ", limit.is_of_cgroup ? "raise MemoryMax or MemoryHigh (systemctl edit ashlard), or " : "",
                     memory_remedy(plan), ". `ashlard --memory-plan` shows the details");
}

std::string memory_table(const MemoryPlan& plan) {
    std::ostringstream out;
    const auto row = [&out](View name, const auto& size, View setting) {
        out << std::left << std::setw(24) << name << std::right << std::setw(8) << size;
        out << (setting.empty() ? "" : "  ") << setting << '\n';
    };
    row("POOL", "MiB", "SETTING");
    for (const MemoryPlan::Pool& pool : plan.pools) row(pool.name, rounded_mebibytes(pool.bytes), pool.setting);
    row("Total", rounded_mebibytes(memory_needed(plan)), "");
    row("Available", rounded_mebibytes(plan.limit.bytes), "");
    return out.str();
}

}  // namespace ashlar::host
