// What `ashlar bench` tells of its figures. Pure.
#pragma once

#include <string>
#include <vector>

#include <boost/json/object.hpp>

#include "bench/servers.h"
#include "bench/tally.h"

namespace ashlar::cli::bench {

/// "480 us", "12.5 ms" or "3.2 s"
std::string duration_text(std::int64_t us);

/// The line while it runs.
std::string second_text(const Tally& tally);

/// A table of the steps: head and rows.
std::vector<std::vector<std::string>> rows_of(const Tally& tally);

/// How latency went: a column for one or more seconds, a row for each step of 1, 3, 10, 30 ..., the highest first.
std::vector<std::string> picture(const std::vector<Second>& seconds, std::size_t width);

/// What was read, what failed, and what the figures cost, in sentences.
std::vector<std::string> remarks(const Tally& tally, const std::vector<Server>& servers, double own_cpu_s);

void add_figures(boost::json::object& document, const Tally& tally, const std::vector<Server>& servers);

}  // namespace ashlar::cli::bench
