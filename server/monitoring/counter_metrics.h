// The counters of `ashlar status --counters` and the figures of the storage engine as Prometheus metrics. Pure.
#pragma once

#include <span>

#include "host/metrics/metrics.h"
#include "server/monitoring/metric_text.h"

namespace ashlar::host {

/// Prometheus refuses a whole page for one bad line. So a figure becomes ashlar_plugin_value{name="..."} not only
/// without a description, but also if its metric is malformed, or is that of another figure or of what `out` has.
void write_counters(std::span<const Figure> figures, MetricText& out);

}  // namespace ashlar::host
