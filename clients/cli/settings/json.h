// Converts settings to and from the members of JSON objects, using their definitions (kit/setting.h).
#pragma once

#include <boost/json.hpp>

#include "common/result.h"
#include "kit/setting_text.h"

namespace ashlar::cli {

/// Adds the JSON fields of one setting to `into`, even if the setting has its default value.
template <class Owner>
void add_setting(boost::json::object& into, const kit::Setting<Owner>& row, const std::type_identity_t<Owner>& owner) {
    kit::json_of(row, owner,
                 [&](const std::string& name, const auto& value) { boost::json::value_from(value).swap(into[name]); });
}

/// Returns the settings that `from` contains, spelt as on a command line. Fails on a value of the wrong type.
template <class Owner, std::size_t count>
Result<kit::SettingTexts> texts_in(const boost::json::object& from, const kit::Setting<Owner> (&rows)[count]) {
    namespace json = boost::json;
    const auto typed = [](const json::value& value) {
        return value.is_string() ? std::string(value.get_string()) : json::serialize(value);
    };
    kit::SettingTexts out;
    for (const kit::Setting<Owner>& row : rows) {
        json::object usual;
        add_setting(usual, row, Owner{});
        // A setting may be stored as two JSON members, such as replicas and per_datacentre. The second member then
        // takes precedence, unless it is empty.
        for (const auto& [name, kind] : usual) {
            const json::value* value = from.if_contains(name);
            if (value == nullptr) continue;
            if (value->is_bool() != kind.is_bool() || value->is_array() != kind.is_array() ||
                value->is_object() != kind.is_object())
                return failed(std::string(name) + " is " + json::serialize(*value) + ", but must be a value like " +
                              (kind.is_object() ? "{\"east\": 3}" : json::serialize(kind)));
            std::string text = value->is_structured() ? "" : typed(*value);
            if (value->is_array())
                for (const json::value& one : value->get_array()) text += (text.empty() ? "" : ",") + typed(one);
            if (value->is_object())
                for (const auto& [part, number] : value->get_object())
                    text += (text.empty() ? "" : ",") + std::string(part) + "=" + typed(number);
            if (!text.empty() || value->is_array()) out[std::string(row.name)] = text;
        }
    }
    Owner trial;
    if (const auto good = kit::apply_texts(rows, out, trial); !good) return failed(good.error().detail);
    return out;
}

}  // namespace ashlar::cli
