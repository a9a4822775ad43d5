// Exports the counters of `ashlar status --counters` and the storage engine's statistics as Prometheus metrics. The
// code is pure.
#pragma once

#include <span>

#include "host/metrics/metrics.h"
#include "server/monitoring/metric_text.h"

namespace ashlar::server {

/// Writes the figures to `out`. A figure is exported as ashlar_plugin_value{name="..."} if it has no description, if
/// its metric is malformed, or if its metric duplicates another one. Prometheus would otherwise reject the whole page
/// for that one line.
void write_counters(std::span<const host::Figure> figures, MetricText& out);

}  // namespace ashlar::server
