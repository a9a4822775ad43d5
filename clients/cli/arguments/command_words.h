// Normalises the words of a command line before CLI11 parses them.
//
// CLI11 would treat the word after "--name=" as the value, and does not name an unknown command in its error. This
// class therefore makes each value a separate word, even an empty one. It also resolves command aliases, and reports
// unknown commands and options with a suggestion.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>

#include "common/result.h"

namespace ashlar::cli {

class Words {
public:
    explicit Words(CLI::App& app) : app_(&app) {}

    /// `typed` holds the arguments without the program's name.
    Result<std::vector<std::string>> read(const std::vector<std::string>& typed);
    /// After read(), returns the chosen command, such as "ashlar table create".
    std::string verb() const;
    const CLI::App& app() const { return *app_; }
    /// Finds an option of the chosen command or of its parents, by its current or its released name.
    CLI::Option* find(const std::string& name) const;

private:
    CLI::Option* find_declared(const std::string& name) const;
    std::optional<Failure> read_long_option(const std::vector<std::string>& typed, std::size_t& at);
    std::optional<Failure> read_short_option(const std::vector<std::string>& typed, std::size_t& at);
    std::optional<Failure> read_word(const std::string& word);
    /// Consumes the next word as the option's value.
    std::optional<Failure> read_next_value(const std::string& name, const std::vector<std::string>& typed,
                                           std::size_t& at);
    std::optional<Failure> add_value(const std::string& name, const std::string& value);
    /// Records the option, and returns true if it was given before and may not be repeated.
    bool is_again(const CLI::Option& option);
    Failure unknown_option(const std::string& name) const;
    /// Returns a hint if the command was selected by a former name that means something else in other stores.
    std::string other_meaning() const;

    CLI::App* app_;           ///< The innermost command found so far.
    std::string typed_verb_;  ///< The word that selected that command, in lower case.
    std::vector<std::string> out_;
    std::set<const CLI::Option*> given_;
    bool several_ = false;        ///< The last option accepts several values.
    std::int64_t values_ = 0;     ///< The number of positional arguments so far.
    bool help_ = false;           ///< The word "help" was given, which stands for --help.
    bool needs_no_verb_ = false;  ///< --help or --version was given, so no command is required.
};

/// Whether the command line contains --json. This also works on a command line that cannot be parsed.
bool asks_for_json(const std::vector<std::string>& typed);

}  // namespace ashlar::cli
