// The words of a command line, made plain before CLI11 reads them.
//
// CLI11 takes the next word for the value of "--name=" and has no name for a verb that it does not know. Here each
// value becomes a word of its own, empty ones too; common words stand for the verbs that they mean elsewhere; and what
// is no verb or option is named, with what was likely meant.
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

    /// All but the program's name.
    Result<std::vector<std::string>> read(const std::vector<std::string>& typed);
    /// "ashlar table create", once they are read.
    std::string verb() const;
    const CLI::App& app() const { return *app_; }
    /// An option of the verb, or of what stands above it, by its current or its released name.
    CLI::Option* find(const std::string& name) const;

private:
    CLI::Option* find_declared(const std::string& name) const;
    std::optional<Failure> take_long(const std::vector<std::string>& typed, std::size_t& at);
    std::optional<Failure> take_short(const std::vector<std::string>& typed, std::size_t& at);
    std::optional<Failure> take_word(const std::string& word);
    /// The option's value is the next word.
    std::optional<Failure> take_next(const std::string& name, const std::vector<std::string>& typed, std::size_t& at);
    std::optional<Failure> take_value(const std::string& name, const std::string& value);
    /// Whether an option that is taken once was there before.
    bool is_again(const CLI::Option& option);
    Failure unknown_option(const std::string& name) const;

    CLI::App* app_;           ///< the verb so far
    std::string typed_verb_;  ///< the word that chose it, in lower case
    std::vector<std::string> out_;
    std::set<const CLI::Option*> given_;
    bool several_ = false;     ///< the last option takes further words, too
    std::int64_t values_ = 0;  ///< words that are no verb and no option
    bool help_ = false;        ///< the word, which stands for --help of what follows
    bool told_ = false;        ///< an option that is answered without a verb
};

/// Whether a command line that may be wrong asks for JSON.
bool asks_for_json(const std::vector<std::string>& typed);

}  // namespace ashlar::cli
