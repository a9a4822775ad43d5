// The destination table of an import. Identifies its cluster, and creates the table if the file or the user asks for
// it.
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

    /// Fetches the node's limits, the cluster's identity and the table's settings.
    Result<Done> look();
    /// Creates the table if necessary. `settings` is the JSON text from an export, or empty.
    Result<Done> prepare(const std::string& settings);

    std::size_t entry_bytes_max() const { return static_cast<std::size_t>(std::max(0, hello_.entry_bytes_max)); }
    std::size_t merged_bytes_max() const { return static_cast<std::size_t>(std::max(0, hello_.merged_bytes_max)); }
    std::size_t batch_max() const { return static_cast<std::size_t>(std::max(0, hello_.batch_max)); }
    /// Whether the table is a CRDT table. Returns nothing if its settings are unknown.
    std::optional<bool> merges() const;
    /// Returns the separator of the table's key groups. Fails if it has none.
    Result<std::string> group_separator();
    const TableFacts& facts() const { return facts_; }
    const Place& place() const { return place_; }
    /// Whether the key exists. Also returns true if the node does not answer.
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
