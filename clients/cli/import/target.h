// The table an import goes into: whose it is, and made where it is missing and the file, or the user, says how.
#pragma once

#include <string>

#include "connection/session.h"
#include "import/options.h"
#include "import/state.h"
#include "settings/table_facts.h"

namespace ashlar::cli::import {

class Target {
public:
    Target(Session& session, const Import& wanted) : session_(session), wanted_(wanted) {}

    /// Greets a node and asks what there is.
    Result<Done> look();
    /// `settings`: JSON text from an export, or empty.
    Result<Done> prepare(const std::string& settings);

    std::size_t entry_bytes_max() const { return static_cast<std::size_t>(std::max(0, hello_.entry_bytes_max)); }
    std::size_t batch_max() const { return static_cast<std::size_t>(std::max(0, hello_.batch_max)); }
    /// Whether operations have an effect there; nothing where only trying tells.
    std::optional<bool> merges() const;
    const TableFacts& facts() const { return facts_; }
    const Place& place() const { return place_; }
    /// Whether a key is there; a node that does not say is no reason to believe that it is gone.
    bool may_have(const std::string& key);

private:
    Result<Done> make(const boost::json::object& settings);
    Result<Done> wait_until_served();
    void compare(const boost::json::object& settings);

    Session& session_;
    const Import& wanted_;
    thrift::HelloResponse hello_;
    TableFacts facts_;
    Place place_;
};

}  // namespace ashlar::cli::import
