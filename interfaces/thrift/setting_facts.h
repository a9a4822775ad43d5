// Converts the texts of settings (kit/setting_text.h) to and from the lists of the admin API.
#pragma once

#include <vector>

#include "ashlar_admin_types.h"
#include "kit/setting.h"

namespace ashlar {

inline std::vector<thrift::Fact> facts_of(const kit::SettingTexts& texts) {
    std::vector<thrift::Fact> out;
    for (const auto& [name, text] : texts) {
        out.emplace_back().name = name;
        out.back().text = text;
    }
    return out;
}

inline kit::SettingTexts texts_of(const std::vector<thrift::Fact>& facts) {
    kit::SettingTexts out;
    for (const thrift::Fact& fact : facts) out[fact.name] = fact.text;
    return out;
}

}  // namespace ashlar
