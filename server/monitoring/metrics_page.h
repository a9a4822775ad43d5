// Generates the /metrics page for Prometheus. The code is pure.
//
// The figures come from the same source as `ashlar status`, and from the request metrics. Label cardinality is kept
// low: only a limited number of tables is reported, and other nodes are only counted.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "host/api/request_metrics.h"
#include "server/mirrors/table_lag.h"
#include "server/monitoring/process_figures.h"
#include "server/status/admin_info.h"
#include "server/tokens/token_authenticator.h"

namespace ashlar::server {

/// Only this many tables, the first by name, have per-table metrics.
inline constexpr std::size_t reported_tables_max = 100;

struct MetricsFacts {
    const StatusFacts& status;
    const host::RequestMetrics& requests;
    const std::vector<port::Table>& tables;  ///< Sorted by name.
    const std::optional<TableSizes>& sizes;
    std::int64_t hint_bytes_max = 0;
    bool ready = false;
    WallTime started;
    ProcessFigures process;
    host::Latency syncs;  ///< The latency of commit log syncs.
    const tables::TableUsage* usage = nullptr;
    std::vector<TableLag> mirrors = {};
    std::vector<TokenUse> tokens = {};
    std::map<std::string, std::string> autoscaler_problems = {};  ///< See AutoscaleNote::sentences.
};

std::string metrics_page(const MetricsFacts& facts);

}  // namespace ashlar::server
