#include "backup/clusters.h"

#include <algorithm>

#include "kit/joined.h"
#include "output/byte_text.h"

namespace ashlar::cli::backup {

bool Cluster::has(const Manifest& manifest) const {
    if (!id.empty() && !manifest.cluster_id.empty()) return id == manifest.cluster_id;
    return name == manifest.cluster &&
           std::ranges::any_of(manifest.nodes, [this](const BackupNode& node) { return nodes.contains(node.id); });
}

bool Cluster::is_named_in(const std::string& text) const {
    return (!id.empty() && text.find(id) != std::string::npos) ||
           std::ranges::any_of(nodes, [&](const std::string& node) { return text.find(node) != std::string::npos; });
}

Clusters::Clusters(const std::optional<ThisCluster>& here) {
    if (!here) return;
    all_.push_back(*here);
    here_ = 0;
}

std::size_t Clusters::add(const Manifest& manifest) {
    auto at = std::ranges::find_if(all_, [&](const Cluster& one) { return one.has(manifest); });
    if (at == all_.end()) at = all_.insert(at, Cluster{manifest.cluster, manifest.cluster_id, {}, {}});
    const auto number = static_cast<std::size_t>(at - all_.begin());
    if (at->id.empty()) at->id = manifest.cluster_id;
    for (const BackupNode& node : manifest.nodes) at->nodes.insert(node.id);
    if (with_backups_.insert(number).second) {
        order_.push_back(number);
        if (number != here_)
            for (const BackupNode& node : manifest.nodes) at->node_names.insert(node.name);
        if (number != here_) at->node_names.insert(manifest.missing.begin(), manifest.missing.end());
    }
    return number;
}

std::vector<std::size_t> Clusters::found() const {
    return order_;
}

Result<std::optional<std::size_t>> Clusters::named(const std::string& wanted) const {
    std::vector<std::size_t> out;
    for (std::size_t number : order_)
        if (all_[number].id == wanted || all_[number].name == wanted) out.push_back(number);
    if (out.empty()) return std::optional<std::size_t>();
    if (here_ && std::ranges::find(out, *here_) != out.end()) return here_;
    if (out.size() == 1) return std::optional(out.front());
    return misused("several clusters are named " + wanted + ": " + text(out) +
                   ". Choose one by passing its ID to --cluster. For a cluster without an ID, specify the backup by "
                   "name (see ashlar backup list)");
}

std::optional<std::size_t> Clusters::predecessor() const {
    std::vector<std::size_t> left = order_;
    if (left.size() == 1) return left.front();
    if (!here_) return std::nullopt;
    const Cluster& here = all_[*here_];
    std::erase_if(left, [&](std::size_t number) { return all_[number].name != here.name; });
    if (left.size() == 1) return left.front();
    std::erase_if(left, [&](std::size_t number) { return all_[number].node_names != here.node_names; });
    return left.size() == 1 ? std::optional(left.front()) : std::nullopt;
}

std::string Clusters::text(const std::vector<std::size_t>& which) const {
    std::vector<std::string> out;
    for (std::size_t number : which) {
        const Cluster& one = all_[number];
        const auto namesakes = std::ranges::count(all_, one.name, &Cluster::name);
        const std::vector<std::string> nodes(one.node_names.begin(), one.node_names.end());
        out.push_back(namesakes == 1 ? one.name
                                     : (one.id.empty() ? "a cluster without an ID" : one.id) + " (" + one.name +
                                           " on " + kit::joined(nodes) + ")");
    }
    return escape(kit::joined(out));
}

}  // namespace ashlar::cli::backup
