#include "playground/forming.h"

#include <algorithm>
#include <chrono>

#include "AshlarAdmin.h"
#include "ashlar_constants.h"
#include "common/signals.h"

namespace ashlar::cli::play {
namespace {

using Client = thrift::AshlarAdminClient;

constexpr auto form_patience = std::chrono::seconds(60);
constexpr std::int64_t call_ms = 5000;
constexpr int pause_ms = 20;

template <class Answer, class Request>
Result<Answer> ask(const std::shared_ptr<const TlsKeys>& keys, const NodePlace& node,
                   void (Client::*call)(Answer&, const Request&), const Request& request) {
    return Connection<Client>({{node.admin}, "--admin", call_ms, false, keys}).ask(Repeat::never, call, request);
}

using Clock = std::chrono::steady_clock;

/// A short pause; a failure when waiting on is in vain. `why` says what fails so far.
std::optional<Failure> pause(const Layout& layout, Daemons& daemons, const std::string& what, const std::string& why,
                             Clock::time_point end) {
    for (const auto& gone : daemons.ended()) {
        const NodePlace& node = layout.nodes[gone.node];
        return failed(node.name + " exited " + how_it_ended(gone.status) + " while waiting for " + what +
                      last_words(node, 5));
    }
    if (wait_for_interrupt(pause_ms)) {
        Failure stopped = failed("interrupted while waiting for " + what);
        stopped.exit = interrupted_exit();
        return stopped;
    }
    if (Clock::now() > end) return failed("timed out waiting for " + what + ": " + why);
    return std::nullopt;
}

/// Whether a node hears of this one, as a member unless it waits.
bool lives(const NodePlace& place, const std::vector<thrift::NodeStanding>& heard) {
    return std::ranges::any_of(heard, [&place](const thrift::NodeStanding& node) {
        return node.name == place.name && (node.member || place.waits) &&
               (node.state == "alive" || node.state == "slow");
    });
}

}  // namespace

Result<std::int64_t> wait_for_ring(const Layout& layout, Daemons& daemons) {
    const auto keys = operator_keys(layout);
    auto ready = [&](std::string& why) -> std::optional<std::int64_t> {
        std::int64_t epoch = 0;
        for (const NodePlace& node : layout.nodes) {
            auto status = ask(keys, node, &Client::status, thrift::StatusRequest());
            why = node.name + ": " + (status ? status->problem : status.failure().sentence);
            if (!status) return std::nullopt;
            if (node.waits && status->epoch == 0) continue;
            if (status->epoch == 0 || (epoch != 0 && status->epoch != epoch)) return std::nullopt;
            epoch = status->epoch;
            if (!std::ranges::all_of(layout.nodes, [&](const NodePlace& one) { return lives(one, status->nodes); }))
                return std::nullopt;
        }
        return epoch;
    };
    const auto end = Clock::now() + form_patience;
    for (std::string why;;) {
        if (auto epoch = ready(why)) return *epoch;
        if (auto vain = pause(layout, daemons, "the cluster to form", why, end)) return *vain;
    }
}

Result<thrift::TableDescription> wait_for_table(const Layout& layout, Daemons& daemons) {
    const auto& is = thrift::g_ashlar_constants;
    thrift::CreateTableRequest request;
    request.name = table_name;
    request.__set_timeout_ms(static_cast<std::int32_t>(call_ms));
    auto each = static_cast<std::int32_t>(layout.founders()) / layout.datacentres;
    request.replicas = std::min(each, 3);
    thrift::Consistency quorum;
    quorum.level = layout.datacentres > 1 ? is.LEVEL_LOCAL_QUORUM : is.LEVEL_QUORUM;
    request.__set_read_consistency(quorum);
    request.__set_write_consistency(quorum);
    const auto keys = operator_keys(layout);
    bool asked = false;
    using Table = thrift::TableDescription;
    auto ready = [&](std::string& why) -> std::optional<Table> {
        std::optional<Table> found;
        for (const NodePlace& node : layout.nodes) {
            if (node.waits) continue;
            auto tables = ask(keys, node, &Client::describe_tables, thrift::DescribeTablesRequest());
            why = node.name + ": " + (tables ? "has not seen the table yet" : tables.failure().sentence);
            if (!tables) return std::nullopt;
            auto at = std::find_if(tables->tables.begin(), tables->tables.end(),
                                   [](const Table& table) { return table.name == table_name; });
            found = at == tables->tables.end() ? std::nullopt : std::optional<Table>(*at);
            if (found) continue;
            if (asked) return std::nullopt;
            auto made = ask(keys, node, &Client::create_table, request);
            // A change that another one got in the way of is asked for again.
            if (made)
                asked = true;
            else
                why = node.name + ": " + made.failure().sentence;
            return std::nullopt;
        }
        return found;
    };
    const auto end = Clock::now() + form_patience;
    for (std::string why;;) {
        if (auto table = ready(why)) return *table;
        if (auto vain = pause(layout, daemons, "the table", why, end)) return *vain;
    }
}

}  // namespace ashlar::cli::play
