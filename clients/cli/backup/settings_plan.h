// Plans what a restore changes besides keys: tables, their settings, permissions and revocations. Performs no I/O.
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

/// The target cluster of a restore, and the user who runs the restore.
struct Destination {
    struct Table {
        const BackupTable* from = nullptr;
        std::string name;
        std::optional<kit::TableSettings> settings;  ///< Empty if the restore creates the table.
        bool is_unused = false;                      ///< The table holds nothing but what this restore has written.
        bool had_crdts = false;                      ///< The table in the backup is a CRDT table.
    };
    std::vector<Table> tables;
    std::optional<kit::ClusterSettings> cluster;  ///< Empty if the user lacks permission or the nodes are too old.
    bool is_backed_up_cluster = false;
    kit::CertificateId user;  ///< All fields are empty without TLS.
    bool user_is_node = false;
    bool supports_tokens = false;
};

struct SettingChange {
    enum class Step {
        revoke,  ///< Comes first, so that no revoked certificate ever reads restored data.
        create,  ///< Creates a table, whose settings are listed in `to`.
        access,  ///< Sets all permissions at once, before the keys, so that applications can write meanwhile.
        alter,
        freeze,  ///< Makes a table read-only or tightens its quota, after its keys are restored.
    };
    Step step = Step::alter;
    std::string table;  ///< Empty for a cluster setting.
    std::string setting;
    std::string from, to;  ///< The old and new values, spelt as on a command line.
    std::string edit;      ///< The text to send: `to`, or an edit such as "+ann,-bob" for a list.

    /// Describes the change, for example "table carts: readers: add web, remove report".
    std::string text() const;
};

struct SettingsPlan {
    std::vector<SettingChange> changes;
    std::vector<std::string> notes;  ///< Sentences that explain what will differ from the backup, and why.

    /// Whether the table is read-only and this plan leaves it so, in which case it will reject the restored keys.
    bool stays_read_only(const Destination::Table& table) const;
};

/// Plans the changes of a restore. `revoked` has the revocations to restore, and `now_s` is the Unix time.
Result<SettingsPlan> plan_settings(const Manifest& manifest, const kit::Names& revoked, const BackupRestore& wanted,
                                   const Destination& destination, std::int64_t now_s);

/// The cluster's settings as the backup recorded them.
Result<kit::ClusterSettings> cluster_settings_in(const Manifest& manifest);

}  // namespace ashlar::cli::backup
