// Runs a large cluster without clients through several phases: it forms, idles, changes its tables and its ring, and
// loses nodes.
#pragma once

#include <array>
#include <functional>
#include <memory>
#include <vector>

#include "large/loop.h"
#include "large/report.h"

namespace ashlar::sim::large {

class Scenario {
public:
    struct Phase {
        View name;  ///< The argument of --without that omits the phase.
        View title;
        Result<void> (Scenario::*run)();
    };
    /// The phases in the order in which they run. Any phase except the first can be left out.
    static const std::array<Phase, 7> phases;

    explicit Scenario(const Options& options) : options_(options), report_(options.verbose), random_(options.seed) {}
    /// Returns whether all targets were met.
    bool run();

private:
    Result<void> form();
    Result<void> idle();
    Result<void> create_table();
    Result<void> join();
    Result<void> kill_one();
    Result<void> kill_proposer();
    Result<void> kill_third();

    Loop& operator_node() { return *nodes_.front(); }
    Loop& add_node();
    std::vector<Loop*> choose_victims(std::size_t count);
    /// Runs until every running node meets the condition, and returns how long that took. The condition must be one
    /// that stays true once a node has met it.
    Result<Duration> until_all(View what, const std::function<bool(Loop&)>& condition);
    Result<Duration> until_table_exists(const std::string& name);
    Result<Duration> until_marked_down(const std::vector<Loop*>& victims);
    Result<port::AdminAnswer> ask(port::AdminCall call);
    void measure_status();

    const Options options_;
    Report report_;
    SeededRandom random_;
    Agenda agenda_;
    Switch network_{agenda_};
    Observer observer_;
    std::vector<std::unique_ptr<Loop>> nodes_;
};

}  // namespace ashlar::sim::large
