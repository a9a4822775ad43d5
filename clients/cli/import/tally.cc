#include "import/tally.h"

namespace ashlar::cli::import {
namespace {

namespace json = boost::json;
constexpr std::size_t reasons_max = 50, lines_max = 5000;

}  // namespace

void Reason::add(std::uint64_t line) {
    ++count;
    if (lines.size() < lines_max) lines.push_back(line);
}

void Tally::add(Reasons& into, const std::string& reason, const Reason& more) {
    bool room = into.contains(reason) || into.size() < reasons_max;
    Reason& at = into[room ? reason : "other reasons"];
    if (at.count == 0) at.example = more.example;
    at.cause = at.count == 0 || at.cause == more.cause ? more.cause : "several";
    at.count += more.count;
    for (const std::uint64_t line : more.lines)
        if (at.lines.size() < lines_max) at.lines.push_back(line);
}

void Tally::merge(const Tally& other) {
    stored += other.stored;
    for (const auto& [name, reason] : other.refused) add(refused, name, reason);
    for (const auto& [name, reason] : other.failed) add(failed, name, reason);
}

std::int64_t Tally::total(const Reasons& reasons) {
    std::int64_t out = 0;
    for (const auto& [name, reason] : reasons) out += reason.count;
    return out;
}

json::object json_reasons(const Reasons& reasons) {
    json::array list;
    for (const auto& [name, reason] : reasons) {
        list.push_back(
            {{"reason", name}, {"count", reason.count}, {"example", reason.example}, {"cause", reason.cause}});
        if (!reason.lines.empty()) list.back().get_object()["lines"] = json::value_from(reason.lines);
    }
    return {{"count", Tally::total(reasons)}, {"reasons", std::move(list)}};
}

Reasons reasons_from(const json::value& value) {
    Reasons out;
    const json::object* object = value.if_object();
    const json::value* list = object != nullptr ? object->if_contains("reasons") : nullptr;
    if (list == nullptr || !list->is_array()) return out;
    for (const json::value& one : list->get_array()) {
        const json::object* entry = one.if_object();
        if (entry == nullptr || out.size() > reasons_max) continue;
        const json::value* name = entry->if_contains("reason");
        const json::value* count = entry->if_contains("count");
        const json::value* example = entry->if_contains("example");
        if (name == nullptr || !name->is_string() || count == nullptr || !count->is_int64()) continue;
        Reason& reason = out[std::string(name->get_string())];
        reason.count = count->get_int64();
        if (example != nullptr && example->is_string()) reason.example = example->get_string();
        if (const json::value* cause = entry->if_contains("cause"); cause != nullptr && cause->is_string())
            reason.cause = cause->get_string();
        if (const json::value* lines = entry->if_contains("lines"); lines != nullptr && lines->is_array())
            for (const json::value& line : lines->get_array())
                if (line.is_int64()) reason.lines.push_back(static_cast<std::uint64_t>(line.get_int64()));
    }
    return out;
}

}  // namespace ashlar::cli::import
