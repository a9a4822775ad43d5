#include "server/console/rights_json.h"

#include <boost/json.hpp>

#include "access/rights.h"
#include "kit/setting_text.h"

namespace ashlar::server {

boost::json::object rights_json(const ledger::Agreed& state, const port::User& you) {
    namespace json = boost::json;
    json::object cluster;
    for (const auto& row : kit::cluster_settings) {
        if (row.use == kit::Use::managed) continue;
        kit::json_of(row, state.settings,
                     [&](const std::string& name, const auto& value) { json::value_from(value).swap(cluster[name]); });
    }
    json::array tables, history;
    for (const port::Table& table : state.tables)
        tables.push_back({{"name", table.name},
                          {"readers", json::value_from(table.readers)},
                          {"writers", json::value_from(table.writers)},
                          {"closed", access::is_closed(state, &table)},
                          {"requests_a_second", table.requests_a_second}});
    for (const ledger::NotedChange& one : state.history)
        history.push_back({{"at_ms", one.at.us / 1000}, {"node", one.node}, {"who", one.who}, {"what", one.what}});
    return {{"you", you.name()},
            {"cluster", std::move(cluster)},
            {"tables", std::move(tables)},
            {"history", std::move(history)}};
}

boost::json::object unnamed_json(const port::UnnamedUses& found) {
    boost::json::array uses;
    for (const port::UnnamedUse& use : found.uses)
        uses.push_back({{"user", use.user},
                        {"table", use.table},
                        {"right", kit::rights_text(use.right)},
                        {"times", use.times},
                        {"ago_s", use.ago.us / 1'000'000},
                        {"address", use.address},
                        {"grant", use.user.empty() ? "" : kit::grant_command(use.user, use.right, use.table)}});
    return {
        {"uses", std::move(uses)}, {"silent", boost::json::value_from(found.silent)}, {"counted", found.are_counted}};
}

}  // namespace ashlar::server
