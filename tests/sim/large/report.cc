#include "large/report.h"

#include <sys/resource.h>

#include <cmath>
#include <cstdio>

#include "kit/text.h"

namespace ashlar::sim::large {
namespace {

std::string number_text(double value) {
    char text[32];
    std::snprintf(text, sizeof text,
                  value >= 100 || value == std::floor(value) ? "%.0f"
                  : value >= 1                               ? "%.1f"
                                                             : "%.2f",
                  value);
    return text;
}

double in_seconds(Duration duration) {
    return static_cast<double>(duration.us) / 1e6;
}

}  // namespace

void Report::begin_phase(View title) {
    phase_ = title;
    std::printf("%s\n", phase_.c_str());
    std::fflush(stdout);
}

void Report::figure(View name, double value, View unit, std::optional<double> limit) {
    const std::string amount = kit::text(number_text(value), unit.empty() ? "" : " ", unit);
    const std::string target = limit ? kit::text(" (limit ", number_text(*limit), ")") : "";
    std::printf("  %-44s %s%s\n", std::string(name).c_str(), amount.c_str(), target.c_str());
    if (limit && value > *limit) miss(kit::text(name, ": ", amount, target));
}

void Report::duration(View name, Duration value, std::optional<double> limit_s) {
    figure(name, in_seconds(value), "s", limit_s);
}

void Report::end_phase(const Tally& tally) {
    figure("running nodes that were suspected", static_cast<double>(tally.false_suspicions), "",
           tally.true_downs == 0 ? std::optional(0.0) : std::nullopt);
    figure("running nodes that were marked down", static_cast<double>(tally.false_downs), "", 0);
    figure("sent by all nodes", static_cast<double>(tally.sent.bytes) / 1e6, "MB");
    if (verbose_)
        for (const auto& [type, traffic] : tally.sent_by_type)
            figure(kit::text("  ", traffic.messages, " x ", type), static_cast<double>(traffic.bytes) / 1e6, "MB");
    figure("CPU time of all event loops", in_seconds(tally.loop_cpu), "s");
    figure("CPU time of all workers", in_seconds(tally.worker_cpu), "s");
    figure("CPU time of the longest turn", in_seconds(tally.longest_turn) * 1000,
           kit::text("ms (", tally.longest_turn_of, ")"));
    if (tally.long_turns != 0)
        figure(kit::text("turns above ", Tally::long_turn.us / 1000, " ms"), static_cast<double>(tally.long_turns), "");
    std::fflush(stdout);
}

void Report::miss(const std::string& what) {
    missed_.push_back(kit::text(phase_, ": ", what));
}

bool Report::finish() const {
    rusage usage{};
    ::getrusage(RUSAGE_SELF, &usage);
    for (const std::string& what : missed_) std::printf("missed: %s\n", what.c_str());
    std::printf("%s; the run took %.0f s of CPU time and %ld MiB of memory\n",
                missed_.empty() ? "All targets were met" : "Some targets were missed", in_seconds(cpu_time()),
                usage.ru_maxrss / 1024);
    return missed_.empty();
}

}  // namespace ashlar::sim::large
