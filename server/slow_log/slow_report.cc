#include "server/slow_log/slow_report.h"

#include <algorithm>
#include <map>
#include <tuple>

#include "kit/joined.h"
#include "kit/quantity.h"
#include "port/trace_context.h"

namespace ashlar::server {
namespace {

using Cause = wire::WaitCause;

std::string with_commas(std::uint64_t number) {
    std::string out = kit::text(number);
    for (std::size_t at = out.size(); at > 3; at -= 3) out.insert(at - 3, 1, ',');
    return out;
}

std::string wait_words(const wire::Wait& wait, const std::function<std::string(NodeId)>& name_of) {
    const std::string node = name_of(wait.node);
    switch (wait.cause) {
        case Cause::queue:
            return (wait.is_write_slowdown() ? "write slowdown on " : "queue on ") + node;
        case Cause::disk:
            return "disk of " + node;
        case Cause::stall:
            return "stalled node " + node;
        case Cause::network:
            return kit::text("network", wait.from.value == 0 ? "" : " from " + name_of(wait.from), " to ", node);
        case Cause::silent:
            return "unresponsive node " + node;
        case Cause::ring:
            return "ring or leader change on " + node;
        case Cause::none:
        case Cause::unknown:
            break;
    }
    return node + " (cause unknown)";
}

/// Converts slow log entries to report rows. Withheld keys are numbered, since a hash would let a reader test guesses.
class RowWriter {
public:
    explicit RowWriter(const Naming& naming) : naming_(naming) {}

    SlowRow row_of(const wire::SlowEntry& entry) {
        SlowRow row;
        row.call = entry.call < port::call_names.size() ? port::call_names[entry.call] : "unknown";
        row.client = entry.client;
        row.many_clients = entry.many_clients;
        row.cause = entry.wait.cause;
        row.node = naming_.node(entry.wait.node);
        if (entry.wait.from.value != 0 && !entry.wait.is_write_slowdown()) row.from = naming_.node(entry.wait.from);
        row.waited_for = wait_words(entry.wait, naming_.node);
        row.count = entry.count;
        row.failed = entry.failed;
        row.latest_ago = entry.latest_ago;
        row.took = entry.took;
        row.waited = entry.wait.time;
        row.ago = entry.ago;
        row.coordinator = naming_.node(entry.coordinator);
        row.trace = port::trace_id_text(entry.trace);
        const port::Table* table = naming_.table(entry.table);
        if (table == nullptr) return row;
        row.table = table->name;
        if (naming_.shows_keys(*table)) {
            row.key = entry.key;
            row.key_cut = entry.key_cut;
        } else if (!entry.key.empty()) {
            const auto next = static_cast<std::uint32_t>(hidden_.size() + 1);
            row.hidden_key = hidden_.try_emplace({entry.table, entry.key}, next).first->second;
        }
        return row;
    }

private:
    const Naming& naming_;
    std::map<std::pair<TableId, std::string>, std::uint32_t> hidden_;
};

std::vector<std::string> sorted_names(const std::vector<NodeId>& nodes, const Naming& naming) {
    std::vector<std::string> out;
    for (const NodeId node : nodes) out.push_back(naming.node(node));
    std::ranges::sort(out);
    return out;
}

void add_note(std::vector<std::string>& notes, std::vector<std::string> names, View of_one, View of_several) {
    constexpr std::size_t named_most = 8;
    const std::size_t count = names.size();
    if (count == 0) return;
    names.resize(std::min(count, named_most));
    notes.push_back(kit::text(kit::joined(names),
                              count > named_most ? kit::text(" and ", count - named_most, " more") : "",
                              count == 1 ? of_one : of_several));
}

}  // namespace

std::optional<MainCause> main_cause(const std::vector<wire::SlowEntry>& groups) {
    std::map<std::tuple<Cause, NodeId, bool>, MainCause> causes;
    for (const wire::SlowEntry& group : groups) {
        const std::tuple cause{group.wait.cause, group.wait.node, group.wait.is_write_slowdown()};
        MainCause& sum = causes.try_emplace(cause, MainCause{group.wait}).first->second;
        if (sum.wait.from != group.wait.from) sum.wait.from = {};
        sum.count += group.count;
    }
    std::optional<MainCause> most;
    for (const auto& [what, sum] : causes)
        if (!most || sum.count > most->count) most = sum;
    return most;
}

std::string wait_phrase(const wire::Wait& wait, const std::function<std::string(NodeId)>& name_of) {
    const View article = wait.cause == Cause::unknown || wait.cause == Cause::none ? ""
                         : wait.cause == Cause::queue || wait.cause == Cause::ring ? "a "
                                                                                   : "the ";
    return kit::text(article, wait_words(wait, name_of));
}

void ReportBuilder::add(NodeId from, const SlowLogResponse& response) {
    requests_ += response.requests;
    groups_.add_ungrouped(response.ungrouped);
    for (const wire::SlowEntry& group : response.groups) groups_.add(group);
    for (const wire::SlowEntry& entry : response.slowest) keep_if_slowest(slowest_, rows_shown, entry);
    if (response.uptime < asked_.since) restarted_.push_back(from);
}

std::string ReportBuilder::summary(const SlowReport& report, const Naming& naming) const {
    std::string out = kit::text("in the last ", kit::written_seconds(asked_.since.us / 1'000'000), ", ");
    const bool is_filtered = !asked_.table.empty() || asked_.trace.given();
    // The slow requests can outnumber the total, because one that began before the period may have ended within it.
    const std::uint64_t all = std::max(report.requests, report.slow);
    if (is_filtered || all == 0)
        out += report.slow == 0 ? "no request"
                                : kit::text(with_commas(report.slow), report.slow == 1 ? " request" : " requests");
    else
        out += kit::text(with_commas(report.slow), " of ", with_commas(all), all == 1 ? " request" : " requests");
    if (!asked_.table.empty()) out += " to table " + asked_.table;
    if (asked_.trace.given()) out += " of this trace";
    const bool is_singular = report.slow == 1 || (report.slow == 0 && (is_filtered || all <= 1));
    out += is_singular ? " was " : " were ";
    out += asked_.trace.given() ? "recorded as slow" : "slow";
    const std::optional<MainCause> most = main_cause(groups_.groups());
    if (!hung_.empty()) {
        out = kit::text(hung_.size() == 1 ? "the disk of " : "the disks of ", kit::joined(sorted_names(hung_, naming)),
                        hung_.size() == 1 ? " hangs; " : " hang; ", out);
        // A hung disk is the main finding. Mention the most common cause only if it concerns a node with a hung disk.
        if (most && std::ranges::count(hung_, most->wait.node) == 0) return out;
    }
    if (!most || report.slow == 0) return out;
    const std::string share = report.slow == 1             ? "it"
                              : most->count == report.slow ? "all of them"
                                                           : kit::text(most->count * 100 / report.slow, "% of them");
    return kit::text(out, "; ", share, " waited for ", wait_phrase(most->wait, naming.node));
}

SlowReport ReportBuilder::finish(const Naming& naming) const {
    SlowReport out;
    out.since = asked_.since;
    out.requests = requests_;
    out.slow = groups_.ungrouped();
    std::vector<wire::SlowEntry> groups = groups_.groups();
    sort_by_count(groups);
    RowWriter rows(naming);
    for (const wire::SlowEntry& group : groups) {
        out.slow += group.count;
        if (out.groups.size() < rows_shown) out.groups.push_back(rows.row_of(group));
    }
    for (const wire::SlowEntry& entry : slowest_) out.slowest.push_back(rows.row_of(entry));
    out.summary = summary(out, naming);
    out.silent = sorted_names(silent_, naming);
    out.restarted = sorted_names(restarted_, naming);
    add_note(out.notes, out.silent, " did not respond, so the requests that it coordinated are missing",
             " did not respond, so the requests that they coordinated are missing");
    add_note(out.notes, out.restarted, " started within this period, and has no record of earlier requests",
             " started within this period, and have no record of earlier requests");
    return out;
}

}  // namespace ashlar::server
