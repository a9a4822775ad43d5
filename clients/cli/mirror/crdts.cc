#include "mirror/crdts.h"

#include <boost/json.hpp>
#include <set>

#include "connection/context.h"
#include "kit/text.h"

namespace ashlar::cli::mirror {
namespace {

boost::json::array missing_elements(const boost::json::value& lacking, const boost::json::value& whole) {
    std::set<std::string> present;
    for (const auto& element : lacking.as_array()) present.insert(boost::json::serialize(element));
    boost::json::array out;
    for (const auto& element : whole.as_array())
        if (!present.contains(boost::json::serialize(element))) out.push_back(element);
    return out;
}

/// Returns the fields and set elements that are in the map `whole` but not in the map `lacking`. The recursion is
/// bounded, because the JSON parser limits the nesting depth.
boost::json::object missing_fields(const boost::json::value& lacking, const boost::json::value& whole, Gap& gap) {
    boost::json::object out;
    for (const auto& [kind, fields] : whole.as_object()) {
        const boost::json::value* alike = lacking.as_object().if_contains(kind);
        boost::json::object missing;
        for (const auto& [name, content] : fields.as_object()) {
            const boost::json::value* present = alike != nullptr ? alike->as_object().if_contains(name) : nullptr;
            if (present == nullptr) {
                missing[name] = content;
            } else if (kind == "sets") {
                if (auto part = missing_elements(*present, content); !part.empty()) missing[name] = std::move(part);
            } else if (kind == "maps") {
                if (auto part = missing_fields(*present, content, gap); !part.empty()) missing[name] = std::move(part);
            } else if (*present != content) {
                gap.has_other_values = true;
            }
        }
        if (!missing.empty()) out[kind] = std::move(missing);
    }
    return out;
}

}  // namespace

bool is_composite(const Entry& entry) {
    return std::ranges::any_of(
        entry.values, [](const auto& one) { return one.kind == "counter" || one.kind == "set" || one.kind == "map"; });
}

bool has_several_writers(const Entry& entry) {
    const std::vector<Dot> dots = last_dots_in(entry.context);
    return is_composite(entry) && !dots.empty() && dots.front().actor.node != dots.back().actor.node;
}

bool shows_last_operation(const Entry& entry) {
    const std::vector<Dot> dots = last_dots_in(entry.context);
    if (entry.values.size() != 1 || dots.empty() || has_several_writers(entry)) return false;
    // All dots come from one node and are sorted chronologically, so the last dot is the latest operation.
    const Dot& last = dots.back();
    return entry.values.front().dot ==
           kit::text(kit::hex16(last.actor.node.value), ":", last.actor.incarnation, ":", last.counter);
}

std::optional<Gap> gap_between(const Entry& lacking, const Entry& whole) try {
    if (lacking.values.size() != 1 || whole.values.size() != 1) return std::nullopt;
    const std::string& kind = whole.values.front().kind;
    if (lacking.values.front().kind != kind || (kind != "set" && kind != "map")) return std::nullopt;
    const boost::json::value part = boost::json::parse(lacking.values.front().value);
    const boost::json::value all = boost::json::parse(whole.values.front().value);
    Gap out;
    if (kind == "set") {
        if (const auto missing = missing_elements(part, all); !missing.empty())
            out.missing = boost::json::serialize(missing);
    } else if (const auto missing = missing_fields(part, all, out); !missing.empty()) {
        out.missing = boost::json::serialize(missing);
    }
    return out;
} catch (const std::exception&) {
    return std::nullopt;  // Boost.JSON throws if the text is not a value of this kind.
}

}  // namespace ashlar::cli::mirror
