// Determines which cluster a backup belongs to when several clusters share a store. Performs no I/O.
//
// Cluster names are often equal, so backups are matched by the random ID that a cluster gets with its first ring. A
// backup from 0.6.0 or earlier has no ID, and belongs to the cluster that has the same name and one of its nodes.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "backup/manifest.h"

namespace ashlar::cli::backup {

struct Cluster {
    std::string name;
    std::string id;                    ///< 16 hex digits. Empty if the release is too old to report an ID.
    std::set<std::string> nodes;       ///< The IDs of all known nodes.
    std::set<std::string> node_names;  ///< The names of the nodes when the cluster was last seen.

    bool has(const Manifest& manifest) const;
    /// Whether the text of a damaged manifest contains the ID of this cluster or of one of its nodes.
    bool is_named_in(const std::string& text) const;
};

/// The cluster that the command is connected to.
struct ThisCluster : Cluster {
    std::int64_t began_us = 0;  ///< The cluster has been running at least since this time. 0 if unknown.
};

/// Numbers the clusters that have backups in a store, and the connected cluster.
class Clusters {
public:
    explicit Clusters(const std::optional<ThisCluster>& here);

    /// Returns the number of the cluster that took this backup. Add the newest backups first, because an old backup
    /// without a cluster ID is recognised by the nodes that it shares with newer ones.
    std::size_t add(const Manifest& manifest);
    const Cluster& operator[](std::size_t number) const { return all_[number]; }
    /// Returns the clusters that have backups in the store, in the order in which they were added.
    std::vector<std::size_t> found() const;
    /// The number of the connected cluster, if a node answered.
    std::optional<std::size_t> here() const { return here_; }

    /// Finds the cluster that the --cluster argument (an ID or a name) refers to, or nothing if it has no backups. If
    /// several clusters have that name, returns the connected one, and fails if none of them is connected.
    Result<std::optional<std::size_t>> named(const std::string& text) const;
    /// For a new cluster without a backup, returns the cluster that it probably replaces, judging by the cluster name
    /// and then by the node names. Returns nothing unless exactly one cluster fits.
    std::optional<std::size_t> predecessor() const;
    /// Lists the clusters as --cluster accepts them, for example "east, 5f0c… (ashlar on n1, n2)".
    std::string text(const std::vector<std::size_t>& which) const;

private:
    std::deque<Cluster> all_;
    std::set<std::size_t> with_backups_;
    std::vector<std::size_t> order_;  ///< The elements of with_backups_, in the order in which they were added.
    std::optional<std::size_t> here_;
};

}  // namespace ashlar::cli::backup
