#include "host/config/config.h"

#include <algorithm>
#include <cstdlib>

#include "host/config/setting_value.h"
#include "kit/nearest.h"
#include "kit/text.h"

namespace ashlar::host {
namespace {

struct Known {
    const SettingSpec* spec = nullptr;
    const WrittenSetting* winner = nullptr;
};

using FormerNames = std::map<std::string, std::string, std::less<>>;

std::string_view current_name(const FormerNames& former, const std::string& name) {
    auto found = former.find(name);
    return found == former.end() ? name : found->second;
}

std::string full_name(const ConfigSection& section, const SettingSpec& spec) {
    return section.name + "." + spec.name;
}

constexpr std::string_view environment = "environment ";

/// Returns the source within which a setting may be set only once: its file, or the environment. Returns an empty
/// string for command-line flags, which may be repeated.
std::string_view source_of(const WrittenSetting& setting) {
    const std::string_view origin = setting.origin;
    if (origin.starts_with(environment)) return environment;
    const std::size_t colon = origin.rfind(':');
    return colon == std::string_view::npos ? std::string_view() : origin.substr(0, colon);
}

bool is_set_twice(const WrittenSetting& one, const WrittenSetting& other) {
    return one.name != other.name && !source_of(one).empty() && source_of(one) == source_of(other);
}

std::string renamed(const WrittenSetting& setting, std::string_view now) {
    const bool variable = setting.origin.starts_with(environment);
    return kit::text(setting.origin, ": ", variable ? "this variable" : setting.name, " has been renamed to ",
                     variable ? environment_name(now) : std::string(now), "; the old name still works");
}

/// Returns the setting in another section that has the same last component as `name`. Returns an empty string unless
/// there is exactly one.
std::string namesake(std::string_view name, const std::vector<std::string>& names) {
    const std::string_view end = name.substr(std::min(name.rfind('.'), name.size()));
    std::string out;
    for (const std::string& candidate : names) {
        if (end.empty() || !candidate.ends_with(end)) continue;
        if (!out.empty()) return {};
        out = candidate;
    }
    return out;
}

/// If `name` looks like a setting of a plugin that is not installed, returns the plugin's name, such as "lsm" for
/// "storage_engine.lsm.table_bytes".
std::string_view missing_plugin(const ConfigSchema& schema, std::string_view name) {
    const std::size_t first = name.find('.');
    const std::size_t second = first == std::string_view::npos ? first : name.find('.', first + 1);
    if (second == std::string_view::npos) return {};
    const auto is_there = [&](std::string_view wanted) {
        return std::ranges::any_of(schema, [&](const ConfigSection& section) { return section.name == wanted; });
    };
    const bool is_missing = is_there(name.substr(0, first)) && !is_there(name.substr(0, second));
    return is_missing ? name.substr(first + 1, second - first - 1) : std::string_view();
}

std::string unknown(const ConfigSchema& schema, std::string_view name,
                    const std::map<std::string, Known, std::less<>>& known, const FormerNames& former) {
    if (const std::string_view plugin = missing_plugin(schema, name); !plugin.empty())
        return kit::text("unknown setting ", name, " (the plugin ", plugin,
                         " is not installed: install it or remove the setting)");
    std::vector<std::string> names;
    for (const auto& [candidate, ignored] : known) names.push_back(candidate);
    for (const auto& [candidate, ignored] : former) names.push_back(candidate);
    std::string near = kit::nearest(name, names);
    if (near.empty()) near = namesake(name, names);
    const std::string_view best = current_name(former, near);
    return kit::text("unknown setting ", name,
                     best.empty() ? " (remove it; `ashlard --explain` lists all settings of this version)"
                                  : kit::text(" (did you mean ", best, "?)"));
}

bool is_section(const ConfigSchema& schema, std::string_view name) {
    std::string below = std::string(name) + ".";
    return std::any_of(schema.begin(), schema.end(), [&](const ConfigSection& section) {
        return section.name == name || section.formerly == name || section.name.starts_with(below);
    });
}

}  // namespace

Result<Config> Config::make(const ConfigSchema& schema, const std::vector<WrittenSetting>& written) {
    const FormerNames former = former_names(schema);
    std::map<std::string, Known, std::less<>> known;
    for (const ConfigSection& section : schema)
        for (const SettingSpec& spec : section.settings) known[full_name(section, spec)].spec = &spec;

    Config config;
    std::string mistakes;
    auto mistake = [&](const WrittenSetting& at, std::string_view reason) {
        mistakes += kit::text(mistakes.empty() ? "" : "\n", at.origin, ": ", reason);
    };
    for (const WrittenSetting& setting : written) {
        const std::string_view name = current_name(former, setting.name);
        auto found = known.find(name);
        if (found == known.end()) {
            if (!is_section(schema, setting.name))
                mistake(setting, unknown(schema, setting.name, known, former));
            else if (!setting.no_value)
                mistake(setting, kit::text(setting.name, " is a section, not a setting"));
            continue;
        }
        if (name != setting.name) config.warnings_.push_back(renamed(setting, name));
        const WrittenSetting* before = found->second.winner;
        if (before != nullptr && is_set_twice(setting, *before))
            mistake(setting, kit::text(setting.name, " is already set in ", before->origin, " as ", before->name, ": ",
                                       "remove one of them; the current name is ", name));
        auto value = parse_setting(*found->second.spec, setting.text);
        if (setting.no_value)
            mistake(setting, kit::text(setting.name, " has no value (write \"\" for an empty string)"));
        else if (!value)
            mistake(setting, kit::text(setting.name, ": ", value.error().detail));
        else
            found->second.winner = &setting;
    }

    for (const ConfigSection& section : schema) {
        Settings& settings = config.sections_[section.name];
        for (const SettingSpec& spec : section.settings) {
            std::string name = full_name(section, spec);
            const WrittenSetting* winner = known[name].winner;
            std::string text = winner != nullptr ? winner->text : spec.default_value;
            auto value = parse_setting(spec, text);
            if (!value) {
                mistakes += kit::text(mistakes.empty() ? "" : "\n", "default of ", name, ": ", value.error().detail);
                continue;
            }
            settings.set(spec.name, *value);
            config.entries_.push_back(Entry{name, text, winner != nullptr ? winner->origin : "default"});
            for (const Resource& resource : section.resources)
                if (View(resource.setting) == spec.name) config.entries_.back().resource = &resource;
        }
    }
    if (!mistakes.empty()) return fail(Code::invalid_request, mistakes);
    return config;
}

const Settings& Config::section(std::string_view name) const {
    auto found = sections_.find(name);
    if (found == sections_.end()) std::abort();
    return found->second;
}

const Config::Entry& Config::entry(std::string_view name) const {
    auto found = std::find_if(entries_.begin(), entries_.end(), [&](const Entry& e) { return e.name == name; });
    if (found == entries_.end()) std::abort();
    return *found;
}

Config::Entry& Config::found(std::string_view name) {
    return const_cast<Entry&>(entry(name));
}

void Config::set(std::string_view name, Settings::Value value) {
    const std::size_t dot = name.rfind('.');
    auto section = sections_.find(name.substr(0, dot));
    if (section == sections_.end()) std::abort();
    section->second.set(std::string(name.substr(dot + 1)), std::move(value));
}

void Config::lower(std::string_view name, std::int64_t number, std::string_view why, std::string text) {
    Entry& entry = found(name);
    entry.origin = kit::text(entry.origin, ", lowered from ", entry.text, ": ", why);
    entry.text = text.empty() ? kit::text(number) : std::move(text);
    set(name, Settings::Value{number, entry.text});
}

void Config::take(std::string_view name, const Config& from) {
    const std::size_t dot = name.rfind('.');
    const Settings& section = from.section(name.substr(0, dot));
    const std::string_view own = name.substr(dot + 1);
    found(name) = from.entry(name);
    set(name, Settings::Value{section.integer(own), section.text(own)});
}

std::int64_t Config::number(std::string_view name) const {
    const std::size_t dot = name.rfind('.');
    return section(name.substr(0, dot)).integer(name.substr(dot + 1));
}

std::vector<const Config::Entry*> Config::engine_resources(Resource::Kind kind) const {
    const std::string prefix = kit::text("storage_engine.", section("storage_engine").text("use"), ".");
    std::vector<const Entry*> out;
    for (const Entry& entry : entries_)
        if (entry.resource != nullptr && entry.resource->kind == kind && entry.name.starts_with(prefix))
            out.push_back(&entry);
    return out;
}

std::string Config::complaint(std::string_view name, std::string_view reason) const {
    return kit::text(entry(name).origin, ": ", name, ": ", reason);
}

Config::Entry effective(const std::vector<WrittenSetting>& written, const ConfigSchema& schema, std::string_view name) {
    const FormerNames former = former_names(schema);
    for (auto setting = written.rbegin(); setting != written.rend(); ++setting)
        if (current_name(former, setting->name) == name) return {std::string(name), setting->text, setting->origin};
    for (const ConfigSection& section : schema)
        for (const SettingSpec& spec : section.settings)
            if (full_name(section, spec) == name) return {std::string(name), spec.default_value, "default"};
    std::abort();
}

}  // namespace ashlar::host
