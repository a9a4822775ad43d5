// The page /metrics: what a node reports to Prometheus. Pure.
//
// All figures come from where `ashlar status` has them, and from the counted requests. Labels have few values: tables
// are reported up to a number, and other nodes are only counted.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "host/api/request_metrics.h"
#include "server/mirrors/table_lag.h"
#include "server/monitoring/process_figures.h"
#include "server/status/admin_info.h"

namespace ashlar::host {

/// More tables have no metrics of their own: the first by name have.
inline constexpr std::size_t reported_tables_max = 100;

struct MetricsFacts {
    const StatusFacts& status;
    const RequestMetrics& requests;
    const std::vector<port::Table>& tables;  ///< sorted by name
    const std::optional<TableSizes>& sizes;
    std::int64_t hint_bytes_max = 0;
    bool ready = false;
    WallTime started;
    ProcessFigures process;
    Latency syncs;  ///< of the commit log
    const tables::TableUsage* usage = nullptr;
    std::vector<mirrors::TableLag> mirrors = {};
};

std::string metrics_page(const MetricsFacts& facts);

}  // namespace ashlar::host
