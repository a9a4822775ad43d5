#include "playground/watch.h"

#include <chrono>
#include <cstdio>
#include <optional>

#include "common/signals.h"
#include "output/byte_text.h"
#include "output/columns.h"
#include "playground/console_controls.h"
#include "playground/load.h"
#include "playground/scaling.h"

namespace ashlar::cli::play {
namespace {

using Clock = std::chrono::steady_clock;

constexpr int look_ms = 1000, look_under_load_ms = 200;
constexpr double print_every_s = 5, count_every_s = 1;
/// The time allowed for reading all keys back at the end.
constexpr double check_patience_s = 10;
/// The load rises for this long per spare node, so that the cluster grows step by step.
constexpr double rise_each_s = 12;
/// If there are at most this many spare nodes, the playground announces that its run will end within three minutes
/// (docs/internals/decisions/040-autoscale-keeps-no-state.md).
constexpr int soon_shown_nodes = 3;

std::string text_of(const char* form, double number) {
    char out[32];
    std::snprintf(out, sizeof out, form, number);
    return out;
}

std::string milliseconds(std::int64_t microseconds) {
    const double ms = static_cast<double>(microseconds) / 1000;
    return text_of(ms < 10 ? "%.1f ms" : "%.0f ms", ms);
}

/// Returns the client request rate that keeps one node busy. Half of the requests are writes, which go to all replicas,
/// and half are reads, which go to a quorum.
double rate_each(const Layout& layout) {
    const auto replicas = std::min<std::size_t>(layout.founders() / static_cast<std::size_t>(layout.datacentres), 3);
    return 2.0 * requests_each / static_cast<double>(replicas + replicas / 2 + 1);
}

/// Returns the lowest load of the simulated applications, in units of one node's capacity. It must be well below the
/// capacity of the initial nodes, or the cluster would not shrink back to them. Nodes are removed only if the remaining
/// ones would be at most 90% loaded, and speculative reads can add a third to the load.
double least_needed(const Layout& layout) {
    return static_cast<double>(layout.founders()) * (layout.founders() == layout.nodes.size() ? 0.3 : 0.5);
}

class Watch {
public:
    Watch(const Playground& wanted, const Layout& layout, Daemons& daemons, std::unique_ptr<ConsoleControls> console,
          Session& session)
        : layout_(layout),
          daemons_(daemons),
          session_(session),
          out_(session.out),
          wave_(rate_each(layout) * least_needed(layout),
                rate_each(layout) * (static_cast<double>(layout.nodes.size()) - 0.4),
                rise_each_s * std::max(wanted.waiting, 2), wanted.scales, !wanted.scales || console),
          console_(std::move(console)) {
        if (wanted.scales || wanted.load) scaling_.emplace(layout, wanted.scales, session.out);
        if (!wanted.load) return;
        std::vector<Endpoint> nodes;
        for (const NodePlace& node : layout.nodes)
            if (!node.waits) nodes.push_back(node.clients);
        load_.emplace(std::move(nodes), operator_keys(layout));
        load_->set_rate(wave_.rate(now(), size_));
        load_->begin();
    }

    int pause_ms() const { return load_ || scaling_ ? look_under_load_ms : look_ms; }

    void look() {
        for (const auto& gone : daemons_.ended()) {
            const NodePlace& node = layout_.nodes[gone.node];
            out_.remark(node.name + " exited " + how_it_ended(gone.status) + "; to restart it: " + layout_.program +
                        " --config " + node.config + " &");
        }
        if (scaling_) look_at_scaling();
        if (load_ && !finishes_) {
            rate_ = wave_.rate(now(), size_);
            if (console_) rate_ = console_->look(rate_).value_or(rate_);
            load_->set_rate(rate_);
        }
        if (load_ && now() - counted_at_ >= count_every_s) count_load();
        if (load_ && now() - printed_at_ >= print_every_s) print_load();
        out_.flush();
    }

    bool is_over() const { return load_ && wave_.part() == Wave::Part::over; }

    /// Reads the outstanding writes back, and prints the result.
    Exit finish() {
        if (!load_) return Exit::ok;
        finishes_ = true;
        load_->finish();
        const int asked = interrupt_count();
        const double end = now() + check_patience_s;
        while (!load_->is_over() && now() < end && interrupt_count() == asked) {
            wait_for_interrupt(look_under_load_ms);
            look();
        }
        load_->stop();
        total_.add(load_->take());
        print_event("result", grouped(total_.requests.count()) + " requests in " + text_of("%.0f s, p99 ", now()) +
                                  milliseconds(total_.requests.at_most(990)) + ": " + grouped(total_.failed) +
                                  " failed, " + grouped(total_.lost) + " lost. " + grouped(total_.proven) + " of " +
                                  grouped(total_.written) + " writes were read back.");
        if (!total_.trouble.empty()) print_event("trouble", total_.trouble);
        const bool has_followed = !is_over() || (has_grown_ && size_.is_least);
        if (!has_followed)
            print_event("trouble", "the cluster did not scale with its load: it has " + std::to_string(nodes_) +
                                       " nodes and " + (has_grown_ ? "had used" : "never used") +
                                       " all of the spare nodes. The last advice above explains why");
        out_.flush();
        return total_.failed + total_.lost == 0 && has_followed ? Exit::ok : Exit::failed;
    }

private:
    double now() const { return std::chrono::duration<double>(Clock::now() - begun_).count(); }

    void look_at_scaling() {
        const Scaling::News news = scaling_->take();
        size_ = news.size;
        has_grown_ = has_grown_ || size_.is_most;
        nodes_ = news.nodes;
        for (const auto& [who, sentence] : news.said) print_event(who, sentence);
        for (const std::string& left : news.left) {
            for (std::size_t i = 0; i < layout_.nodes.size(); ++i)
                if (layout_.nodes[i].name == left || layout_.nodes[i].machine == left) daemons_.renew(i);
        }
    }

    void count_load() {
        const double passed = now() - std::exchange(counted_at_, now());
        const LoadCount count = load_->take();
        total_.add(count);
        since_printed_.add(count);
        if (console_)
            console_->publish(
                now(), {rate_, rate_each(layout_), static_cast<double>(count.requests.count()) / passed,
                        count.requests.at_most(990), total_.requests.count(), total_.failed, total_.lost, nodes_});
    }

    void print_load() {
        const double passed = now() - std::exchange(printed_at_, now());
        const LoadCount count = std::exchange(since_printed_, {});
        if (session_.json) return print_load_json(count, passed);
        std::string line = text_of("%4.0f s  ", now()) + std::to_string(nodes_) +
                           (nodes_ == 1 ? " node   " : " nodes  ") +
                           text_of("%5.0f requests/s  p99 ", static_cast<double>(count.requests.count()) / passed) +
                           milliseconds(count.requests.at_most(990));
        if (count.failed + count.lost != 0)
            line += "  " + std::to_string(count.failed) + " failed, " + std::to_string(count.lost) + " lost";
        out_.line(line);
    }

    void print_load_json(const LoadCount& count, double passed) {
        session_.document({{"seconds", now()},
                           {"nodes", nodes_},
                           {"requests_a_second", static_cast<double>(count.requests.count()) / passed},
                           {"p99_us", count.requests.at_most(990)},
                           {"failed", count.failed},
                           {"lost", count.lost}});
    }

    /// Prints a line such as "  autoscale  adding n4", wrapped to the width of the terminal.
    void print_event(const std::string& who, const std::string& sentence) {
        if (console_) console_->note(now(), sentence);
        if (session_.json) return session_.document({{"seconds", now()}, {who, sentence}});
        constexpr std::size_t margin = 13;
        std::string before = "  " + who;
        before.resize(margin, ' ');
        before = out_.paint(who == "advice" ? Colour::plain : Colour::bold, before);
        for (const std::string& line : wrapped(escape(sentence), text_width(out_) - margin)) {
            out_.line(before + line);
            before.assign(margin, ' ');
        }
    }

    const Layout& layout_;
    Daemons& daemons_;
    Session& session_;
    Output& out_;
    const Clock::time_point begun_ = Clock::now();
    Wave wave_;
    Wave::Size size_;
    std::size_t nodes_ = 0;
    double rate_ = 0;  ///< The load in requests per second.
    std::unique_ptr<ConsoleControls> console_;
    double printed_at_ = 0, counted_at_ = 0;
    bool finishes_ = false, has_grown_ = false;
    LoadCount total_, since_printed_;
    std::optional<Scaling> scaling_;
    std::optional<Load> load_;
};

}  // namespace

std::size_t text_width(const Output& out) {
    return std::clamp<std::size_t>(out.to_terminal() ? out.width() : 80, 40, 100) - 1;
}

std::string scene_of(const Playground& wanted) {
    const std::string all = std::to_string((wanted.nodes + wanted.waiting) * wanted.datacentres);
    const std::string rules = " Because the nodes share one machine, it scales by request rate (" +
                              std::to_string(requests_each) + " req/s per node), and it waits " +
                              std::to_string(short_for_s) +
                              " seconds rather than minutes before adding or removing nodes.";
    if (!wanted.load) return "`ashlar cluster autoscale` adds the spare nodes as your load grows." + rules;
    const std::string load = "Simulated clients write values and read them back. ";
    if (!wanted.scales) return load + "The load rises and falls until you press Ctrl-C.";
    const std::string follows = " `ashlar cluster autoscale` resizes the cluster to match." + rules;
    if (wanted.open) return load + "The load rises and falls until you press Ctrl-C." + follows;
    const bool is_soon_over = wanted.waiting * wanted.datacentres <= soon_shown_nodes;
    return load + "The load rises until all " + all + " nodes are needed, then falls." + follows +
           (is_soon_over ? " The demo ends within three minutes."
                         : " The demo ends once the cluster has shrunk again.");
}

Exit watch(const Playground& wanted, const Layout& layout, Daemons& daemons, Session& session) {
    std::unique_ptr<ConsoleControls> console;
    if (wanted.open) {
        auto opened = ConsoleControls::open(layout, daemons);
        if (!opened) return session.fail(opened.failure());
        console = std::move(*opened);
        if (session.json)
            session.document({{"console", console->link()}});
        else
            session.out.line("Console: " + console->link());
        session.out.flush();
        open_in_browser(console->link());
    }
    Watch at(wanted, layout, daemons, std::move(console), session);
    while (!at.is_over() && !wait_for_interrupt(at.pause_ms())) at.look();
    Exit out = at.finish();
    // The nodes are stopped before the load's threads are joined, because those may be waiting for a node that hangs.
    for (const auto& bad : daemons.stop()) {
        const NodePlace& node = layout.nodes[bad.node];
        session.out.complain(node.name + " exited " + how_it_ended(bad.status) + last_words(node, 5));
        out = Exit::failed;
    }
    return out;
}

}  // namespace ashlar::cli::play
