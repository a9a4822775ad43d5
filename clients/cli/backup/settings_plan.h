// What a restore changes besides keys: tables, their settings, permissions and revocations. Pure.
//
// The plan is worked out before anything is changed, so that it can be shown first, and so that a restore which would
// lock out the user who runs it is refused while the cluster is still untouched.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "backup/manifest.h"
#include "backup/options.h"
#include "kit/cluster_settings.h"
#include "kit/revocation.h"
#include "kit/table_settings.h"

namespace ashlar::cli::backup {

/// The cluster that is restored into, and the user who does it.
struct Destination {
    struct Table {
        const BackupTable* from = nullptr;
        std::string name;
        std::optional<kit::TableSettings> settings;  ///< empty: the restore creates the table
        bool is_unused = false;                      ///< it holds nothing but what this restore has written
    };
    std::vector<Table> tables;
    std::optional<kit::ClusterSettings> cluster;  ///< empty: the user may not see them, or the nodes have none
    bool is_backed_up_cluster = false;
    kit::CertificateId user;  ///< all empty without TLS
    bool user_is_node = false;
};

struct SettingChange {
    enum class Step {
        revoke,  ///< first, so that no revoked certificate ever reads restored data
        create,  ///< `to` lists the settings of the new table
        access,  ///< all in one call, before the keys, so that applications may write meanwhile
        alter,
        freeze,  ///< makes the table read-only or limits its size, after its keys
    };
    Step step = Step::alter;
    std::string table;  ///< empty: the cluster
    std::string setting;
    std::string from, to;  ///< as on a command line
    std::string edit;      ///< what to send: `to`, or "+ann,-bob" for a list

    /// "table carts: readers: add web, remove report"
    std::string text() const;
};

struct SettingsPlan {
    std::vector<SettingChange> changes;
    std::vector<std::string> notes;  ///< sentences about what is not as in the backup, and why

    /// Whether the table refuses writes while its keys are restored.
    bool stays_read_only(const Destination::Table& table) const;
};

/// `revoked` has the revocations to restore, and `now_s` is the time in seconds since 1970.
Result<SettingsPlan> plan_settings(const Manifest& manifest, const kit::Names& revoked, const BackupRestore& wanted,
                                   const Destination& destination, std::int64_t now_s);

/// The cluster's settings as the backup recorded them.
Result<kit::ClusterSettings> cluster_settings_in(const Manifest& manifest);

}  // namespace ashlar::cli::backup
