// The registry of a node's counters and their descriptions. Looking up a counter may lock and allocate, but
// incrementing it never does. The class may be used on any thread. Counters and descriptions live as long as the
// registry.
#pragma once

#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "ashlar/host.h"

namespace ashlar::host {

/// The metric name under which values without a description are exported.
inline constexpr View plugin_value = "ashlar_plugin_value";

/// A named value for the status and /metrics. See Meter::describe() for the meaning of the text members.
struct Figure {
    std::string name;
    std::int64_t value = 0;
    View metric = plugin_value;
    View help = {};
    View formerly = {};

    auto operator<=>(const Figure&) const = default;
};

class Metrics final : public Meter {
public:
    Counter& counter(View name) noexcept override {
        std::lock_guard lock(mutex_);
        auto found = counters_.find(name);
        return found != counters_.end() ? found->second : counters_[std::string(name)];
    }
    void describe(View name, View metric, View help, View formerly) noexcept override {
        std::lock_guard lock(mutex_);
        descriptions_.emplace(name, Description{std::string(metric), std::string(help), std::string(formerly)});
    }
    /// All counters, sorted by name.
    std::vector<Figure> figures() const {
        std::lock_guard lock(mutex_);
        std::vector<Figure> out;
        out.reserve(counters_.size());
        for (const auto& [name, counter] : counters_)
            out.push_back(described(name, counter.value.load(std::memory_order_relaxed)));
        return out;
    }
    /// Attaches the registered description to a value that is kept elsewhere, such as a statistic of the storage
    /// engine.
    Figure figure(const std::string& name, std::int64_t value) const {
        std::lock_guard lock(mutex_);
        return described(name, value);
    }

private:
    struct Description {
        std::string metric, help, formerly;
    };
    Figure described(const std::string& name, std::int64_t value) const {
        const auto found = descriptions_.find(name);
        if (found == descriptions_.end()) return {name, value};
        return {name, value, found->second.metric, found->second.help, found->second.formerly};
    }

    mutable std::mutex mutex_;
    std::map<std::string, Counter, std::less<>> counters_;
    std::map<std::string, Description, std::less<>> descriptions_;
};

}  // namespace ashlar::host
