// The admin calls that the core serves itself, and their answers. They change tables and settings.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "kit/cluster_settings.h"
#include "port/admin_request.h"

namespace ashlar::port {

/// Returns "table 'NAME'" for Need::what. The name comes from a client, so it is truncated and quoted.
std::string table_words(View name);

struct CreateTable {
    Table table;  ///< It has no ID yet. Fields that equal those of kit::unsaid_table() get their defaults.
    Need need() const;
};
struct DropTable {
    std::string name;
    Need need() const;
};
struct AlterTable {
    std::string name;
    kit::SettingTexts settings;
    bool anyway = false;  ///< Applies the change even if a client would lose access.
    Need need() const;
};
struct RenameTable {
    std::string name;
    std::string new_name;
    std::string move_existing_to{};  ///< If not empty, an existing table called `new_name` is renamed to this.
    bool force = false;              ///< The two tables may differ in their permissions and deletion protection.
    Need need() const;
};
/// Changes the cluster's settings, and in the same epoch any table settings that move no data.
struct AlterCluster {
    kit::SettingTexts settings;
    std::map<std::string, kit::SettingTexts> tables{};
    bool anyway = false;
    Need need() const;
};
/// Asks all members which users have made requests without a grant.
struct AskUnnamed {
    Need need() const;
};

/// Reports which members have applied a change of settings, with any notes for the operator.
struct Confirmation {
    std::uint32_t members = 0;             ///< The number of members that were asked to confirm.
    std::vector<std::string> unconfirmed;  ///< The names of the members that did not confirm.
    std::vector<std::string> notes;
};
/// The answer to creating, altering, renaming or dropping a table.
struct TableChanged {
    Table table;
    Confirmation confirmation{};
};
struct ClusterChanged {
    kit::ClusterSettings settings;
    Confirmation confirmation;
};
/// The requests that one user has made without a grant, summed over all members.
struct UnnamedUse {
    std::string user;   ///< Empty for an anonymous client.
    std::string table;  ///< Empty for a cluster permission.
    kit::Rights right = kit::right::none;
    std::uint64_t times = 0;
    Duration ago{0};      ///< The time since the last such request.
    std::string address;  ///< The client address of the last such request.
};
struct UnnamedUses {
    std::vector<UnnamedUse> uses;
    std::vector<std::string> silent;  ///< The names of the members that did not respond.
    bool are_counted = false;         ///< False before the first grant, when nothing is counted.
};

}  // namespace ashlar::port
