#include "host/runtime/node_alarms.h"

#include <algorithm>
#include <utility>

#include "host/net/port_counters.h"
#include "host/os/clocks.h"
#include "kit/text.h"

namespace ashlar::host {
namespace {

/// Checks run once a second. A probe starts every 10 checks and counts as hung after 5, so detection takes up to 15 s.
constexpr int checks_between_probes = 10, checks_until_hung = 5;
constexpr int checks_after_refusal = 10;
/// The delay at this slowdown is only 0.2 ms, so the status warns before requests become slow.
constexpr std::uint32_t alarming_slowdown_percent = 10;
/// The alarm outlasts a short recovery, so that it does not flap.
constexpr int checks_after_slowdown = 5;

constexpr std::uint32_t alarm_bit(wire::Alarm alarm, bool is_raised) {
    return is_raised ? static_cast<std::uint32_t>(alarm) : 0;
}

/// Restarts an alarm's countdown if its problem is present, and otherwise lowers it. Returns whether it still runs.
bool update_countdown(int& checks_left, bool is_present, int checks) {
    checks_left = is_present ? checks : std::max(checks_left - 1, 0);
    return checks_left > 0;
}

}  // namespace

NodeAlarms::NodeAlarms(Reactor& reactor, DiskProbe& disk, const StorageEngine& engine, Meter& meter, Log& log,
                       wire::RosterEntry& self)
    : disk_(disk),
      engine_(engine),
      log_(log),
      self_(self),
      hung_(meter.metric("ashlar_disk_hung", "1 if a sync on the data disk has not completed for 5 s, otherwise 0.")),
      refusals_{
          &PortCounters(meter, "clients").refused("connections"),
          &PortCounters(meter, "clients").refused("connections_per_address"),
          &meter.metric("ashlar_waits_refused_total", "Watches and followers that were refused because of a limit.")},
      timer_(reactor),
      probed_at_(steady_now()) {
    check();
}

void NodeAlarms::check() {
    const bool hangs = disk_hangs();
    if (hangs && !self_.has(wire::Alarm::disk_hangs))
        log_.write(LogLevel::error, kit::text("the data disk has not completed a sync for ", checks_until_hung,
                                              " s: check the disk and `dmesg`"));
    if (!hangs && self_.has(wire::Alarm::disk_hangs)) log_.write(LogLevel::info, "the data disk completes syncs again");
    hung_.set(hangs ? 1 : 0);
    EngineHealth health;
    engine_.health(health);
    const bool delays = delays_writes(health), is_damaged = health.damaged_files != 0;
    if (delays && !self_.has(wire::Alarm::delays_writes))
        log_.write(LogLevel::warn, kit::text("writes are being delayed until flushes and compactions catch up: ",
                                             is_damaged ? "a damaged data file may prevent that, so run `ashlar scrub`"
                                                        : "write less, use faster disks, or see whether "
                                                          "`ashlar cluster advice` calls for more nodes"));
    if (!delays && self_.has(wire::Alarm::delays_writes)) log_.write(LogLevel::info, "writes are no longer delayed");
    self_.alarms = alarm_bit(wire::Alarm::reported, true) | alarm_bit(wire::Alarm::disk_hangs, hangs) |
                   alarm_bit(wire::Alarm::connections_full, refuses_clients()) |
                   alarm_bit(wire::Alarm::delays_writes, delays) | alarm_bit(wire::Alarm::damaged_file, is_damaged) |
                   alarm_bit(wire::Alarm::disk_full, health.is_disk_full);
    timer_.after(seconds(1), [this] { check(); });
}

bool NodeAlarms::disk_hangs() {
    if (!disk_.confirms(probed_at_)) return checks_since_probe_++ >= checks_until_hung;
    if (checks_since_probe_++ < checks_between_probes) return false;
    probed_at_ = steady_now();
    checks_since_probe_ = 1;
    (void)disk_.confirms(probed_at_);
    return false;
}

bool NodeAlarms::refuses_clients() {
    std::int64_t refusals = 0;
    for (const Meter::Counter* counter : refusals_) refusals += counter->value.load(std::memory_order_relaxed);
    const bool has_refused = std::exchange(refusals_seen_, refusals) != refusals;
    return update_countdown(checks_until_refusal_expires_, has_refused, checks_after_refusal);
}

bool NodeAlarms::delays_writes(const EngineHealth& health) {
    const bool is_slowed = health.write_slowdown_percent >= alarming_slowdown_percent;
    return update_countdown(checks_until_slowdown_expires_, is_slowed, checks_after_slowdown);
}

}  // namespace ashlar::host
