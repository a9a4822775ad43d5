// Builds CLI11's command tree from the verbs (verb.h), and parses a command line into an Order.
//
// CLI11 is a large header, so only the files that include this one use it, in precompiled form. read() catches its
// exceptions.
#pragma once

#include <map>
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
    /// Prints the shell completions for the words typed so far (see completion.h).
    int complete(const std::vector<std::string>& typed, Output& out);

private:
    /// A verb without a footer of its own shows `inherited_footer`. Examples are not inherited.
    void add(CLI::App& parent, const Verb& verb, const std::string& inherited_footer);
    void add(CLI::App& app, const Option& option);
    /// Falls back on the variables that name a directory of certificates, unless an option or a bundle overrides them.
    void read_tls_variables();

    CLI::App app_;
    Verb verbs_;
    const Verb* chosen_ = nullptr;
    std::map<const CLI::Option*, Offers> offers_;
    TypedCommon common_;
    Order order_;
};

}  // namespace ashlar::cli
