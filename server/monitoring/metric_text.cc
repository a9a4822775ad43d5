#include "server/monitoring/metric_text.h"

#include "kit/text.h"

namespace ashlar::server {

std::string label_text(std::initializer_list<Label> labels) {
    std::string out;
    for (const auto& [name, value] : labels) {
        out += kit::text(out.empty() ? "" : ",", name, "=\"");
        for (const char c : value) {
            if (c == '\n') {
                out += "\\n";
                continue;
            }
            if (c == '"' || c == '\\') out.push_back('\\');
            out.push_back(c);
        }
        out.push_back('"');
    }
    return out;
}

std::string seconds_text(Duration time) {
    constexpr std::int64_t second = 1'000'000;
    const bool negative = time.us < 0;
    const std::uint64_t us = negative ? 0 - static_cast<std::uint64_t>(time.us) : static_cast<std::uint64_t>(time.us);
    std::string fraction = std::to_string(second + static_cast<std::int64_t>(us % second)).substr(1);
    fraction.erase(fraction.find_last_not_of('0') + 1);
    return kit::text(negative ? "-" : "", us / second, fraction.empty() ? "" : ".", fraction);
}

MetricText& MetricText::metric(View name, View help) {
    begin(name, name.ends_with("_total") ? "counter" : "gauge", help);
    return *this;
}

MetricText& MetricText::histogram(View name, View help) {
    begin(name, "histogram", help);
    return *this;
}

MetricText& MetricText::value(Duration time, View labels, View suffix) {
    return add(suffix, labels, seconds_text(time));
}

void MetricText::begin(View name, View type, View help) {
    name_ = name;
    names_.insert(name_);
    text_ += kit::text("# HELP ", name, " ", help, "\n# TYPE ", name, " ", type, "\n");
}

MetricText& MetricText::add(View suffix, View labels, const std::string& number) {
    text_ += kit::text(name_, suffix, labels.empty() ? "" : "{", labels, labels.empty() ? " " : "} ", number, "\n");
    return *this;
}

}  // namespace ashlar::server
