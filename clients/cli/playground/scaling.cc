#include "playground/scaling.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace ashlar::cli::play {
namespace {

constexpr auto look_every = std::chrono::milliseconds(500);
constexpr std::int64_t answer_ms = 10'000;

/// Whether a state of the capacity advice is too short-lived to be worth printing.
bool is_brief(const std::string& state) {
    return state == "moving" || state == "rising" || state == "quiet";
}

autoscale::Wanted rules_of(const Layout& layout, bool acts) {
    autoscale::Wanted out;
    // The autoscaler's minimum and maximum are numbers of machines per data centre, so convert from total nodes.
    const std::size_t each = static_cast<std::size_t>(layout.datacentres) * layout.together();
    out.most = static_cast<int>(layout.nodes.size() / each);
    out.dry_run = !acts;
    out.rules.load_percent = out.rules.disk_percent = 100;
    out.rules.requests = requests_each;
    out.rules.least = static_cast<std::int32_t>(layout.founders() / each);
    out.rules.short_for_s = short_for_s;
    out.rules.ample_for_s = ample_for_s;
    out.rules.machine_time_s = 0;
    return out;
}

Common routes_to(const Layout& layout) {
    Common out;
    out.admin = {{}, "--admin", answer_ms, false, operator_keys(layout)};
    for (const NodePlace& node : layout.nodes)
        if (!node.waits) out.admin.endpoints.push_back(node.admin);
    out.clients = out.admin;
    return out;
}

}  // namespace

Scaling::Scaling(const Layout& layout, bool acts, Output& out)
    : layout_(layout),
      rules_(rules_of(layout, acts)),
      session_(routes_to(layout), out),
      operator_(
          rules_, session_, [this](const std::string& sentence) { steps_.push_back(sentence); },
          [this](const std::string& node) {
              const std::lock_guard guard(lock_);
              news_.left.push_back(node);
          }),
      thread_([this] { run(); }) {}

Scaling::~Scaling() {
    stop();
    thread_.join();
}

std::size_t Scaling::least() const {
    const auto datacentres = static_cast<std::size_t>(layout_.datacentres);
    return std::max(layout_.founders(), std::min(layout_.nodes.size(), 3 * datacentres * layout_.together()));
}

void Scaling::run() {
    for (; !stops_; std::this_thread::sleep_for(look_every)) {
        const auto seen = operator_.look();
        const std::lock_guard guard(lock_);
        if (seen) note(*seen);
        const auto is_told = [this](const std::string& step) {
            return std::ranges::any_of(news_.said, [&](const auto& one) { return one.second == step; });
        };
        for (std::string& step : steps_)
            if (!rules_.dry_run && !is_told(step)) news_.said.emplace_back("autoscale", std::move(step));
        steps_.clear();
    }
}

/// Records the cluster's size and any new capacity advice in news_. The caller must hold lock_.
void Scaling::note(const autoscale::Seen& seen) {
    std::size_t members = news_.nodes = 0;
    for (const thrift::NodeStanding& node : seen.nodes) {
        members += node.member ? 1 : 0;
        news_.nodes += node.member && node.state != "down" ? 1 : 0;
    }
    news_.size = {!seen.moves && members == least(), !seen.moves && members == layout_.nodes.size()};
    std::string advised;
    for (const thrift::CapacityAdvice& advice : seen.advice)
        advised += advice.datacentre + " " + advice.state + " " + std::to_string(advice.wanted) + "\n";
    if (std::exchange(advised_, advised) == advised) return;
    for (const thrift::CapacityAdvice& advice : seen.advice)
        if (layout_.founders() < layout_.nodes.size() && !is_brief(advice.state))
            news_.said.emplace_back("advice", advice.sentence);
}

Scaling::News Scaling::take() {
    const std::lock_guard guard(lock_);
    News out = news_;
    news_.said.clear();
    news_.left.clear();
    return out;
}

}  // namespace ashlar::cli::play
