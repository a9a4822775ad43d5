#include "repair/session/transfer_pace.h"

#include <algorithm>

namespace ashlar::repair {
namespace {

/// The pause between pages while either node is overloaded.
constexpr Duration overload_pause = milliseconds(100);
/// A peer's report that it is busy delays new comparisons for at most this long.
constexpr Duration pressure_lasts = seconds(2);
/// The throttling cost of a comparison, in bytes. Even an empty one costs every replica some messages and a sync.
constexpr std::uint64_t round_cost = 256 << 10;
/// The entries per page while either node has clients. Applying a page delays requests by under a millisecond.
constexpr std::size_t short_page_entries = 128;

/// For throttling, handling one entry costs about as much as transferring this many bytes.
constexpr std::size_t entry_cost = 300;

std::uint64_t page_cost(std::size_t entries, std::size_t bytes) {
    return entries * entry_cost + bytes;
}

}  // namespace

void TransferPace::served(std::size_t entries, std::size_t bytes) {
    pace_.worked(page_cost(entries, bytes));
}

std::size_t TransferPace::window(NodeId peer) {
    const Peer& of = peers_[peer];
    const bool has_clients = of.pressure_milli != 0 || own_pressure() != 0;
    if (has_clients && pace_.has_guarantee()) return short_page_entries;
    return has_clients ? std::min<std::size_t>(of.window.window(), short_page_entries) : of.window.window();
}

std::size_t TransferPace::window_of_load(NodeId peer, std::size_t entry_bytes) {
    const std::size_t one_step = base::BackgroundPace::step_bytes / std::max(entry_bytes, entry_cost);
    return pace_.has_guarantee() ? std::max(window(peer), one_step) : window(peer);
}

void TransferPace::answered(Instant now, NodeId peer, std::size_t entries, std::uint32_t pressure_milli) {
    Peer& of = peers_[peer];
    of.pressure_milli = pressure_milli;
    of.heard_at = now;
    const std::uint32_t higher = std::max(pressure_milli, own_pressure());
    for (std::size_t i = 0; i < std::max<std::size_t>(entries, 1); ++i) of.window.answered(higher);
}

Duration TransferPace::pause_after_page(Instant now, NodeId peer, std::size_t entries, std::size_t bytes,
                                        std::size_t bytes_on_wire) {
    Peer& of = peers_[peer];
    const std::uint64_t cost = page_cost(entries, bytes);
    pace_.worked(cost);
    const bool is_overloaded = std::max(of.pressure_milli, own_pressure()) > base::Pace::busy_milli;
    if (is_overloaded && !pace_.has_guarantee()) return overload_pause;
    const Duration longest = pace_.longest_step(std::max(std::min(bytes, bytes_on_wire), entries * entry_cost));
    return std::max(of.throttle.pause_after(now, cost, of.pressure_milli, longest),
                    throttle_.pause_after(now, cost, own_pressure(), longest));
}

Duration TransferPace::pause_after_round(Instant now) {
    std::uint32_t highest = own_pressure();
    for (const auto& [peer, of] : peers_)
        if (now < of.heard_at + pressure_lasts) highest = std::max(highest, of.pressure_milli);
    pace_.worked(round_cost);
    return std::min(base::Throttle().pause_after(now, round_cost, highest), pace_.longest_step(round_cost));
}

}  // namespace ashlar::repair
