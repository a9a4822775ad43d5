#include "server/monitoring/counter_metrics.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace ashlar::server {
namespace {

/// A time series: the metric's name, and its labels without the braces.
using Series = std::pair<View, View>;

bool is_metric_word(View text) {
    const auto is_letter = [](char c) { return (c >= 'a' && c <= 'z') || c == '_'; };
    return !text.empty() && is_letter(text.front()) &&
           std::ranges::all_of(text, [&](char c) { return is_letter(c) || (c >= '0' && c <= '9'); });
}

/// Whether the text is printable ASCII that needs no escaping.
bool is_plain_ascii(View text) {
    return std::ranges::all_of(text, [](char c) { return c >= ' ' && c <= '~' && c != '\\'; });
}

/// Whether the text has the form name="value",name="value".
bool are_labels(View text) {
    for (;;) {
        const std::size_t equals = text.find("=\"");
        if (equals == View::npos || !is_metric_word(text.substr(0, equals))) return false;
        const std::size_t quote = text.find('"', equals + 2);
        if (quote == View::npos) return false;
        if (quote + 1 == text.size()) return true;
        if (text[quote + 1] != ',') return false;
        text.remove_prefix(quote + 2);
    }
}

std::optional<Series> series_of(const host::Figure& figure) {
    const View metric = figure.metric;
    const View name = metric.substr(0, metric.find('{'));
    if (!name.starts_with("ashlar_") || name == host::plugin_value || !is_metric_word(name) ||
        !is_plain_ascii(metric) || !is_plain_ascii(figure.help))
        return std::nullopt;
    if (name == metric) return Series{name, {}};
    const View labels = metric.substr(name.size() + 1, metric.size() - name.size() - 2);
    return metric.ends_with('}') && are_labels(labels) ? std::optional(Series{name, labels}) : std::nullopt;
}

}  // namespace

void write_counters(std::span<const host::Figure> figures, MetricText& out) {
    std::map<Series, const host::Figure*> described;  // Sorted, because all values of a metric must be adjacent.
    std::vector<const host::Figure*> others;
    for (const host::Figure& figure : figures) {
        if (figure.metric.empty()) continue;
        const auto series = series_of(figure);
        if (!series || out.has(series->first) || !described.emplace(*series, &figure).second) others.push_back(&figure);
    }
    for (const auto& [series, figure] : described) {
        if (!out.has(series.first)) out.metric(series.first, figure->help);
        out.value(figure->value, series.second);
    }
    if (!others.empty())
        out.metric(host::plugin_value, "Plugin counters, under the names that `ashlar status --counters` shows.");
    for (const host::Figure* figure : others) out.value(figure->value, label_text({{"name", figure->name}}));
}

}  // namespace ashlar::server
