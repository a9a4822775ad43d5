#include "mirror/record.h"

#include "kit/table_settings.h"
#include "output/byte_text.h"
#include "output/json_output.h"
#include "server/mirrors/table_lag.h"

namespace ashlar::cli::mirror {
namespace {

constexpr std::int64_t lease_ms_max = 3'600'000;
/// A write gets its timestamp shortly before it is stored. A write whose timestamp is up to this long before the
/// recovery point may therefore not have been mirrored yet.
constexpr std::int64_t write_in_flight_us = 250'000;

/// Calls `visit` with the stored name of each member that is stored as it is. Version 0.11.0 wrote no members after
/// "synced_us".
void each_member(auto& record, const auto& visit) {
    visit("table", record.table);
    visit("source", record.source);
    visit("target", record.target);
    visit("upstream", record.upstream);
    visit("holder", record.holder);
    visit("lease_ms", record.lease_ms);
    visit("synced_us", record.progress.synced_us);
    visit("term", record.term);
    visit("forced", record.is_forced);
    visit("generation", record.generation);
    visit("sequence", record.sequence);
    visit("stop", record.stop.reason);
    visit("stop_id", record.stop.id);
    visit("stop_lost_data", record.stop.has_lost_data);
    visit("stop_lost_keys", record.stop.lost_keys);
    visit("stop_offers_merge", record.stop.offers_merge);
    visit("stop_kinds", record.stop.counts);
    visit("stop_recoveries", record.stop.recoveries);
    visit("started_us", record.progress.started_us);
    visit("lag_us", record.progress.lag_us);
    visit("incomplete", record.progress.is_incomplete);
    visit("needs_copy", record.progress.needs_copy);
    visit("has_expiries", record.progress.has_expiries);
    visit("may_replace", record.progress.may_replace);
    visit("lost_nodes", record.progress.lost_nodes);
    visit("recoveries", record.progress.recoveries);
    visit("source_synced_us", record.progress.source_synced_us);
    visit("forked", record.progress.is_forked);
    visit("settling", record.progress.awaits_recovery_point);
    visit("repairing", record.progress.is_repairing);
    visit("upstream_term", record.progress.upstream_term);
    visit("upstream_lag_us", record.progress.upstream_lag_us);
    visit("upstream_unknown", record.progress.is_upstream_unknown);
    visit("closed_term", record.progress.closed_term);
    visit("other_settings", record.progress.other_settings);
    if (!record.fork) return;
    visit("fork_lossless", record.fork->is_lossless);
    visit("fork_failback", record.fork->is_failback);
    visit("fork_replaced", record.fork->is_replaced);
}

/// Numbers are limited to a range in which no calculation with them can overflow.
template <class T>
void parse_member(const boost::json::value& from, T& into) {
    if constexpr (std::is_signed_v<T>)
        into = static_cast<T>(std::clamp<std::int64_t>(from.as_int64(), 0, sizeof(T) < 8 ? INT32_MAX : end_of_time_us));
    else if constexpr (std::is_same_v<T, std::optional<std::int32_t>>)
        parse_member(from, into.emplace());
    else if constexpr (std::is_same_v<T, std::vector<std::int64_t>>)
        for (const auto& element : from.as_array()) parse_member(element, into.emplace_back());
    else
        into = boost::json::value_to<T>(from);
}

/// Parses a stored record, or returns nothing if it is damaged.
std::optional<Record> parse_record(const Entry& entry) try {
    const boost::json::object object = boost::json::parse(entry.values.front().value).as_object();
    const auto share = Share::parse(text_in(object, "share"));
    if (!share || object.at("schema") != json_schema || !object.contains("upstream")) return std::nullopt;
    Record out;
    if (const auto* fork = object.if_contains("fork")) {
        std::vector<std::int64_t> times;
        parse_member(*fork, times);
        out.fork = Fork{times.at(0), times.at(1), times.at(2)};
    }
    each_member(out, [&object](const char* name, auto& member) {
        if (object.contains(name)) parse_member(object.at(name), member);
    });
    out.share = *share;
    out.lease_ms = std::min(out.lease_ms, lease_ms_max);
    if (out.generation == 0) out.progress.has_expiries = true;
    out.context = entry.context;
    if (object.contains("position")) {
        out.progress.position = from_base64(text_in(object, "position"));
        if (out.progress.position.value_or("").empty()) return std::nullopt;
    }
    return out.key() == entry.key ? std::optional(out) : std::nullopt;
} catch (const std::exception&) {
    return std::nullopt;  // Boost.JSON throws for a member that is missing or has another type
}

}  // namespace

std::string Record::text() const {
    auto out = json_document();
    out["share"] = share.text();
    each_member(*this, [&out](const char* name, const auto& member) {
        if (auto value = boost::json::value_from(member); !value.is_null()) out[name] = std::move(value);
    });
    if (fork) out["fork"] = boost::json::array{fork->source_us, fork->target_us, fork->ended_us};
    if (progress.position) out["position"] = to_base64(*progress.position);
    return boost::json::serialize(out);
}

bool is_superseded(const Record& record, const std::vector<Record>& records) {
    return std::ranges::any_of(records, [&record](const Record& other) {
        return other.generation > record.generation && other.share.contains(record.share);
    });
}

bool has_lost_data(const Record& record, const TableState& source) {
    return record.stop.has_lost_data || source.recoveries > record.progress.recoveries.value_or(source.recoveries) ||
           (record.progress.is_forked && record.fork && record.fork->is_replaced);
}

Baseline baseline_of(const Record& record, const Link& link) {
    const Progress& progress = record.progress;
    const bool is_intact = !progress.is_incomplete && !progress.is_repairing;
    const TableState& source = link.state(Side::source);
    if (const auto& fork = record.fork; fork && progress.is_forked)
        return {fork->source_us, fork, is_intact && fork->source_us != 0,
                fork->is_failback && source.has_lost_no_nodes && !has_lost_data(record, source)};
    if (progress.synced_us == 0) return {progress.started_us - link.skew_us(), {}, false, false};
    const std::int64_t synced_us =
        progress.source_synced_us != 0 ? progress.source_synced_us : progress.synced_us - link.skew_us();
    return {synced_us - write_in_flight_us, {}, is_intact && link.state(Side::target).is_target, false};
}

Result<std::vector<Record>> parse_records(const std::vector<Entry>& entries) {
    std::vector<Record> out;
    for (const Entry& entry : entries) {
        auto record = parse_record(entry);
        if (!record)
            return needs_operator("the key " + escape(entry.key) + " of table " +
                                  std::string(kit::mirror_records_table) +
                                  " is damaged, or was written by a later version. Remove the key, run `ashlar table "
                                  "demote` for the table that it names, and start that mirror again");
        out.push_back(std::move(*record));
    }
    return out;
}

Result<std::vector<Record>> read_records(Link& link) {
    return read_records(link, Side::target, link.records);
}

Result<std::vector<Record>> read_records(Link& link, Side side, RecordStore& store) {
    const auto entries = link.persist(side, [&store] { return store.read(); });
    if (!entries) return entries.failure();
    auto records = parse_records(*entries);
    return records ? records : at_side(side, records.failure());
}

std::optional<std::int64_t> lag_us_of(const std::vector<Record>& records, const TableState& target) {
    std::vector<server::ShareProgress> shares;
    for (const Record& record : records) {
        auto share = server::parse_progress(record.text());
        if (!share) return std::nullopt;
        if (share->lost_nodes < target.lost_nodes) share->synced.reset();
        shares.push_back(std::move(*share));
    }
    const auto lag = server::lag_of_shares(shares, WallTime{target.clock_us}, Instant{}).lag;
    return lag ? std::optional(lag->us) : std::nullopt;
}

Result<Done> check_same_link(const std::vector<Record>& records, const Record& own, const TableState& target) {
    for (const Record& record : records) {
        const bool is_same_target = record.target == own.target;
        if (is_same_target && (record.source == own.source || record.is_void(target))) continue;
        // The record belongs to an earlier table with the same name. Ignore it if the present table has been promoted
        // since.
        if (!is_same_target && record.is_void(target) && target.term != 0) continue;
        const std::string name = escape(own.table);
        const std::string steps =
            target.is_target
                ? "`ashlar table promote " + name + "` and `ashlar table demote " + name + "`"
                : "`ashlar remove " + name + "/ --prefix --yes -t " + std::string(kit::mirror_records_table) + "`";
        return needs_operator(
            "the target table " + name +
            (is_same_target ? " is a mirror of another table, or its source was dropped and created again"
                            : " was dropped or replaced after it was mirrored") +
            ". To start a new mirror, which replaces the contents of the target table, run " + steps +
            " at the target. If the source was restored from a backup, the new mirror will first stop "
            "and offer to rescue what is newer");
    }
    return Done{};
}

}  // namespace ashlar::cli::mirror
