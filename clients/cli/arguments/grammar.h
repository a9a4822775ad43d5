// Builds CLI11's command tree from the command descriptions (verb.h), and parses the command line.
//
// CLI11 is slow to compile, so it is precompiled and only the files that include this header use it. read() catches
// CLI11's exceptions.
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
    /// Takes the TLS directory from the environment, unless --tls-dir or ASHLAR_TLS_BUNDLE was given.
    void read_tls_variables();

    CLI::App app_;
    Verb verbs_;
    const Verb* chosen_ = nullptr;
    std::map<const CLI::Option*, Offers> offers_;
    TypedCommon common_;
    Order order_;
};

}  // namespace ashlar::cli
