// Writes metrics in Prometheus' text format. Pure.
//
//   text.metric("ashlar_hints_pending", "Writes stored for nodes that are down.").value(3);
//
// By Prometheus' conventions a name that ends in _total is a counter's, any other a gauge's.
#pragma once

#include <concepts>
#include <cstdint>
#include <initializer_list>
#include <set>
#include <string>
#include <utility>

#include "ashlar/types.h"

namespace ashlar::host {

/// A label's name and value. The value may have any characters.
using Label = std::pair<View, View>;

/// `name="value",...`, escaped.
std::string label_text(std::initializer_list<Label> labels);

class MetricText {
public:
    /// All values of a metric must follow at once.
    MetricText& metric(View name, View help);
    MetricText& histogram(View name, View help);

    /// `labels` as from label_text().
    template <std::integral Number>
    MetricText& value(Number number, View labels = {}, View suffix = {}) {
        return add(suffix, labels, std::to_string(number));
    }
    /// In seconds.
    MetricText& value(Duration time, View labels = {}, View suffix = {});
    MetricText& infinity(View labels) { return add({}, labels, "+Inf"); }
    /// A share: `milli` thousandths.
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

/// Such as "0.0025".
std::string seconds_text(Duration time);

}  // namespace ashlar::host
