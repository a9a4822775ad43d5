#include "server/mirrors/table_lag.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <set>
#include <vector>

#include "kit/quantity.h"
#include "kit/text.h"

namespace ashlar::server {
namespace {

constexpr std::int64_t shares_most = 65'536, record_number_most = std::int64_t{1} << 52;
/// The same threshold as in the alert AshlarMirrorBehind.
constexpr Duration tolerable_mirror_lag = seconds(60);

/// Returns the text that follows the name of a JSON field. A record is a flat JSON object without spaces, and quotes
/// inside its strings are escaped, so the search cannot match inside a string.
View record_member(View record, View name) {
    const std::string start = kit::text("\"", name, "\":");
    const std::size_t at = record.find(start);
    return at == View::npos ? View() : record.substr(at + start.size());
}

View record_string(View record, View name) {
    const View rest = record_member(record, name);
    return rest.starts_with('"') ? rest.substr(1, rest.find('"', 1) - 1) : View();
}

std::int64_t record_number(View text) {
    std::int64_t out = 0;
    std::from_chars(text.data(), text.data() + text.size(), out);
    return std::clamp<std::int64_t>(out, 0, record_number_most);
}

}  // namespace

std::optional<ShareProgress> parse_progress(View record) {
    const View share = record_string(record, "share");
    const auto number = [record](View name) { return record_number(record_member(record, name)); };
    ShareProgress out;
    out.number = record_number(share);
    out.count = record_number(share.substr(share.find('/') + 1));
    if (out.number < 1 || out.number > out.count || out.count > shares_most) return std::nullopt;
    out.target = record_string(record, "target");
    out.term = number("term");
    out.generation = number("generation");
    out.lost_nodes = number("lost_nodes");
    const auto flag = [record](View name) { return record_member(record, name).starts_with("true"); };
    // If the source table is itself the target of another mirror, add that mirror's lag.
    const std::int64_t upstream_lag_us = number("upstream_lag_us");
    if (number("synced_us") != 0 && !flag("incomplete") && !flag("upstream_unknown"))
        out.synced = WallTime{number("synced_us") - upstream_lag_us};
    out.stored_lag = Duration{number("lag_us") + upstream_lag_us};
    out.is_stopped = !record_string(record, "stop").empty();
    out.other_settings = record_string(record, "other_settings");
    return out;
}

TableLag lag_of_shares(std::span<const ShareProgress> shares, WallTime wall, Instant steady) {
    // Positions in the key space run from 0 to `whole`. The scale is fine enough that the bounds of up to 2^16 shares
    // stay distinct.
    constexpr std::int64_t whole = std::int64_t{1} << 40;
    std::map<std::int64_t, std::vector<std::size_t>> borders{{0, {}}};
    for (std::size_t i = 0; i < shares.size(); ++i)
        for (const std::int64_t before : {shares[i].number - 1, shares[i].number})
            borders[before * whole / shares[i].count].push_back(i);
    borders.erase(whole);

    TableLag out{{}, Duration{0}, false};
    std::set<std::tuple<std::int64_t, std::int64_t, std::size_t>> open;
    for (const auto& [border, changing] : borders) {
        for (const std::size_t i : changing) {
            const auto [at, is_new] = open.emplace(shares[i].generation, shares[i].synced.value_or(WallTime{0}).us, i);
            if (!is_new) open.erase(at);
        }
        const ShareProgress* latest = open.empty() ? nullptr : &shares[std::get<2>(*open.rbegin())];
        out.is_stopped = out.is_stopped || (latest != nullptr && latest->is_stopped);
        if (latest != nullptr && out.other_settings.empty()) out.other_settings = latest->other_settings;
        if (latest == nullptr || !latest->synced) out.lag.reset();
        if (!out.lag) continue;
        out.lag = Duration{
            std::max({out.lag->us, wall.us - latest->synced->us, latest->stored_lag.us + (steady - latest->seen).us})};
    }
    return out;
}

std::string mirror_problem(const TableLag& table) {
    const std::string mirror = kit::text("the mirror into table '", table.table, "' ");
    if (table.is_stopped)
        return mirror +
               "has stopped, because this table may hold the last copy of some data: run the mirror's command to see "
               "why and how to go on";
    if (!table.lag) return mirror + "has not completed its copy, so keys of any age would be missing after a failover";
    if (*table.lag <= tolerable_mirror_lag) return "";
    return kit::text(mirror, "is ", kit::approximate_seconds(table.lag->us / 1'000'000),
                     " behind: check that it is running and can reach both clusters");
}

}  // namespace ashlar::server
