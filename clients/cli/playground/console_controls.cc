#include "playground/console_controls.h"

#include <algorithm>
#include <cstdlib>

#include "common/process.h"
#include "kit/machine_word.h"
#include "output/byte_text.h"

namespace ashlar::cli::play {
namespace {

namespace json = boost::json;

constexpr std::size_t events_max = 12;
constexpr std::size_t history_s = 120;
constexpr double load_of_nodes_max = 1.5;  ///< The highest load, as a multiple of all nodes' capacity.

std::string clock_text(double seconds) {
    const auto all = static_cast<int>(seconds);
    const std::string rest = std::to_string(100 + all % 60).substr(1);
    return std::to_string(all / 60) + ":" + rest;
}

void add(json::array& history, double value) {
    history.emplace_back(value);
    if (history.size() > history_s) history.erase(history.begin());
}

}  // namespace

Result<std::unique_ptr<ConsoleControls>> ConsoleControls::open(const Layout& layout, Daemons& daemons) {
    auto server = ConsoleServer::open(layout);
    if (!server) return server.failure();
    return std::unique_ptr<ConsoleControls>(new ConsoleControls(std::move(*server), layout, daemons));
}

std::optional<double> ConsoleControls::look(double rate) {
    for (const ConsoleOrder& order : server_->take_orders()) {
        if (order.wave) rate_ = *order.wave ? std::nullopt : std::optional(rate);
        if (order.load) rate_ = std::max(*order.load, 1.0);
        for (std::size_t i = 0; i < layout_.nodes.size(); ++i) {
            const std::string& name = layout_.nodes[i].name;
            const std::string& machine = layout_.nodes[i].machine;
            const auto is_meant = [&](const std::string& word) {
                return word == name || (!machine.empty() && kit::machine_in(word) == machine);
            };
            if (is_meant(order.kill) && daemons_.kill(i)) note(noted_at_, name + " was killed");
            if (is_meant(order.start) && daemons_.launch_again(i))
                note(noted_at_, name + " was restarted and is catching up on missed writes");
        }
    }
    return rate_;
}

void ConsoleControls::note(double now, const std::string& sentence) {
    events_.insert(events_.begin(), json::object{{"at", clock_text(std::max(now, 0.0))}, {"text", sentence}});
    if (events_.size() > events_max) events_.pop_back();
}

std::string ConsoleControls::scene(const std::vector<std::string>& dead) const {
    if (dead.empty()) return "All nodes are up.";
    return in_sentence(dead, " and ") +
           (dead.size() == 1
                ? " is down. The other nodes keep serving requests and store hints for the writes that it misses."
                : " are down. The other nodes serve the requests that they can and store hints for the missed writes.");
}

void ConsoleControls::publish(double now, const Figures& figures) {
    if (now - noted_at_ >= 1) {
        noted_at_ = now;
        add(have_, static_cast<double>(figures.nodes));
        add(asked_, figures.rate / std::max(figures.each, 1.0));
    }
    const double most = figures.each * static_cast<double>(layout_.nodes.size()) * load_of_nodes_max;
    std::vector<std::string> dead;
    for (std::size_t i = 0; i < layout_.nodes.size(); ++i)
        if (daemons_.is_dead(i)) dead.push_back(layout_.nodes[i].name);
    server_->publish({{"load", figures.rate},
                      {"load_max", most},
                      {"wave", !rate_.has_value()},
                      {"requests_s", figures.answered_s},
                      {"answered", figures.answered},
                      {"missing", figures.lost},
                      {"failed", figures.failed},
                      {"p99_us", figures.p99_us},
                      {"dead", json::array(dead.begin(), dead.end())},
                      {"text", scene(dead)},
                      {"told", events_},
                      {"history", {{"step_s", 1}, {"have", have_}, {"load", asked_}}}});
}

void open_in_browser(const std::string& link) {
    if (std::getenv("DISPLAY") == nullptr && std::getenv("WAYLAND_DISPLAY") == nullptr) return;
    // The browser outlives the playground, and its output must not mix with the playground's.
    constexpr int none = SpawnOptions::null_device;
    spawn({"xdg-open", link},
          {.in = none, .out = none, .error = none, .closes_others = true, .leads = SpawnOptions::Leads::session});
}

}  // namespace ashlar::cli::play
