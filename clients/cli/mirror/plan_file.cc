#include "mirror/plan_file.h"

#include <fstream>

#include "import/decode.h"
#include "import/json_form.h"
#include "kit/text.h"
#include "output/entry_line.h"
#include "output/json_output.h"

namespace ashlar::cli::mirror {
namespace {

/// Throws if the line is not a step.
Step parse_step(const std::string& line, const boost::json::object& object) {
    Step out{kind_named(text_in(object, "difference")).value(),
             text_in(object, "reason"),
             {},
             object.at("seen_hash").to_number<std::uint64_t>(),
             object.at("seen_removed_us").as_int64()};
    // A line is that of an export, with further members. An import reads no removals, so those get an empty value here.
    const bool is_removal = object.contains("removed");
    out.grows = object.contains("grows") ? object.at("grows").as_bool() : !is_removal;
    import::Found found = import::record_of(is_removal ? R"({"value":"",)" + line.substr(1) : line, "", "", {});
    if (found.kind != import::Found::Kind::record) throw std::invalid_argument(found.refusal.reason);
    out.wanted.key = std::move(found.record.key);
    if (is_removal) return out;
    for (import::Value& value : found.record.values) {
        thrift::VersionValue& version = out.wanted.values.emplace_back();
        version.value = std::move(value.bytes);
        if (value.expires_us) version.__set_expires_us(*value.expires_us);
        if (!value.kind.empty()) version.__set_kind(value.kind);
    }
    return out;
}

}  // namespace

std::string plan_line(const Step& step) {
    std::string head = boost::json::serialize(boost::json::object{{"difference", name_of(step.kind)},
                                                                  {"reason", step.reason},
                                                                  {"seen_hash", step.seen_hash},
                                                                  {"seen_removed_us", step.seen_removed_us},
                                                                  {"grows", step.grows}});
    head.back() = ',';
    return head + entry_line(step.wanted).substr(1);
}

std::string plan_line(const PlanEnd& end) {
    return boost::json::serialize(boost::json::object{
               {"plan", json_schema}, {"table", end.table}, {"table_id", end.table_id}, {"steps", end.steps}}) +
           "\n";
}

Result<PlanEnd> read_plan(const std::string& path, const std::function<Result<Done>(Step)>& on_step) {
    std::ifstream file(path);
    if (!file) return cannot("read", path);
    std::int64_t steps = 0, number = 1;
    for (std::string line; std::getline(file, line); ++number) {
        // An editor may have added a byte order mark, carriage returns or empty lines.
        if (line.starts_with(import::utf8_mark)) line.erase(0, import::utf8_mark.size());
        if (line.ends_with('\r')) line.pop_back();
        if (line.empty()) continue;
        Step step;
        try {
            const boost::json::object object = boost::json::parse(line).as_object();
            if (object.contains("plan")) {
                if (object.at("plan").as_int64() > json_schema)
                    return failed(path + " has the format of a later release: use the version of ashlar that made it");
                if (object.at("steps").as_int64() < steps || (file >> std::ws).peek() != EOF) break;
                return PlanEnd{text_in(object, "table"), text_in(object, "table_id"), steps};
            }
            step = parse_step(line, object);
        } catch (const std::exception&) {
            break;  // Boost.JSON throws for invalid text, and for a member that is missing or has another type.
        }
        if (auto done = on_step(std::move(step)); !done) return done.failure();
        ++steps;
    }
    return failed(kit::text(path, " is not a complete plan (line ", number, "): make one with ashlar reconcile plan"));
}

}  // namespace ashlar::cli::mirror
