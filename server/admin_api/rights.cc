// The admin methods for cluster settings and users: set_cluster, describe_cluster, history and unnamed_uses.
#include "host/os/clocks.h"
#include "kit/quoted_name.h"
#include "kit/setting_text.h"
#include "server/admin_api/confirmation.h"
#include "server/admin_api/method_kinds.h"
#include "server/tokens/misplaced_tokens.h"
#include "server/tokens/token_entry.h"
#include "setting_facts.h"

namespace ashlar::server {
namespace {

Result<port::AdminCall> set_cluster_call(const thrift::SetClusterRequest& asked) {
    port::AlterCluster out{texts_of(asked.settings), {}, asked.anyway};
    for (const thrift::TableSettings& table : asked.tables) out.tables[table.name] = texts_of(table.settings);
    // Check this before the call reaches the audit log, so that a secret that was sent by mistake is not logged.
    if (const auto tokens = out.settings.find("tokens"); tokens != out.settings.end())
        if (auto good = check_token_edit(tokens->second); !good) return good.error();
    if (auto good = check_no_tokens(out.settings); !good) return good.error();
    for (const auto& [table, settings] : out.tables)
        if (auto good = check_no_tokens(settings); !good) return good.error();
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
