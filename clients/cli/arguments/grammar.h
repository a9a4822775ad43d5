// The grammar of the command line: makes CLI11's tree of the verbs (verb.h), and turns what was typed into an Order.
//
// Only the files that include this one know CLI11, a large header, which they take precompiled. Its exceptions stop in
// read().
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>

#include "arguments/argument_values.h"
#include "arguments/arguments.h"
#include "arguments/verb.h"
#include "output/output.h"

namespace ashlar::cli {

class Grammar {
public:
    Grammar();

    Reading read(int count, char** arguments);
    /// See completion.h.
    int complete(const std::vector<std::string>& typed, Output& out);

private:
    void add(CLI::App& parent, const Verb& verb);
    void add(CLI::App& app, const Option& option);

    CLI::App app_;
    Verb verbs_;
    const Verb* chosen_ = nullptr;
    std::map<const CLI::Option*, Offers> offers_;
    TypedCommon common_;
    Order order_;

    // For the verbs of parsed_command.h, which grammar_*.cc describe to CLI11 itself.
    using Finish = std::function<Result<Command>()>;
    void add_ring();
    void add_table();
    void add_keys();
    template <class Number>
    static CLI::Option* number_option(CLI::App* sub, const std::string& names, Number& target, const std::string& about,
                                      std::int64_t first, std::int64_t last) {
        return sub->add_option(names, target, about)->transform(whole_number(first, last));
    }
    static CLI::Validator whole_number(std::int64_t first, std::int64_t last);
    static void either_option(CLI::App* sub, const std::string& name, std::optional<bool>& target,
                              const std::string& about);
    static void table_settings(CLI::App* sub, TypedTable& typed);
    CLI::App* verb(CLI::App& parent, const std::string& name, const std::string& about, Finish finish);
    std::int32_t deadline_ms(std::int64_t usual_ms);
    Finish finish_;
};

}  // namespace ashlar::cli
