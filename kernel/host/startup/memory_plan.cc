#include "host/startup/memory_plan.h"

#include <algorithm>
#include <iomanip>
#include <sstream>

#include "host/config/limits.h"
#include "kit/joined.h"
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
    std::uint64_t bytes_of(std::uint64_t amount) const {
        return static_cast<std::uint64_t>(cost * static_cast<double>(amount));
    }
    std::uint64_t bytes_at(std::uint64_t scale) const { return bytes_of(amount_at(scale)); }
};

std::uint64_t amount_of(const Config& config, const std::string& setting) {
    return static_cast<std::uint64_t>(config.number(setting));
}

/// Returns the size of a key with as many siblings as are allowed.
std::uint64_t largest_entry_of(const port::Limits& limits) {
    return std::clamp(std::uint64_t{limits.entry_bytes} * limits.siblings_refuse, mebibyte, wire::entry_bytes_max);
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
    const std::uint64_t largest_entry = largest_entry_of(limits);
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
        // A large node gives half as much to bulk loads. The first load counts as background work of the process.
        sized_by("Scans and change feeds", "limits.scan_bytes", clustered && memory >= gibibyte ? 4 : 3.5, 3 * mebibyte,
                 mebibyte),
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

std::uint64_t sum_at(const std::vector<PoolRule>& rules, std::uint64_t scale) {
    std::uint64_t sum = 0;
    for (const PoolRule& rule : rules) sum += rule.bytes_at(scale);
    return sum;
}

/// The scale has a lower bound, so that one oversized setting causes a warning instead of starving all other pools.
std::uint64_t least_scale(std::uint64_t memory) {
    return memory / 4 / mebibyte * mebibyte;
}

/// Returns the largest scale at which the pools fit.
std::uint64_t largest_scale(const std::vector<PoolRule>& rules, std::uint64_t memory) {
    std::uint64_t low = least_scale(memory) / mebibyte, high = 64 * (memory / mebibyte);
    while (low < high) {
        const std::uint64_t middle = high - (high - low) / 2;
        if (sum_at(rules, middle * mebibyte) <= memory)
            low = middle;
        else
            high = middle - 1;
    }
    return low * mebibyte;
}

/// Lowers a setting to `amount`, unless the operator has set it.
void lower_default(Config& config, const std::string& setting, std::uint64_t amount, bool counts_bytes,
                   std::uint64_t memory) {
    if (config.entry(setting).origin != "default" || amount_of(config, setting) <= amount) return;
    config.lower(setting, static_cast<std::int64_t>(amount), kit::text("to fit ", memory / mebibyte, " MiB of memory"),
                 counts_bytes ? kit::text(amount / mebibyte, " MiB") : "");
}

/// How much of its usual memory the engine gets, as a divisor.
enum class EnginePart { whole = 1, half = 2 };

/// Lowers the settings of unused engines too, because a restore or a conversion may open them.
void lower_engine_defaults(Config& config, std::uint64_t memory, EnginePart part) {
    for (const Config::Entry& entry : config.entries()) {
        const Resource* use = entry.resource;
        if (use == nullptr || use->kind != Resource::Kind::memory || use->percent == 0) continue;
        const std::uint64_t wanted = amount_of(config, entry.name) * use->copies;
        const std::uint64_t share = std::min(wanted, engine_share(*use, wanted, memory)) / static_cast<unsigned>(part);
        if (share == wanted) continue;
        lower_default(config, entry.name, std::max(share / use->copies / mebibyte * mebibyte, mebibyte), true, memory);
    }
}

/// Returns the sum of the pools if all those outside the engine are as small as they may be.
std::uint64_t least_needed(Config config, std::uint64_t memory, bool clustered, EnginePart part) {
    lower_engine_defaults(config, memory, part);
    return sum_at(pool_rules(config, memory, clustered), least_scale(memory));
}

/// Names the operator's settings that keep the pools from fitting. It finds them by trying each one's default, and
/// lists those that save the most until their savings would be enough.
std::string remedy_for(const Config& config, const ConfigSchema& schema, std::uint64_t memory, bool clustered) {
    const Config defaults = std::move(*Config::make(schema, {}));
    const std::uint64_t needed = least_needed(config, memory, clustered, EnginePart::half);
    std::vector<std::pair<std::uint64_t, std::string>> savings;
    for (const Config::Entry& entry : config.entries()) {
        if (entry.origin == "default" || config.number(entry.name) <= 0) continue;
        Config without = config;
        without.take(entry.name, defaults);
        const std::uint64_t needed_without = least_needed(std::move(without), memory, clustered, EnginePart::half);
        if (needed_without < needed) savings.emplace_back(needed - needed_without, entry.name);
    }
    std::ranges::sort(savings, std::greater{});
    std::vector<std::string> names;
    for (std::uint64_t saved = 0; const auto& [bytes, name] : savings) {
        if (saved + memory >= needed) break;
        names.push_back(name);
        saved += bytes;
    }
    return names.empty() ? "" : "lower " + kit::joined(names);
}

std::uint64_t rounded_mebibytes(std::uint64_t bytes) {
    return (bytes + mebibyte / 2) / mebibyte;
}

}  // namespace

MemoryPlan fit_memory(Config& config, const ConfigSchema& schema, const MemoryLimit& limit, bool clustered) {
    MemoryPlan plan{limit, {}};
    plan.is_tight = limit.bytes < 1024 * largest_entry_of(node_limits(config));
    // The engine gives up half of its memory if that is the only way to make the pools fit.
    const auto fits = [&](EnginePart part) {
        return least_needed(config, limit.bytes, clustered, part) <= limit.bytes;
    };
    const bool needs_half = !fits(EnginePart::whole), half_is_enough = !needs_half || fits(EnginePart::half);
    if (!half_is_enough) plan.remedy = remedy_for(config, schema, limit.bytes, clustered);
    lower_engine_defaults(config, limit.bytes, needs_half && half_is_enough ? EnginePart::half : EnginePart::whole);
    const std::vector<PoolRule> rules = pool_rules(config, limit.bytes, clustered);
    const std::uint64_t scale = largest_scale(rules, limit.bytes);
    const std::uint64_t connections_wanted = amount_of(config, "limits.connections");
    for (const PoolRule& rule : rules) {
        plan.pools.push_back({rule.name, rule.setting, rule.bytes_at(scale)});
        if (rule.result != nullptr)
            plan.*rule.result = rule.amount_at(scale);
        else if (rule.small != 0)
            lower_default(config, rule.setting, rule.amount_at(scale), rule.counts_bytes(), limit.bytes);
    }
    // One address keeps its share of the connections, or it could take all of them.
    const std::string per_address = "limits.connections_per_address";
    lower_default(config, per_address,
                  amount_of(config, per_address) * amount_of(config, "limits.connections") / connections_wanted, false,
                  limit.bytes);
    return plan;
}

MemoryPlan plan_in_effect(const Config& config, const MemoryPlan& started, const MemoryLimit& limit, bool clustered) {
    MemoryPlan plan = started;
    plan.limit = limit;
    plan.pools.clear();
    for (const PoolRule& rule : pool_rules(config, limit.bytes, clustered))
        plan.pools.push_back(
            {rule.name, rule.setting, rule.bytes_of(rule.result ? started.*rule.result : rule.wanted)});
    plan.remedy = memory_needed(plan) <= limit.bytes ? "" : "restart the node so that it resizes its pools";
    return plan;
}

std::uint64_t memory_needed(const MemoryPlan& plan) {
    std::uint64_t sum = 0;
    for (const MemoryPlan::Pool& pool : plan.pools) sum += pool.bytes;
    return sum;
}

std::string memory_note(const MemoryPlan& plan) {
    const MemoryLimit& limit = plan.limit;
    if (memory_needed(plan) <= limit.bytes) return {};
    const char* whose = limit.is_share       ? "node.memory_bytes is "
                        : limit.is_of_cgroup ? "this process is limited to "
                                             : "this machine has ";
    const char* more_memory = limit.is_share       ? "raise node.memory_bytes"
                              : limit.is_of_cgroup ? "raise MemoryMax or MemoryHigh (systemctl edit ashlard)"
                                                   : "add memory";
    return kit::text("the settings may use ", (memory_needed(plan) + mebibyte - 1) / mebibyte, " MiB of memory, but ",
                     whose, limit.bytes / mebibyte, " MiB: ", plan.remedy, plan.remedy.empty() ? "" : ", or ",
                     more_memory, ". `ashlard --memory-plan` shows the details");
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
