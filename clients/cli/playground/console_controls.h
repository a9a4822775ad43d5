// Somebody at the console of a playground: kills nodes, starts them again, sets the load, and is told what follows. One
// thread.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "playground/console_server.h"
#include "playground/daemons.h"
#include "playground/load.h"

namespace ashlar::cli::play {

class ConsoleControls {
public:
    /// What the page shows of the load.
    struct Figures {
        double rate = 0;  ///< that the applications shall make, a second
        double each = 0;  ///< of it: what one node is there for
        double answered_s = 0;
        std::int64_t p99_us = 0;
        std::int64_t answered = 0, failed = 0, lost = 0;  ///< since the beginning
        std::size_t nodes = 0;                            ///< members that are up
    };

    static Result<std::unique_ptr<ConsoleControls>> open(const Layout& layout, Daemons& daemons);

    std::string link() const { return server_->link(); }
    /// Does what was asked for. Gives the rate that somebody has set there; nothing: it rises and falls by itself.
    std::optional<double> look(double rate);
    void tell(double now, const Figures& figures);
    /// A sentence of the playground, which the page lists.
    void note(double now, const std::string& sentence);

private:
    ConsoleControls(std::unique_ptr<ConsoleServer> server, const Layout& layout, Daemons& daemons)
        : server_(std::move(server)), layout_(layout), daemons_(daemons) {}
    std::string scene(const std::vector<std::string>& dead) const;

    std::unique_ptr<ConsoleServer> server_;
    const Layout& layout_;
    Daemons& daemons_;
    std::optional<double> rate_;
    boost::json::array told_;          ///< the newest first
    boost::json::array have_, asked_;  ///< nodes, and the load in nodes, of each second
    double noted_at_ = -1;
};

/// With the desktop's program, if there is a desktop.
void open_in_browser(const std::string& link);

}  // namespace ashlar::cli::play
