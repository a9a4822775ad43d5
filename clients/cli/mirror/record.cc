#include "mirror/record.h"

#include "kit/table_settings.h"
#include "output/byte_text.h"
#include "output/json_output.h"
#include "server/mirrors/table_lag.h"

namespace ashlar::cli::mirror {
namespace {

constexpr std::int64_t record_number_max = std::int64_t{1} << 52;
/// A write gets its timestamp shortly before it is stored. A write whose timestamp is up to this long before the
/// recovery point may therefore not have been mirrored yet.
constexpr std::int64_t write_in_flight_us = 250'000;

std::int64_t bounded_number(const boost::json::value& number) {
    return std::clamp<std::int64_t>(number.as_int64(), 0, record_number_max);
}

/// Parses a stored record, or returns nothing if it is damaged. Version 0.11.0 wrote no members after "synced_us".
std::optional<Record> parse_record(const Entry& entry) try {
    const boost::json::object object = boost::json::parse(entry.values.front().value).as_object();
    const auto number = [&object](const char* name, std::int64_t most = record_number_max) {
        return object.contains(name) ? std::min(bounded_number(object.at(name)), most) : 0;
    };
    const auto small = [&number](const char* name) { return static_cast<std::int32_t>(number(name, INT32_MAX)); };
    const auto flag = [&object](const char* name) { return object.contains(name) && object.at(name).as_bool(); };
    const auto share = Share::parse(text_in(object, "share"));
    if (!share || object.at("schema") != json_schema) return std::nullopt;
    Record out;
    out.table = text_in(object, "table");
    out.share = *share;
    out.source = text_in(object, "source");
    out.target = text_in(object, "target");
    out.upstream = boost::json::value_to<std::vector<std::string>>(object.at("upstream"));
    out.holder = text_in(object, "holder");
    out.lease_ms = number("lease_ms", 3'600'000);
    out.progress.synced_us = number("synced_us");
    out.term = small("term");
    out.is_forced = flag("forced");
    out.generation = number("generation");
    out.sequence = number("sequence");
    out.stop.reason = text_in(object, "stop");
    out.stop.id = text_in(object, "stop_id");
    out.stop.has_lost_data = flag("stop_lost_data");
    out.stop.lost_keys = number("stop_lost_keys");
    out.progress.started_us = number("started_us");
    out.progress.lag_us = number("lag_us");
    out.progress.is_incomplete = flag("incomplete");
    out.progress.needs_copy = flag("needs_copy");
    out.progress.has_expiries = flag("has_expiries") || out.generation == 0;
    out.progress.may_replace = flag("may_replace");
    out.progress.lost_nodes = small("lost_nodes");
    if (object.contains("recoveries")) out.progress.recoveries = small("recoveries");
    out.progress.source_synced_us = number("source_synced_us");
    out.progress.is_forked = flag("forked");
    out.progress.awaits_recovery_point = flag("settling");
    out.progress.is_repairing = flag("repairing");
    if (object.contains("upstream_term")) out.progress.upstream_term = small("upstream_term");
    out.progress.upstream_lag_us = number("upstream_lag_us");
    out.progress.is_upstream_unknown = flag("upstream_unknown");
    if (object.contains("closed_term")) out.progress.closed_term = small("closed_term");
    out.stop.offers_merge = flag("stop_offers_merge");
    out.stop.recoveries = small("stop_recoveries");
    if (const auto* counts = object.if_contains("stop_kinds"))
        for (const auto& count : counts->as_array()) out.stop.counts.push_back(bounded_number(count));
    if (const auto* fork = object.if_contains("fork"))
        out.fork = Fork{bounded_number(fork->at(0)), bounded_number(fork->at(1)), bounded_number(fork->at(2)),
                        flag("fork_lossless"),       flag("fork_failback"),       flag("fork_replaced")};
    out.progress.other_settings = text_in(object, "other_settings");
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
    out["table"] = table;
    out["share"] = share.text();
    out["source"] = source;
    out["target"] = target;
    out["upstream"] = boost::json::value_from(upstream);
    out["holder"] = holder;
    out["lease_ms"] = lease_ms;
    out["synced_us"] = progress.synced_us;
    out["term"] = term;
    out["forced"] = is_forced;
    out["generation"] = generation;
    out["sequence"] = sequence;
    out["stop"] = stop.reason;
    out["stop_id"] = stop.id;
    out["stop_lost_data"] = stop.has_lost_data;
    out["stop_lost_keys"] = stop.lost_keys;
    out["started_us"] = progress.started_us;
    out["lag_us"] = progress.lag_us;
    out["incomplete"] = progress.is_incomplete;
    out["needs_copy"] = progress.needs_copy;
    out["has_expiries"] = progress.has_expiries;
    out["may_replace"] = progress.may_replace;
    out["lost_nodes"] = progress.lost_nodes;
    out["source_synced_us"] = progress.source_synced_us;
    out["forked"] = progress.is_forked;
    out["settling"] = progress.awaits_recovery_point;
    out["repairing"] = progress.is_repairing;
    if (progress.upstream_term) out["upstream_term"] = *progress.upstream_term;
    out["upstream_lag_us"] = progress.upstream_lag_us;
    out["upstream_unknown"] = progress.is_upstream_unknown;
    if (progress.closed_term) out["closed_term"] = *progress.closed_term;
    out["stop_offers_merge"] = stop.offers_merge;
    out["stop_kinds"] = boost::json::value_from(stop.counts);
    out["stop_recoveries"] = stop.recoveries;
    if (fork) out["fork"] = boost::json::array{fork->source_us, fork->target_us, fork->ended_us};
    if (fork) out["fork_lossless"] = fork->is_lossless;
    if (fork) out["fork_failback"] = fork->is_failback;
    if (fork) out["fork_replaced"] = fork->is_replaced;
    out["other_settings"] = progress.other_settings;
    if (progress.recoveries) out["recoveries"] = *progress.recoveries;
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
    if (const auto& fork = record.fork; fork && progress.is_forked)
        return {fork->source_us, fork, is_intact && fork->source_us != 0,
                fork->is_failback && !has_lost_data(record, link.state(Side::source))};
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
        const std::string steps = target.is_target
                                      ? "`ashlar table promote " + name + "` and `ashlar table demote " + name + "`"
                                      : forget_command(own.table);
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

std::string forget_command(const std::string& table) {
    return "`ashlar remove " + escape(table) + "/ --prefix --yes -t " + std::string(kit::mirror_records_table) + "`";
}

}  // namespace ashlar::cli::mirror
