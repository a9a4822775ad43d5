#include "host/startup/memory_need.h"

#include <unistd.h>

#include <algorithm>
#include <fstream>

#include "host/config/limits.h"
#include "host/os/cgroup.h"
#include "kit/text.h"
#include "wire/frame.h"

namespace ashlar::host {
namespace {

constexpr std::uint64_t mebibyte = 1 << 20;
/// The node's base memory: code, stacks, the ring and the buffers of admin connections.
constexpr std::uint64_t own_bytes = 96 * mebibyte;

/// OpenSSL's memory for each connection with a client certificate, and for all concurrent handshakes together.
constexpr std::uint64_t tls_connection_bytes = 22 * 1024;
constexpr std::uint64_t handshakes_bytes = 32 * mebibyte;

/// The memory of one I/O thread, for the three batches that it exchanges with the loop (see host/api/io_thread.h).
constexpr std::uint64_t io_thread_bytes = 8 * mebibyte;

/// Leaves room for a batch of the largest size and some single requests.
constexpr std::int64_t requests_min = 1280;

/// Returns the number at the start of a file, or 0 if there is none, as for a cgroup without a limit.
std::uint64_t number_in(const std::string& path) {
    std::uint64_t out = 0;
    std::ifstream(path) >> out;
    return out;
}

/// Returns what a thread needs while it reads and joins an entry with as many siblings as are allowed.
std::uint64_t reading_thread_bytes(const Config& config) {
    const auto largest =
        static_cast<std::uint64_t>(config.number("limits.entry_bytes") * config.number("limits.siblings_refuse"));
    return 4 * std::clamp<std::uint64_t>(largest, mebibyte, wire::entry_bytes_max);
}

/// Returns the memory that is left after code and stacks.
std::uint64_t room_within(const MemoryLimit& limit) {
    const std::uint64_t usable = limit.bytes / 10 * 9;
    return std::max(32 * mebibyte, usable - std::min(usable, 128 * mebibyte));
}

}  // namespace

std::uint64_t memory_needed(const Config& config, bool clustered) {
    const Settings& limits = config.section("limits");
    auto bytes = [&](const char* name) { return static_cast<std::uint64_t>(limits.integer(name)); };
    std::uint64_t out = own_bytes + bytes("buffer_bytes") + bytes("scan_bytes");
    out += static_cast<std::uint64_t>(config.section("threads").integer("io")) * io_thread_bytes;
    const auto nodes = static_cast<std::uint64_t>(config.section("cluster").integer("initial_size"));
    const PeerLimits peers = peer_limits(config);
    if (clustered && nodes > 1) out += std::min<std::uint64_t>((nodes - 1) * peers.queue_bytes, peers.all_queues_bytes);
    if (config.section("security").text("mode") != "off")
        out += handshakes_bytes + bytes("connections") * tls_connection_bytes;
    for (const Config::Entry* entry : config.engine_resources(Resource::Kind::memory))
        out += entry->resource->copies * static_cast<std::uint64_t>(config.number(entry->name));
    return out;
}

MemoryLimit memory_limit(const std::string& root) {
    const auto pages = static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES));
    MemoryLimit out{pages * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE)), false};
    auto lower = [&](std::uint64_t limit) {
        if (limit != 0 && limit < out.bytes) out = {limit, true};
    };
    for (const std::string& directory : cgroup_directories(root, "memory")) {
        lower(number_in(directory + "/memory.max"));
        // Above this limit, the kernel throttles the process instead of killing it, which is no better for a node.
        lower(number_in(directory + "/memory.high"));
        lower(number_in(directory + "/memory.limit_in_bytes"));
    }
    return out;
}

MemoryLimit memory_share(const Config& config) {
    const MemoryLimit all = memory_limit();
    const auto share = static_cast<std::uint64_t>(config.section("node").integer("memory_bytes"));
    return share != 0 && share < all.bytes ? MemoryLimit{share, false, true} : all;
}

void fit_memory(Config& config, const MemoryLimit& limit) {
    const bool is_small = limit.bytes < 1024 * mebibyte;
    // The settings below get shares of `room`, and the rest is for the queues to other nodes.
    const std::uint64_t room = room_within(limit);
    const std::string why = kit::text("to fit ", limit.bytes / mebibyte, " MiB of memory");
    const auto lower = [&](const Config::Entry& entry, std::uint64_t share) {
        const std::uint64_t mebibytes = std::max<std::uint64_t>(share / mebibyte, 1);
        const auto bytes = static_cast<std::int64_t>(mebibytes * mebibyte);
        if (entry.origin == "default" && config.number(entry.name) > bytes)
            config.lower(entry.name, bytes, why, kit::text(mebibytes, " MiB"));
    };
    // Lower the settings of unused engines too, because a restore or a conversion may open them.
    for (const Config::Entry& entry : config.entries()) {
        const Resource* use = entry.resource;
        if (use == nullptr || use->kind != Resource::Kind::memory || use->percent == 0) continue;
        const std::uint64_t wanted = static_cast<std::uint64_t>(config.number(entry.name)) * use->copies;
        if (is_small)
            lower(entry, room * use->percent / 100 / use->copies);
        else if (wanted > std::max(limit.bytes / 4, 1024 * mebibyte))
            lower(entry, (limit.bytes - 768 * mebibyte) / 4 / use->copies);
    }
    if (!is_small) return;
    lower(config.entry("limits.buffer_bytes"), room * 3 / 10);
    lower(config.entry("limits.scan_bytes"), room / 16);
    lower(config.entry("limits.peer_buffer_bytes"), room / 5);
    const auto lower_count = [&](const char* name, std::int64_t count) {
        if (config.entry(name).origin == "default" && config.number(name) > count) config.lower(name, count, why);
    };
    // Each request in flight may hold an entry, and each key of a batch is a request.
    lower_count("limits.requests_in_flight",
                std::max(static_cast<std::int64_t>(room / 3) / config.number("limits.entry_bytes"), requests_min));
    lower_count("threads.read",
                static_cast<std::int64_t>(std::max<std::uint64_t>(room / reading_thread_bytes(config), 2)));
}

std::uint64_t large_entry_memory(const Config& config, const MemoryLimit& limit) {
    const port::Limits limits = node_limits(config);
    const std::uint64_t for_requests = std::uint64_t{limits.requests_in_flight} * limits.entry_bytes;
    return std::min(std::max(limits.large_bytes, for_requests / 2), room_within(limit) / 6);
}

std::string memory_remedy(const Config& config) {
    const auto settings = config.engine_resources(Resource::Kind::memory);
    if (settings.empty()) return "lower limits.buffer_bytes";
    const auto total = [&](const Config::Entry* entry) { return entry->resource->copies * config.number(entry->name); };
    return kit::text("lower ", std::ranges::max(settings, {}, total)->name, " and limits.buffer_bytes");
}

std::string memory_note(std::uint64_t needed, const MemoryLimit& limit, const Config& config) {
    if (needed <= limit.bytes) return {};
    if (limit.is_share)
        return kit::text("the settings may use ", needed / mebibyte, " MiB of memory, but node.memory_bytes is ",
                         limit.bytes / mebibyte, " MiB: ", memory_remedy(config));
    return kit::text("the settings may use ", needed / mebibyte, " MiB of memory, but ",
                     limit.is_of_cgroup ? "this process is limited to " : "this machine has ", limit.bytes / mebibyte,
                     " MiB: ", limit.is_of_cgroup ? "raise MemoryMax or MemoryHigh (systemctl edit ashlard), or " : "",
                     memory_remedy(config));
}

}  // namespace ashlar::host
