// Prints the figures of a run as they are measured, and compares them with their targets.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "large/tally.h"

namespace ashlar::sim::large {

class Report {
public:
    explicit Report(bool verbose) : verbose_(verbose) {}

    void begin_phase(View title);
    /// Prints a figure and checks it against `limit`. Give CPU times no limit, because they depend on the machine.
    void figure(View name, double value, View unit, std::optional<double> limit = std::nullopt);
    void duration(View name, Duration value, std::optional<double> limit_s = std::nullopt);
    /// Prints what every phase reports: false alarms, traffic and CPU time.
    void end_phase(const Tally& tally);
    void miss(const std::string& what);
    /// Prints the summary and returns whether all targets were met.
    bool finish() const;

private:
    bool verbose_;
    std::string phase_;
    std::vector<std::string> missed_;
};

}  // namespace ashlar::sim::large
