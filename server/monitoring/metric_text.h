// Writes metrics in Prometheus' text format. The code is pure.
//
//   text.metric("ashlar_hints_pending", "Writes stored for nodes that are down.").value(3);
//
// Following Prometheus' conventions, a metric whose name ends in _total is a counter, and any other is a gauge.
#pragma once

#include <concepts>
#include <cstdint>
#include <initializer_list>
#include <set>
#include <string>
#include <utility>

#include "ashlar/types.h"

namespace ashlar::server {

/// A label's name and value. The value may contain any characters.
using Label = std::pair<View, View>;

/// Formats labels as `name="value",...`, escaping the values.
std::string label_text(std::initializer_list<Label> labels);

class MetricText {
public:
    /// Begins a metric. All of its values must be written before the next metric begins.
    MetricText& metric(View name, View help);
    MetricText& histogram(View name, View help);

    /// Writes a value of the current metric. `labels` is formatted as by label_text().
    template <std::integral Number>
    MetricText& value(Number number, View labels = {}, View suffix = {}) {
        return add(suffix, labels, std::to_string(number));
    }
    /// Writes a duration in seconds.
    MetricText& value(Duration time, View labels = {}, View suffix = {});
    MetricText& infinity(View labels) { return add({}, labels, "+Inf"); }
    /// Writes a ratio that is given in thousandths.
    MetricText& ratio(std::uint32_t milli) { return value(Duration{std::int64_t{milli} * 1000}); }

    bool has(View metric) const { return names_.contains(metric); }
    const std::string& text() const { return text_; }

private:
    void begin(View name, View type, View help);
    MetricText& add(View suffix, View labels, const std::string& number);

    std::string text_;
    std::string name_;
    std::set<std::string, std::less<>> names_;
};

/// Formats a duration in seconds, such as "0.0025".
std::string seconds_text(Duration time);

}  // namespace ashlar::server
