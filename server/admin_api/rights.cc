// The admin methods for cluster settings and users: set_cluster, describe_cluster, history and unnamed_uses.
#include "host/os/clocks.h"
#include "kit/quoted_name.h"
#include "kit/setting_text.h"
#include "server/admin_api/confirmation.h"
#include "server/admin_api/decode_settings.h"
#include "server/admin_api/method_kinds.h"
#include "setting_facts.h"

namespace ashlar::server {
namespace {

Result<port::AdminCall> set_cluster_call(const thrift::SetClusterRequest& asked) {
    auto settings = decode_settings(asked.settings);
    if (!settings) return settings.error();
    port::AlterCluster out{std::move(*settings), {}, asked.anyway};
    for (const thrift::TableSettings& table : asked.tables) {
        auto of_table = decode_settings(table.settings);
        if (!of_table) return of_table.error();
        out.tables[table.name] = std::move(*of_table);
    }
    return port::AdminCall(std::move(out));
}

void fill_cluster_changed(const port::ClusterChanged& changed, thrift::ClusterResponse& answer) {
    answer.settings = facts_of(kit::texts_of(kit::cluster_settings, changed.settings));
    fill_confirmation(changed.confirmation, answer);
}

Result<void> fill_cluster_settings(const Asking& asking, const thrift::DescribeClusterRequest&,
                                   thrift::ClusterResponse& answer) {
    answer.settings = facts_of(kit::texts_of(kit::cluster_settings, asking.node.state().agreed.settings));
    answer.__set_clock_us(host::wall_now().us);
    return {};
}

Result<void> fill_history(const Asking& asking, const thrift::HistoryRequest&, thrift::HistoryResponse& answer) {
    for (const ledger::NotedChange& from : asking.node.state().agreed.history) {
        thrift::NotedChange& change = answer.changes.emplace_back();
        change.at_us = from.at.us;
        change.node = from.node;
        change.who = from.who;
        change.what = from.what;
        change.__set_user(kit::unquoted_name(from.who));
    }
    return {};
}

Result<port::AdminCall> unnamed_call(const thrift::UnnamedUsesRequest&) {
    return port::AdminCall(port::AskUnnamed{});
}

void fill_unnamed(const port::UnnamedUses& found, thrift::UnnamedUsesResponse& answer) {
    for (const port::UnnamedUse& from : found.uses) {
        thrift::UnnamedUse& use = answer.uses.emplace_back();
        use.user = from.user;
        use.table = from.table;
        use.right = kit::rights_text(from.right);
        use.times = static_cast<std::int64_t>(from.times);
        use.ago_s = from.ago.us / 1'000'000;
        use.address = from.address;
    }
    answer.silent = found.silent;
    answer.counted = found.are_counted;
}

constexpr AskedOfNode set_cluster_method{"set_cluster", &Api::set_cluster, &set_cluster_call, &fill_cluster_changed};
constexpr AnsweredHere cluster_method{"describe_cluster", &Api::describe_cluster, kit::right::status,
                                      "view the permissions of other users", &fill_cluster_settings};
constexpr AnsweredHere history_method{"history", &Api::history, kit::right::status, "view the change history",
                                      &fill_history};
constexpr AskedOfNode unnamed_method{"unnamed_uses", &Api::unnamed_uses, &unnamed_call, &fill_unnamed, seconds(4)};
constexpr const AdminMethod* rights_list[] = {&set_cluster_method, &cluster_method, &history_method, &unnamed_method};

}  // namespace

const AdminMethods rights_methods = rights_list;

}  // namespace ashlar::server
