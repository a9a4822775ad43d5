#include "bench/report.h"

#include <algorithm>
#include <cmath>
#include <cstdio>

#include <boost/json.hpp>

#include "output/byte_text.h"

namespace ashlar::cli::bench {
namespace {

namespace json = boost::json;

constexpr std::array<int, 5> shares_milli = {500, 950, 990, 999, 1000};
constexpr std::array<const char*, 5> share_names = {"p50", "p95", "p99", "p99_9", "slowest"};

std::string with_tenth(double number) {
    std::array<char, 32> text{};
    std::snprintf(text.data(), text.size(), number < 99.95 ? "%.1f" : "%.0f", number);
    return text.data();
}

std::int64_t at_most(const StepTally& step, int share_milli) {
    return share_milli == 1000 ? step.slowest_us : std::min(step.answered.at_most(share_milli), step.slowest_us);
}

std::vector<std::string> row_of(const char* name, const StepTally& step, double lasted_s) {
    std::vector<std::string> out{name, grouped(step.answered.count()),
                                 grouped(std::llround(static_cast<double>(step.answered.count()) / lasted_s))};
    for (const int share : shares_milli) out.push_back(duration_text(at_most(step, share)));
    out.push_back(grouped(step.failed));
    return out;
}

json::object json_of(const StepTally& step, double lasted_s) {
    json::object out = {{"answered", step.answered.count()},
                        {"failed", step.failed},
                        {"per_second", static_cast<double>(step.answered.count()) / lasted_s}};
    for (std::size_t i = 0; i < shares_milli.size(); ++i)
        out[std::string(share_names[i]) + "_us"] = at_most(step, shares_milli[i]);
    return out;
}

/// Merges several seconds into one, with the median of their p50 values and the maximum of their p99 values.
Second together(const Second* first, const Second* last) {
    Second out;
    std::vector<std::int64_t> middles;
    for (; first != last; ++first) {
        out.answered += first->answered;
        out.failed += first->failed;
        out.p99_us = std::max(out.p99_us, first->p99_us);
        out.slowest_us = std::max(out.slowest_us, first->slowest_us);
        if (first->answered != 0) middles.push_back(first->p50_us);
    }
    std::ranges::sort(middles);
    if (!middles.empty()) out.p50_us = middles[middles.size() / 2];
    return out;
}

/// Returns the index of the latency's bucket on the scale 1, 3, 10, 30, ... microseconds.
int step_of(std::int64_t us) {
    int out = 0;
    for (std::int64_t high = 3; us > high; ++out) high = high * (out % 2 == 0 ? 10 : 3) / (out % 2 == 0 ? 3 : 1);
    return out;
}

std::int64_t begin_of(int step) {
    std::int64_t out = 1;
    for (int i = 0; i < step; ++i) out = i % 2 == 0 ? out * 3 : out / 3 * 10;
    return out;
}

}  // namespace

std::string duration_text(std::int64_t us) {
    if (us < 1'000) return std::to_string(us) + " us";
    if (us < 1'000'000) return with_tenth(static_cast<double>(us) / 1e3) + " ms";
    return with_tenth(static_cast<double>(us) / 1e6) + " s";
}

std::string second_text(const Tally& tally) {
    const Second& last = tally.seconds().back();
    return std::to_string(tally.seconds().size()) + " s: " + grouped(last.answered) + " req/s, p50 " +
           duration_text(last.p50_us) + ", p99 " + duration_text(last.p99_us) +
           (last.failed == 0 ? "" : ", " + grouped(last.failed) + " failed");
}

std::vector<std::vector<std::string>> rows_of(const Tally& tally) {
    std::vector<std::vector<std::string>> out{{"", "REQUESTS", "REQ/S", "P50", "P95", "P99", "P99.9", "MAX", "FAILED"}};
    for (std::size_t i = 0; i < step_count; ++i) {
        const StepTally& step = tally.of(static_cast<Step>(i));
        if (step.answered.count() + step.failed != 0) out.push_back(row_of(step_names[i], step, tally.lasted_s));
    }
    if (out.size() != 2) out.push_back(row_of("all", tally.all(), tally.lasted_s));
    return out;
}

std::vector<std::string> picture(const std::vector<Second>& seconds, std::size_t width) {
    if (seconds.empty()) return {};
    const std::size_t each = (seconds.size() + width - 1) / width;
    std::vector<Second> columns;
    for (std::size_t i = 0; i < seconds.size(); i += each)
        columns.push_back(together(&seconds[i], seconds.data() + std::min(i + each, seconds.size())));
    int lowest = step_of(std::ranges::max(columns, {}, &Second::slowest_us).slowest_us), highest = 0;
    for (const Second& column : columns) {
        if (column.answered == 0) continue;
        lowest = std::min(lowest, step_of(column.p50_us));
        highest = std::max(highest, step_of(column.slowest_us));
    }
    std::vector<std::string> out;
    for (int row = highest; row >= lowest; --row) {
        std::array<char, 16> label{};
        std::snprintf(label.data(), label.size(), "%8s |", duration_text(begin_of(row)).c_str());
        std::string line = label.data();
        for (const Second& column : columns) {
            const bool is_there = column.answered != 0 && step_of(column.p50_us) <= row;
            line += is_there && row <= step_of(column.p99_us)       ? '#'
                    : is_there && row <= step_of(column.slowest_us) ? '.'
                                                                    : ' ';
        }
        out.push_back(line);
    }
    out.push_back("          latency over time: # is p50 to p99, . is p99 to max; each column is " +
                  std::to_string(each) + " s");
    return out;
}

std::vector<std::string> remarks(const Tally& tally, const std::vector<Server>& servers, double own_cpu_s) {
    std::vector<std::string> out;
    const Checks& checks = tally.checks;
    const std::int64_t all = checks.right + checks.wrong + checks.outdated + checks.missing;
    if (all != 0)
        out.push_back(grouped(all) + " values were checked: " + grouped(checks.wrong) + " wrong, " +
                      grouped(checks.missing) + " missing, " + grouped(checks.outdated) +
                      " stale (older than the last write acknowledged before the read).");
    if (checks.absent != 0)
        out.push_back(grouped(checks.absent) + " reads found no value for a key that this run had not written.");
    if (checks.siblings != 0)
        out.push_back(grouped(checks.siblings) + " reads returned siblings from concurrent writes.");
    for (const auto& [why, times] : tally.reasons()) out.push_back(grouped(times) + " failed: " + escape(why));
    if (tally.unsent != 0)
        out.push_back(grouped(tally.unsent) +
                      " scheduled requests were not sent before the run ended: this rate needs more servers or more "
                      "--connections.");
    double cpu_s = 0;
    std::string names;
    for (const Server& server : servers) {
        cpu_s += server.cpu_s;
        names += (names.empty() ? "" : ", ") + escape(server.name) + " " +
                 with_tenth(100 * server.cpu_s / tally.lasted_s) + " %";
    }
    const std::int64_t answered = tally.all().answered.count();
    if (!servers.empty() && answered != 0)
        out.push_back("The local servers used " + with_tenth(cpu_s * 1e6 / static_cast<double>(answered)) +
                      " us of CPU time per request (" + names + " of a core).");
    constexpr double nearly_all = 0.9;
    if (own_cpu_s > nearly_all * tally.lasted_s)
        out.emplace_back(
            "The benchmark itself saturated a CPU core. To generate more load, run several instances at once.");
    return out;
}

void add_figures(json::object& document, const Tally& tally, const std::vector<Server>& servers) {
    document["seconds"] = tally.lasted_s;
    document["all"] = json_of(tally.all(), tally.lasted_s);
    json::object steps;
    for (std::size_t i = 0; i < step_count; ++i) {
        const StepTally& step = tally.of(static_cast<Step>(i));
        if (step.answered.count() + step.failed != 0) steps[step_names[i]] = json_of(step, tally.lasted_s);
    }
    document["steps"] = std::move(steps);
    const Checks& checks = tally.checks;
    document["checks"] = {{"right", checks.right},       {"wrong", checks.wrong},   {"missing", checks.missing},
                          {"outdated", checks.outdated}, {"absent", checks.absent}, {"siblings", checks.siblings}};
    document["unsent"] = tally.unsent;
    json::object reasons;
    for (const auto& [why, times] : tally.reasons()) reasons[why] = times;
    document["failures"] = std::move(reasons);
    json::array used;
    for (const Server& server : servers) used.push_back({{"name", server.name}, {"cpu_seconds", server.cpu_s}});
    document["servers"] = std::move(used);
    json::array each;
    for (const Second& second : tally.seconds())
        each.push_back({{"answered", second.answered},
                        {"failed", second.failed},
                        {"p50_us", second.p50_us},
                        {"p99_us", second.p99_us},
                        {"slowest_us", second.slowest_us}});
    document["each_second"] = std::move(each);
}

}  // namespace ashlar::cli::bench
