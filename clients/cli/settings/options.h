// Generates a command's options from the definitions of settings (kit/setting.h).
#pragma once

#include "arguments/aliases.h"
#include "arguments/argument_values.h"
#include "arguments/verb.h"
#include "kit/setting_text.h"

namespace ashlar::cli {

enum class Sets : std::uint8_t { of_new_one, of_existing_one };

/// The values that the user gives are stored in `typed`, and are validated before any node is contacted.
template <class Owner, std::size_t count>
void setting_options(Verb& verb, const kit::Setting<Owner> (&rows)[count], Sets sets, kit::SettingTexts& typed) {
    for (const kit::Setting<Owner>& row : rows) {
        if (row.use == kit::Use::derived || row.use == kit::Use::managed) continue;
        if (sets == Sets::of_existing_one && row.is_fixed()) continue;
        const std::string name(row.name), about(row.about), option = option_of_setting(name);
        auto& text = verb.keep<std::string>();
        auto& is_on = verb.keep<std::optional<bool>>();
        auto& is_emptied = verb.keep<bool>();
        if (row.is_switch())
            verb.option(option, &is_on, about);
        else
            verb.option(option, &text, about + (row.is_list() ? " (a,b replaces the list; +a,-b edits it)" : ""));
        // An empty value is rejected because it may come from an unset shell variable, so clearing a list needs its own
        // flag.
        if (row.is_list() && sets == Sets::of_existing_one)
            verb.option("--no-" + option.substr(2), &is_emptied, "Clear the " + option + " list").excludes(option);
        verb.check([&, name](const Common&) {
            if (is_on) typed[name] = kit::text(*is_on);
            if (name == "read" || name == "write") text = level_in_lower_case(text);
            if (!text.empty() || is_emptied) typed[name] = text;
            return std::nullopt;
        });
    }
    verb.check([&](const Common&) -> std::optional<Failure> {
        Owner trial;
        for (const auto& [name, text] : typed) {
            // The setting is checked under the name of its option, which the error then uses.
            const std::string option = option_of_setting(name);
            kit::Setting<Owner> renamed[] = {*kit::setting_named(rows, name)};
            renamed[0].name = option;
            if (const auto good = kit::apply_texts(renamed, {{option, text}}, trial); !good)
                return misused(good.error().detail);
        }
        return std::nullopt;
    });
}

}  // namespace ashlar::cli
