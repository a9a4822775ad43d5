#include "import/json_form.h"

#include <algorithm>
#include <array>

#include <boost/json.hpp>

#include "import/batch.h"
#include "import/dynamodb.h"
#include "import/field_names.h"
#include "import/json_scan.h"
#include "output/byte_text.h"

namespace ashlar::cli::import {
namespace {

namespace json = boost::json;

constexpr std::array<std::string_view, 4> kinds = {"counter", "set", "register", "map"};
constexpr std::size_t names_shown = 10;
/// The members that `ashlar export` writes.
constexpr std::array<std::string_view, 10> members = {"key",     "key_base64", "value",    "value_base64", "expires_us",
                                                      "expires", "kind",       "siblings", "table",        "dot"};

void note_unused(const json::object& object, std::vector<std::string>& out) {
    for (const auto& [name, value] : object) {
        // Other programs use these two names for other things.
        const bool is_foreign = (name == "expires" && value != "never") || (name == "table" && !value.is_object());
        if (is_foreign || std::find(members.begin(), members.end(), std::string_view(name)) == members.end())
            out.emplace_back(name);
    }
}

/// Lists the member names, as in "id, name, city", so that the user can choose a key.
std::string names_of(const json::object& object) {
    std::string out;
    std::size_t count = 0;
    for (const auto& member : object) {
        if (++count > names_shown) return out + ", ...";
        out += (out.empty() ? "" : ", ") + escape(member.key());
    }
    return out;
}

/// Replaces `name` by the object's own spelling of it, if it has one. Refuses the object if several members fit.
std::optional<Found> respell(const json::object& object, std::string& name) {
    if (name.empty() || object.contains(name)) return std::nullopt;
    std::vector<std::string_view> names;
    for (const auto& member : object) names.emplace_back(member.key());
    const std::vector<std::size_t> found = fields_named(names, name);
    if (found.size() > 1)
        return refuse("several members differ from " + name + " only in case: spell the name exactly",
                      names_of(object));
    if (!found.empty()) name = names[found.front()];
    return std::nullopt;
}

/// Returns the bytes of the member NAME or NAME_base64. A value that is not a string keeps its spelling, so 1.50 stays
/// 1.50.
std::optional<std::string> bytes_of(const json::object& from, std::string_view spelled, std::string_view name,
                                    Refusal& why) {
    const std::string coded = std::string(name) + "_base64";
    if (const json::value* text = from.if_contains(name)) {
        if (text->is_string()) return std::string(text->get_string());
        return on_one_line(member_text(spelled, name).value_or(""));
    }
    if (const json::value* text = from.if_contains(coded)) {
        if (text->is_string()) {
            if (auto bytes = from_base64(text->get_string())) return bytes;
        }
        why.reason = coded + " is not base64";
        return std::nullopt;
    }
    why = {name == "key" ? "no member named key: choose the key with --key-field"
                         : "no member named value: use --key-field key to store whole objects",
           names_of(from)};
    return std::nullopt;
}

std::optional<std::string> key_of(const json::value& value, std::string_view spelled, const std::string& name,
                                  Refusal& why) {
    if (value.is_string()) return std::string(value.get_string());
    // The parser turns an integer beyond 64 bits into a double, so the spelling decides.
    const std::string_view text = member_text(spelled, name).value_or("");
    if (value.is_number() && text.find_first_of(".eE") == std::string_view::npos) return std::string(text);
    why.reason = "member " + name + " is not a string or an integer";
    return std::nullopt;
}

bool add_value(const json::object& from, std::string_view spelled, Record& record, Refusal& why) {
    auto bytes = bytes_of(from, spelled, "value", why);
    if (!bytes) return false;
    Value value;
    value.bytes = std::move(*bytes);
    if (const json::value* expires = from.if_contains("expires_us")) {
        if (!expires->is_int64()) {
            why.reason = "expires_us is not an integer";
            return false;
        }
        value.expires_us = expires->get_int64();
    } else if (const json::value* text = from.if_contains("expires")) {
        value.never_expires = *text == "never";
    }
    if (const json::value* kind = from.if_contains("kind")) {
        if (!kind->is_string() || std::find(kinds.begin(), kinds.end(), kind->get_string()) == kinds.end()) {
            why = {"unknown kind of value", json::serialize(*kind)};
            return false;
        }
        value.kind = kind->get_string();
    }
    record.values.push_back(std::move(value));
    return true;
}

bool add_siblings(const json::value& siblings, std::string_view spelled, Record& record, Refusal& why) {
    why.reason = "siblings is not a list of values";
    if (!siblings.is_array() || siblings.get_array().empty()) return false;
    const std::vector<std::string_view> texts = element_texts(member_text(spelled, "siblings").value_or(""));
    for (std::size_t i = 0; i < siblings.get_array().size(); ++i) {
        const json::value& one = siblings.get_array()[i];
        if (!one.is_object() || !add_value(one.get_object(), texts[i], record, why)) return false;
    }
    return true;
}

Found exported(const json::object& object, std::string_view spelled) {
    Found out;
    Refusal why;
    const json::value* settings = object.if_contains("table");
    if (settings != nullptr && settings->is_object()) out.settings = json::serialize(*settings);
    if (object.size() == 1 && !out.settings.empty()) {
        out.kind = Found::Kind::settings;
        return out;
    }
    const json::value* key = object.if_contains("key");
    auto bytes = key != nullptr ? key_of(*key, spelled, "key", why) : bytes_of(object, spelled, "key", why);
    if (!bytes) return refuse(why.reason, why.detail);
    out.record.key = std::move(*bytes);
    const json::value* siblings = object.if_contains("siblings");
    const bool added = siblings == nullptr ? add_value(object, spelled, out.record, why)
                                           : add_siblings(*siblings, spelled, out.record, why);
    if (!added) return refuse(why.reason, why.detail);
    note_unused(object, out.unused);
    if (siblings != nullptr)
        for (const json::value& one : siblings->get_array()) note_unused(one.get_object(), out.unused);
    out.kind = Found::Kind::record;
    return out;
}

/// With `has_exact_numbers`, any number can be part of the key, because its spelling identifies it.
Found whole(const json::object& object, const std::vector<std::string>& key_fields, const std::string& separator,
            std::string_view spelled, bool has_exact_numbers) {
    std::vector<std::string> parts;
    for (const std::string& name : key_fields) {
        const json::value* key = object.if_contains(name);
        if (key == nullptr) return refuse("no member named " + name, names_of(object));
        Refusal why;
        auto bytes = has_exact_numbers && key->is_number() ? bytes_of(object, spelled, name, why)
                                                           : key_of(*key, spelled, name, why);
        if (!bytes) return refuse(why.reason);
        parts.push_back(std::move(*bytes));
    }
    Found out;
    if (const auto why = join_key(parts, separator, out.record.key)) return refuse(why->reason, why->detail);
    out.record.values.push_back({on_one_line(spelled), {}, false, {}});
    // Note that a member named "ttl" is stored as ordinary data and does not set an expiry.
    if (object.contains("ttl")) out.unused.emplace_back("ttl");
    out.kind = Found::Kind::record;
    return out;
}

/// Whether a TTL is more probably a time. Round numbers, whole years and the largest 32-bit number are common ways to
/// say "never".
bool is_near_the_present(std::int64_t seconds) {
    constexpr std::int64_t year = 365 * 86'400, round = 10'000'000;
    const std::int64_t now = now_us() / 1'000'000;
    return seconds > now - 5 * year && seconds < now + 10 * year && seconds % round != 0 && seconds % year != 0 &&
           seconds != INT32_MAX;
}

Found with_ttl(Found found, const json::object& object, const std::string& ttl_field) {
    const json::value* ttl = ttl_field.empty() ? nullptr : object.if_contains(ttl_field);
    if (ttl == nullptr || found.kind != Found::Kind::record) return found;
    constexpr std::int64_t most = 3'200'000'000;  // The largest TTL that the API accepts.
    constexpr std::int64_t long_ttl = 1'000'000'000;
    std::erase(found.unused, ttl_field);
    if (ttl->is_null()) return found;
    if (ttl->is_number() && ttl->to_number<double>() > most) {
        ignore_expiry(found);
        return found;
    }
    if (!ttl->is_int64())
        return refuse("member " + ttl_field + " is not a valid number of seconds", json::serialize(*ttl));
    if (is_near_the_present(ttl->get_int64()))
        return refuse("member " + ttl_field +
                          " looks like a time in seconds since 1970, not a TTL: use --expires-field " + ttl_field,
                      json::serialize(*ttl));
    found.has_long_ttl = ttl->get_int64() >= long_ttl;
    for (Value& value : found.record.values) {
        value.never_expires = ttl->get_int64() <= 0;
        if (!value.never_expires) value.expires_us = now_us() + ttl->get_int64() * 1'000'000;
    }
    return found;
}

Found with_expiry(Found found, const json::object& object, std::string_view spelled, const std::string& field,
                  bool is_dynamodb) {
    if (field.empty() || found.kind != Found::Kind::record) return found;
    const json::value* time = object.if_contains(field);
    std::erase(found.unused, field);
    if (time == nullptr || time->is_null()) return found;
    // DynamoDB keeps an item whose TTL attribute is not a number, or lies more than five years in the past. It takes
    // milliseconds for a time in the distant future.
    constexpr double five_years_s = 5 * 365.25 * 86'400;
    const double seconds = time->is_number() ? time->to_number<double>() : 0;
    if (is_dynamodb && (seconds < static_cast<double>(now_us()) / 1e6 - five_years_s || seconds > never_s)) {
        ignore_expiry(found);
        return found;
    }
    Refusal unused;
    const auto why = set_expiry(*bytes_of(object, spelled, field, unused), found);
    return why ? refuse(why->reason, why->detail) : found;
}

Found record_of_object(const json::object& object, std::string_view text, std::vector<std::string> key_names,
                       std::string ttl_name, const MoreFields& more, bool is_dynamodb) {
    std::string expires_name = more.expires;
    key_names.insert(key_names.end(), more.keys.begin(), more.keys.end());
    for (std::string& name : key_names)
        if (auto refused = respell(object, name)) return std::move(*refused);
    for (std::string* name : {&ttl_name, &expires_name})
        if (auto refused = respell(object, *name)) return std::move(*refused);
    Found out = key_names.front().empty() ? exported(object, text)
                                          : whole(object, key_names, more.separator, text, is_dynamodb);
    if (out.kind == Found::Kind::refused)
        if (const auto why = other_dynamodb_output(object)) return refuse(why->reason);
    out.has_ttl =
        (!ttl_name.empty() && object.contains(ttl_name)) || (!expires_name.empty() && object.contains(expires_name));
    return with_expiry(with_ttl(std::move(out), object, ttl_name), object, text, expires_name, is_dynamodb);
}

Found record_of_item(const json::object& item, const std::string& key_field, const std::string& ttl_field,
                     const MoreFields& more, const json::parse_options& options) {
    if (key_field.empty())
        return refuse("a DynamoDB item: name its partition key with --key-field, and any sort key with a second one",
                      names_of(item));
    std::string plain;
    if (!append_plain_item(item, plain)) return refuse("a DynamoDB item with a malformed attribute");
    boost::system::error_code error;
    const json::value converted = json::parse(plain, error, {}, options);
    if (error) return refuse("a DynamoDB item with a malformed attribute", error.message());
    return record_of_object(converted.get_object(), plain, {key_field}, ttl_field, more, true);
}

/// Says what is wrong at the place where the parser stops in an invalid text.
std::string syntax_error_in(std::string_view text, const json::parse_options& options) {
    boost::system::error_code error;
    const std::size_t at = json::parser({}, options).write(text.data(), text.size(), error);
    const std::string_view before = cli::trimmed(text.substr(0, at)), rest = cli::trimmed(text.substr(at));
    if (rest.empty()) return error.message();
    if (rest.starts_with("NaN") || rest.starts_with("Infinity")) return "JSON does not allow NaN or Infinity";
    if (rest.starts_with('/') || rest.starts_with('#')) return "JSON does not allow comments";
    if (rest.starts_with('`')) return "a Markdown code fence";
    if (before.ends_with(',') && (rest.starts_with('}') || rest.starts_with(']'))) return "a trailing comma";
    return error.message() + " at " + preview(rest, 20);
}

}  // namespace

Found record_of(std::string_view text, const std::string& key_field, const std::string& ttl_field,
                const MoreFields& more) {
    boost::system::error_code error;
    json::parse_options options;
    options.max_depth = json_depth_max;
    const json::value value = json::parse(text, error, {}, options);
    if (error && !is_utf8(text))
        return refuse("not UTF-8: specify the file's encoding, for example --encoding windows-1252");
    if (error) return refuse("not valid JSON", syntax_error_in(text, options));
    if (!value.is_object()) return refuse("not a JSON object");
    const json::object* item = dynamodb_item(value.get_object());
    if (item == nullptr) return record_of_object(value.get_object(), text, {key_field}, ttl_field, more, false);
    Found out = record_of_item(*item, key_field, ttl_field, more, options);
    out.is_item = true;
    return out;
}

}  // namespace ashlar::cli::import
