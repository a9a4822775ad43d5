// The descriptor of failure_detector/phi_accrual.
#include "ashlar/plugin.h"

#include <array>
#include <memory>

#include "phi_accrual.h"

namespace {

using ashlar::SettingSpec;
using ashlar::SettingType;
using ashlar::phi_accrual::interval_max;
using ashlar::phi_accrual::window_max;

constexpr std::int64_t hour = ashlar::seconds(3600).us;

constexpr std::array settings{
    SettingSpec{"suspect_milli_phi", SettingType::integer, "3000", 500, 100'000, nullptr,
                "Value of phi, in thousandths, at which a node is suspect. At 3000, only one in 1,000 gaps between "
                "heartbeats is expected to be this long."},
    SettingSpec{"down_milli_phi", SettingType::integer, "8000", 1000, 100'000, nullptr,
                "Value of phi, in thousandths, at which a node is marked down, if a second source confirms it. It is "
                "computed after subtracting acceptable_pause from the time since the last heartbeat. Must be at least "
                "suspect_milli_phi."},
    SettingSpec{"deviation_min", SettingType::duration, "500ms", 1000, interval_max.us, nullptr,
                "Minimum standard deviation assumed for the heartbeat interval."},
    SettingSpec{"acceptable_pause", SettingType::duration, "5s", 100'000, interval_max.us, nullptr,
                "Extra delay of a heartbeat that is tolerated before a suspect node is marked down."},
    SettingSpec{"down_at_most", SettingType::duration, "20s", 200'000, hour, nullptr,
                "Time without a heartbeat after which a node is marked down, however irregular its heartbeats have "
                "been. Must be longer than acceptable_pause."},
    SettingSpec{"first_interval", SettingType::duration, "1s", 10'000, interval_max.us, nullptr,
                "Heartbeat interval assumed for a new node."},
    SettingSpec{"window", SettingType::integer, "200", 10, window_max, nullptr,
                "Number of heartbeat intervals kept for each node. Each takes 4 bytes."},
    SettingSpec{"slow_factor", SettingType::integer, "10", 2, 1000, nullptr,
                "A node is marked slow if most of its responses take this many times longer than usual. Reads then "
                "prefer other replicas."},
    SettingSpec{"slow_floor", SettingType::duration, "200ms", 1000, hour, nullptr,
                "Responses faster than this never count as slow."},
    SettingSpec{"probe_every", SettingType::duration, "1s", 10'000, hour, nullptr,
                "Interval between probes of nodes that are suspect or down."},
};

ashlar::Result<std::unique_ptr<ashlar::FailureDetector>> make(ashlar::Host&, const ashlar::Settings& given) {
    ashlar::phi_accrual::Thresholds t;
    t.suspect_phi_milli = given.integer("suspect_milli_phi");
    t.down_phi_milli = given.integer("down_milli_phi");
    t.deviation_min = given.duration("deviation_min");
    t.acceptable_pause = given.duration("acceptable_pause");
    t.down_at_most = given.duration("down_at_most");
    t.first_interval = given.duration("first_interval");
    t.window = static_cast<std::size_t>(given.integer("window"));
    t.slow_factor = given.integer("slow_factor");
    t.slow_floor = given.duration("slow_floor");
    t.probe_every = given.duration("probe_every");
    if (t.down_phi_milli < t.suspect_phi_milli)
        return ashlar::fail(ashlar::Code::invalid_request, "down_milli_phi must not be below suspect_milli_phi");
    if (t.down_at_most <= t.acceptable_pause)
        return ashlar::fail(ashlar::Code::invalid_request, "down_at_most must be longer than acceptable_pause");
    return std::unique_ptr<ashlar::FailureDetector>(new ashlar::phi_accrual::PhiAccrual(t));
}

}  // namespace

ASHLAR_PLUGIN(failure_detector, ashlar::FailureDetector, "phi_accrual", "1.0.0",
              "The phi accrual failure detector, which compares the time since the last heartbeat with the usual "
              "heartbeat interval.",
              ashlar::deterministic, settings, make)
