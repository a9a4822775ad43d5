#include "plugin_file.h"

#include <algorithm>
#include <filesystem>
#include <string_view>

#include "host/config/setting_value.h"
#include "host/plugins/plugin_module.h"
#include "kit/text.h"

namespace ashlar::contract {
namespace {

Result<void> check_setting(const Descriptor& plugin, const std::string& given) {
    const std::string name = given.substr(0, given.find('='));
    if (name.size() == given.size())
        return fail(Code::invalid_request, kit::text("a setting must have the form NAME=VALUE, not ", given));
    const SettingSpec* end = plugin.settings + plugin.settings_count;
    const SettingSpec* spec = std::find_if(plugin.settings, end, [&](const SettingSpec& s) { return name == s.name; });
    if (spec == end)
        return fail(Code::invalid_request, kit::text("the plugin ", plugin.name, " has no setting ", name));
    auto value = host::parse_setting(*spec, std::string_view(given).substr(name.size() + 1));
    if (!value) return fail(Code::invalid_request, kit::text("setting ", name, ": ", value.error().detail));
    return {};
}

}  // namespace

Result<PluginFile> open_plugin(const std::string& path, const std::vector<std::string>& settings) {
    std::error_code unknown;
    const std::filesystem::path module = std::filesystem::absolute(path, unknown).lexically_normal();
    const std::string stem = module.stem();
    const auto* kind = std::ranges::find_if(
        host::all_kinds, [&](PluginKind one) { return stem.starts_with(kit::text(host::kind_name(one), "_")); });
    if (kind == std::end(host::all_kinds) || module.extension() != ".so")
        return fail(Code::invalid_request, kit::text("a plugin file must be named KIND_NAME.so, such as "
                                                     "storage_engine_lsm.so, not ",
                                                     module.filename().string()));
    const auto plugin = host::load_module(module, *kind, stem.substr(host::kind_name(*kind).size() + 1));
    if (!plugin) return plugin.error();
    for (const std::string& setting : settings)
        if (auto good = check_setting(**plugin, setting); !good) return good.error();
    return PluginFile{module, *plugin};
}

}  // namespace ashlar::contract
