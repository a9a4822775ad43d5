#include "host/event_loop/busy_share.h"

#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>

#include "host/os/cgroup.h"
#include "host/os/clocks.h"

namespace ashlar::host {
namespace {

struct Quota {
    std::int64_t us = 0, period_us = 0;
};

/// Returns a cgroup's CPU quota, or nothing if it is unlimited, which cgroup v2 writes as "max" and v1 as -1.
std::optional<Quota> quota_of(const std::string& group) {
    Quota out;
    const bool is_read = std::ifstream(group + "/cpu.max") >> out.us >> out.period_us ||
                         (std::ifstream(group + "/cpu.cfs_quota_us") >> out.us &&
                          std::ifstream(group + "/cpu.cfs_period_us") >> out.period_us);
    return is_read && out.us > 0 && out.period_us > 0 ? std::optional(out) : std::nullopt;
}

std::int64_t throttled_periods(const std::string& group) {
    std::ifstream figures(group + "/cpu.stat");
    std::string name;
    for (std::int64_t figure = 0; figures >> name >> figure;)
        if (name == "nr_throttled") return figure;
    return 0;
}

/// Returns how long the calling thread has waited for a CPU, or 0 if the kernel does not count that. A node that other
/// processes starve uses little CPU time, although it has none to spare.
std::int64_t waited_for_cpu_us(const std::string& root) {
    std::int64_t ran_ns = 0, waited_ns = 0;
    std::ifstream(root + "/proc/thread-self/schedstat") >> ran_ns >> waited_ns;
    return waited_ns / 1000;
}

}  // namespace

ProcessorLimit processor_limit(const std::string& root) {
    cpu_set_t bound;
    CPU_ZERO(&bound);
    const bool is_known = ::sched_getaffinity(0, sizeof bound, &bound) == 0;
    const long count = is_known ? CPU_COUNT(&bound) : ::sysconf(_SC_NPROCESSORS_ONLN);
    ProcessorLimit out{static_cast<std::uint32_t>(std::max(count, 1L)) * 1000};
    for (const std::string& group : cgroup_directories(root, "cpu")) {
        const std::optional<Quota> quota = quota_of(group);
        if (!quota) continue;
        const std::int64_t milli = quota->us * 1000 / quota->period_us;
        out.milli = static_cast<std::uint32_t>(std::clamp<std::int64_t>(milli, 1, out.milli));
        out.throttled.us += throttled_periods(group) * quota->period_us;
    }
    return out;
}

std::optional<std::uint32_t> BusyShare::measure(Instant now) {
    if (now - last_ < pause) return std::nullopt;
    // Read the limit each time, because a running container's limits can change. These files need no disk I/O.
    const ProcessorLimit limit = processor_limit(root_);
    const Duration passed = now - last_;
    const Duration loop{clock_us(CLOCK_THREAD_CPUTIME_ID) + waited_for_cpu_us(root_)};
    const Duration process{clock_us(CLOCK_PROCESS_CPUTIME_ID)};
    const std::int64_t of_loop = (loop - loop_).us * 1000 / passed.us;
    const std::int64_t of_process = (process - process_).us * 1'000'000 / passed.us / limit.milli;
    const std::int64_t throttled = (limit.throttled - throttled_).us * 1000 / passed.us;
    const bool is_first = last_ == Instant{0};
    last_ = now;
    loop_ = loop;
    process_ = process;
    throttled_ = limit.throttled;
    if (is_first) return std::nullopt;
    return static_cast<std::uint32_t>(std::clamp<std::int64_t>(std::max({of_loop, of_process, throttled}), 0, 1000));
}

}  // namespace ashlar::host
