// Reads settings as an operator writes them, as far as the defaults of a schema need it.
#include <cstdio>
#include <cstdlib>
#include <string_view>
#include <utility>

#include "../outside_plugin.h"
#include "kit/quantity.h"
#include "rig.h"

namespace ashlar::contract {

namespace {

[[noreturn]] void refuse(const SettingSpec& spec, const std::string& text) {
    std::fprintf(stderr, "setting %s: cannot read '%s'\n", spec.name, text.c_str());
    std::abort();
}

std::int64_t number_of(const SettingSpec& spec, const std::string& text) {
    if (spec.type == SettingType::text) return 0;
    if (spec.type == SettingType::boolean) return text == "true" ? 1 : 0;
    const std::int64_t sign = text.starts_with('-') ? -1 : 1;
    const std::string_view digits = std::string_view(text).substr(sign < 0 ? 1 : 0);
    const bool is_duration = spec.type == SettingType::duration;
    std::span<const kit::Unit> units;
    if (is_duration) units = kit::time_units;
    if (spec.type == SettingType::bytes) units = kit::size_units;
    if (const auto number = kit::read_quantity(digits, units, is_duration && digits != "0" ? 0 : 1))
        return sign * *number * (is_duration ? 1000 : 1);
    refuse(spec, text);
}

}  // namespace

Settings fill_settings(const Descriptor& descriptor, const Overrides& overrides) {
    Settings settings;
    // What a setting of somebody else's plugin means only its author knows, whatever its name.
    const Overrides written_for = &descriptor == outside_plugin() ? outside_settings() : overrides;
    for (std::uint32_t i = 0; i < descriptor.settings_count; ++i) {
        const SettingSpec& spec = descriptor.settings[i];
        std::string text = spec.default_value;
        if (auto written = written_for.find(spec.name); written != written_for.end()) text = written->second;
        std::int64_t number = number_of(spec, text);
        bool measured = spec.type != SettingType::text && spec.type != SettingType::boolean;
        if (measured && (number < spec.min || number > spec.max)) refuse(spec, text);
        settings.set(spec.name, {number, text});
    }
    return settings;
}

}  // namespace ashlar::contract
