#include "backup/this_cluster.h"

#include "import/batch.h"
#include "settings/table_facts.h"

namespace ashlar::cli::backup {

std::optional<ThisCluster> this_cluster(Session& session, bool restores) {
    ThisCluster out;
    Result<thrift::HelloResponse> hello = failed("not asked");
    // Skip the client port if only --admin was given, because the default endpoint may belong to another cluster.
    if (restores || !session.data_route.is_usual || session.admin_route.is_usual)
        hello = session.data.ask(Repeat::elsewhere, &thrift::AshlarClient::hello);
    if (hello) {
        out.name = hello->cluster;
        out.id = hello->cluster_id;
        for (std::string& node : ring_nodes(session)) out.nodes.insert(std::move(node));
    }
    const auto status = session.admin.ask(Repeat::elsewhere, &thrift::AshlarAdminClient::status);
    // The client and admin addresses are given separately, so they may belong to different clusters.
    if (status && status->epoch > 0 && (!hello || out.nodes.contains(status->node))) {
        out.name = status->cluster;
        if (out.id.empty()) out.id = status->cluster_id;
        for (const thrift::NodeStanding& node : status->nodes) {
            if (!node.member) continue;
            out.nodes.insert(node.node);
            out.node_names.insert(node.name);
        }
        out.began_us = import::now_us() - status->uptime_s * 1'000'000;
    }
    if (out.nodes.empty()) return std::nullopt;
    return out;
}

}  // namespace ashlar::cli::backup
