#include "follow/mirror_record.h"

#include "output/byte_text.h"
#include "output/json_output.h"

namespace ashlar::cli::follow {
namespace {

std::optional<MirrorRecord> parse_record(const thrift::ScanEntry& entry) try {
    const boost::json::object object = boost::json::parse(entry.values.front().value).as_object();
    const auto share = Share::parse(text_in(object, "share"));
    if (!share || object.at("schema") != json_schema) return std::nullopt;
    MirrorRecord out;
    out.table = text_in(object, "table");
    out.share = *share;
    out.source = text_in(object, "source");
    out.target = text_in(object, "target");
    out.upstream = boost::json::value_to<std::vector<std::string>>(object.at("upstream"));
    out.holder = text_in(object, "holder");
    out.lease_ms = std::clamp<std::int64_t>(object.at("lease_ms").as_int64(), 0, 3'600'000);
    out.synced_us = std::clamp<std::int64_t>(object.at("synced_us").as_int64(), 0, std::int64_t{1} << 52);
    out.context = entry.context;
    if (object.contains("position")) {
        out.position = from_base64(text_in(object, "position"));
        if (out.position.value_or("").empty()) return std::nullopt;
    }
    return out.key() == entry.key ? std::optional(out) : std::nullopt;
} catch (const std::exception&) {
    return std::nullopt;  // Boost.JSON throws for a member that is missing or has another type
}

}  // namespace

std::string MirrorRecord::text() const {
    auto out = json_document();
    out["table"] = table;
    out["share"] = share.text();
    out["source"] = source;
    out["target"] = target;
    out["upstream"] = boost::json::value_from(upstream);
    out["holder"] = holder;
    out["lease_ms"] = lease_ms;
    out["synced_us"] = synced_us;
    if (position) out["position"] = to_base64(*position);
    return boost::json::serialize(out);
}

Result<std::vector<MirrorRecord>> read_records(MirrorTable& records, const std::string& table) {
    std::vector<MirrorRecord> out;
    // A scan may show a write that never takes effect, so it provides only the keys.
    const auto listed = records.list(table.empty() ? "" : table + "/", [&](const auto& keys) -> Result<Done> {
        const auto entries = records.read(keys);
        if (!entries) return entries.failure();
        for (const thrift::ScanEntry& entry : *entries) {
            if (entry.values.empty()) continue;
            auto record = parse_record(entry);
            if (!record)
                return records.at_side(failed("the key " + escape(entry.key) + " of table " + records_table +
                                              " is damaged, or was written by a later version. Remove the key to "
                                              "start that mirror again with a snapshot"));
            out.push_back(std::move(*record));
        }
        return Done{};
    });
    if (!listed) return listed.failure();
    return out;
}

std::string forget_command(const std::string& table) {
    return "`ashlar remove " + escape(table) + "/ --prefix --yes -t " + records_table + "`";
}

}  // namespace ashlar::cli::follow
