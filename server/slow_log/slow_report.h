// Merges the slow requests of all nodes, and puts them into words. The command and the console show the same report.
#pragma once

#include <functional>
#include <optional>

#include "server/slow_log/calls.h"
#include "server/slow_log/messages.h"
#include "server/slow_log/slow_groups.h"

namespace ashlar::server {

/// Callbacks that look up names and permissions at the moment when the report is written.
struct Naming {
    std::function<std::string(NodeId)> node;
    /// Returns nullptr if the table has been dropped.
    std::function<const port::Table*(TableId)> table;
    std::function<bool(const port::Table&)> shows_keys;
};

/// The cause that delayed the most requests, whatever their table, call and client.
struct MainCause {
    wire::Wait wait;  ///< `wait.from` is set only if it is the same for all these requests.
    std::uint64_t count = 0;
};
std::optional<MainCause> main_cause(const std::vector<wire::SlowEntry>& groups);
/// Returns words that can follow "waited for", such as "the disk of n3".
std::string wait_phrase(const wire::Wait& wait, const std::function<std::string(NodeId)>& name_of);

class ReportBuilder {
public:
    explicit ReportBuilder(AskSlow asked) : asked_(std::move(asked)) {}

    void add(NodeId from, const SlowLogResponse& response);
    void add_silent(NodeId node) { silent_.push_back(node); }
    void add_hung_disk(NodeId node) { hung_.push_back(node); }
    SlowReport finish(const Naming& naming) const;

private:
    static constexpr std::size_t groups_merged = 1024, rows_shown = 100;

    std::string summary(const SlowReport& report, const Naming& naming) const;

    AskSlow asked_;
    Groups groups_{groups_merged};
    std::vector<wire::SlowEntry> slowest_;
    std::uint64_t requests_ = 0;
    std::vector<NodeId> silent_, restarted_, hung_;
};

}  // namespace ashlar::server
