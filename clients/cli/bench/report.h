// Formats the results of `ashlar bench`.
#pragma once

#include <string>
#include <vector>

#include <boost/json/object.hpp>

#include "bench/servers.h"
#include "bench/tally.h"

namespace ashlar::cli::bench {

/// Returns a text such as "480 us", "12.5 ms" or "3.2 s".
std::string duration_text(std::int64_t us);

/// Returns the progress line for the last second.
std::string second_text(const Tally& tally);

/// Returns the table of results: a header, and a row for each kind of operation.
std::vector<std::vector<std::string>> rows_of(const Tally& tally);

/// Draws a chart of latency over time. Each column covers one or more seconds, and the rows are a logarithmic scale (1,
/// 3, 10, 30, ...) with the highest latency at the top.
std::vector<std::string> picture(const std::vector<Second>& seconds, std::size_t width);

/// Returns sentences about the value checks, the failures and the CPU time used.
std::vector<std::string> remarks(const Tally& tally, const std::vector<Server>& servers, double own_cpu_s);

void add_figures(boost::json::object& document, const Tally& tally, const std::vector<Server>& servers);

}  // namespace ashlar::cli::bench
