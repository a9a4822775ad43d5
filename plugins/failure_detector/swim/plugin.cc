// The descriptor of failure_detector/swim.
#include "ashlar/plugin.h"

#include <array>
#include <memory>

#include "swim.h"

namespace {

using ashlar::SettingSpec;
using ashlar::SettingType;

constexpr std::int64_t hour = ashlar::seconds(3600).us;

constexpr std::array settings{
    SettingSpec{
        "period", SettingType::duration, "1s", 10'000, 600'000'000, nullptr,
        "Protocol period. In each period, the node probes one other node in turn, and also probes the suspect nodes."},
    SettingSpec{"probe_timeout", SettingType::duration, "500ms", 1000, 600'000'000, nullptr,
                "Time to wait for the response to a probe. If none arrives, other nodes probe the target indirectly "
                "before it becomes suspect. Must not exceed period."},
    SettingSpec{"indirect_probes", SettingType::integer, "3", 0, 16, nullptr,
                "Number of other nodes that are asked to probe a node that did not respond.", "helpers"},
    SettingSpec{"suspicion_periods", SettingType::integer, "3", 1, 100, nullptr,
                "A suspect node is marked down after this many periods multiplied by log2 of the cluster size, if a "
                "second source confirms it. The wait is up to three times longer while no other node suspects it."},
    SettingSpec{"health_multiplier_max", SettingType::integer, "4", 0, 8, nullptr,
                "Upper bound of Lifeguard's local health multiplier. A node whose own probes fail, or that was paused, "
                "extends its timeouts by up to this many times.",
                "doubt_max"},
    SettingSpec{"slow_factor", SettingType::integer, "10", 2, 1000, nullptr,
                "A node is marked slow if most of its responses take this many times longer than usual. Reads then "
                "prefer other replicas."},
    SettingSpec{"slow_floor", SettingType::duration, "200ms", 1000, hour, nullptr,
                "Responses faster than this never count as slow."},
};

ashlar::Result<std::unique_ptr<ashlar::FailureDetector>> make(ashlar::Host& host, const ashlar::Settings& given) {
    ashlar::swim::Rules rules;
    rules.period = given.duration("period");
    rules.probe_timeout = given.duration("probe_timeout");
    rules.helpers = static_cast<std::size_t>(given.integer("indirect_probes"));
    rules.suspicion_periods = given.integer("suspicion_periods");
    rules.doubt_max = given.integer("health_multiplier_max");
    rules.slow_factor = given.integer("slow_factor");
    rules.slow_floor = given.duration("slow_floor");
    if (rules.probe_timeout > rules.period)
        return ashlar::fail(ashlar::Code::invalid_request, "probe_timeout must not exceed period");
    return std::unique_ptr<ashlar::FailureDetector>(new ashlar::swim::Swim(rules, host.random()));
}

}  // namespace

ASHLAR_PLUGIN(failure_detector, ashlar::FailureDetector, "swim", "1.0.0",
              "SWIM with Lifeguard: direct and indirect probes, and a local health multiplier.", ashlar::deterministic,
              settings, make)
