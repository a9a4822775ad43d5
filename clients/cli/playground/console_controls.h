// Carries out the requests from a playground's web console, such as killing nodes and setting the load, and supplies
// the page with metrics and events. Not thread-safe.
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
    /// The load metrics that the page shows.
    struct Figures {
        double rate = 0;  ///< The target rate in requests per second.
        double each = 0;  ///< The rate that one node is meant to serve.
        double answered_s = 0;
        std::int64_t p99_us = 0;
        std::int64_t answered = 0, failed = 0, lost = 0;  ///< Totals since the start.
        std::size_t nodes = 0;                            ///< The number of members that are up.
    };

    static Result<std::unique_ptr<ConsoleControls>> open(const Layout& layout, Daemons& daemons);

    std::string link() const { return server_->link(); }
    /// Carries out the console's pending requests. Returns the request rate that the user has set, or nothing if the
    /// load rises and falls automatically.
    std::optional<double> look(double rate);
    void publish(double now, const Figures& figures);
    /// Adds a message to the page's event list.
    void note(double now, const std::string& sentence);

private:
    ConsoleControls(std::unique_ptr<ConsoleServer> server, const Layout& layout, Daemons& daemons)
        : server_(std::move(server)), layout_(layout), daemons_(daemons) {}
    std::string scene(const std::vector<std::string>& dead) const;

    std::unique_ptr<ConsoleServer> server_;
    const Layout& layout_;
    Daemons& daemons_;
    std::optional<double> rate_;
    boost::json::array events_;        ///< Newest first.
    boost::json::array have_, asked_;  ///< For each second, the number of nodes and the number that the load needs.
    double noted_at_ = -1;
};

/// Opens the link with xdg-open if there is a graphical desktop.
void open_in_browser(const std::string& link);

}  // namespace ashlar::cli::play
