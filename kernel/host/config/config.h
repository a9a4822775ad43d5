// The effective configuration: the checked value of every setting, and where it was written.
//
// Made on the main thread before anything else; only lower() and take() change it later. make() reports all mistakes at
// once: an invalid_request with one line each, "origin: reason".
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
        std::string name;                    ///< such as "limits.entry_bytes"
        std::string text;                    ///< the effective value, as an operator would write it
        std::string origin;                  ///< "default", "file:line", "environment NAME", "command line"
        const Resource* resource = nullptr;  ///< set if a storage engine has declared it as memory or disk space
    };

    /// `written` in rising precedence: the last setting of a name wins. All names must be known and all values valid,
    /// also those that are overridden.
    static Result<Config> make(const ConfigSchema& schema, const std::vector<WrittenSetting>& written);

    /// The settings of a section. Aborts the process if the schema has no such section.
    const Settings& section(std::string_view name) const;
    const std::vector<Entry>& entries() const { return entries_; }
    const Entry& entry(std::string_view name) const;
    /// Returns the number of a setting, given its full name.
    std::int64_t number(std::string_view name) const;
    /// Returns the settings of this kind that the configured storage engine has declared.
    std::vector<const Entry*> engine_resources(Resource::Kind kind) const;
    /// A complaint about a valid value, with the place where it was written.
    std::string complaint(std::string_view name, std::string_view reason) const;
    /// Lines about settings that were written by a former name.
    const std::vector<std::string>& warnings() const { return warnings_; }

    /// Lowers a number that cannot be had as written; `why` becomes part of its origin. `text`: how an operator would
    /// write it, if not as a number.
    void lower(std::string_view name, std::int64_t number, std::string_view why, std::string text = {});
    /// Takes one setting over from another configuration of the same schema.
    void take(std::string_view name, const Config& from);

private:
    Entry& found(std::string_view name);
    void set(std::string_view name, Settings::Value value);

    std::map<std::string, Settings, std::less<>> sections_;
    std::vector<Entry> entries_;  ///< in the order of the schema
    std::vector<std::string> warnings_;
};

/// A setting that is needed before the whole schema is known: what was written last, or its default.
Config::Entry effective(const std::vector<WrittenSetting>& written, const ConfigSchema& schema, std::string_view name);

}  // namespace ashlar::host
