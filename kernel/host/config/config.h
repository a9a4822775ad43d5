// The effective configuration: the validated value of every setting, and where it was set.
//
// It is created on the main thread at startup, and afterwards only lower() and take() change it. make() reports all
// errors together in one invalid_request error, with a line of the form "origin: reason" for each.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "ashlar/result.h"
#include "ashlar/settings.h"
#include "host/config/config_schema.h"
#include "host/config/config_text.h"

namespace ashlar::host {

class Config {
public:
    struct Entry {
        std::string name;                    ///< The full name, such as "limits.entry_bytes".
        std::string text;                    ///< The effective value, as an operator would write it.
        std::string origin;                  ///< "default", "file:line", "environment NAME" or "command line".
        const Resource* resource = nullptr;  ///< Set if a storage engine declares the setting as memory or disk space.
    };

    /// Builds the configuration from `written`, in which later settings override earlier ones. All names must be known
    /// and all values valid, including the overridden ones.
    static Result<Config> make(const ConfigSchema& schema, const std::vector<WrittenSetting>& written);

    /// The settings of a section. Aborts the process if the schema has no such section.
    const Settings& section(std::string_view name) const;
    const std::vector<Entry>& entries() const { return entries_; }
    const Entry& entry(std::string_view name) const;
    /// Returns the numeric value of a setting, given its full name.
    std::int64_t number(std::string_view name) const;
    /// Returns the settings that the configured storage engine declares as a resource of this kind, such as memory.
    std::vector<const Entry*> engine_resources(Resource::Kind kind) const;
    /// Formats an error about a setting's value, prefixed with the place where the value was set.
    std::string complaint(std::string_view name, std::string_view reason) const;
    /// Warnings about settings that were given under a former name.
    const std::vector<std::string>& warnings() const { return warnings_; }

    /// Lowers a numeric setting whose configured value cannot be honoured, and appends `why` to its origin. `text` is
    /// the value as an operator would write it, if that is not a plain number.
    void lower(std::string_view name, std::int64_t number, std::string_view why, std::string text = {});
    /// Copies one setting from another configuration with the same schema.
    void take(std::string_view name, const Config& from);

private:
    Entry& found(std::string_view name);
    void set(std::string_view name, Settings::Value value);

    std::map<std::string, Settings, std::less<>> sections_;
    std::vector<Entry> entries_;  ///< In the order of the schema.
    std::vector<std::string> warnings_;
};

/// Looks up a setting before the plugins, and so the whole schema, are loaded. Returns the value that was set last, or
/// else the default.
Config::Entry effective(const std::vector<WrittenSetting>& written, const ConfigSchema& schema, std::string_view name);

}  // namespace ashlar::host
