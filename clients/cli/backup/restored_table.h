// The state of one table during a restore: its name in the cluster, its settings and the counts of its records.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "backup/manifest.h"
#include "import/restore.h"
#include "import/target.h"

namespace ashlar::cli::backup {

class RestoredTable {
public:
    using Habits = import::Habits;
    using Records = std::vector<import::Record>;
    using Restorer = import::Restorer;
    using Tally = import::Tally;
    using Target = import::Target;

    RestoredTable(Session& session, const BackupTable& from, const std::string& name,
                  const thrift::RequestOptions& options);

    /// Finds out whether the table exists and whether it has entries.
    Result<Done> look();
    /// Creates the table if it does not exist.
    Result<Done> create();
    Target& target() { return target_; }

    const BackupTable& from;
    const std::string name;
    bool exists = false;
    bool has_entries = false;
    bool is_serial = false;
    bool read_only = false;  ///< The table rejects writes during the restore.
    Habits habits;
    Restorer restorer;

    /// Records that are queued until a batch is full. `slow` holds the records with siblings or CRDT values, which take
    /// several writes each (see import::Restorer), and `plain` holds the rest.
    Records plain, slow;
    std::size_t bytes = 0;

    std::int64_t records = 0;    ///< Records read from the backup.
    std::int64_t unchanged = 0;  ///< Keys that already had the backup's value.
    // The following counts of keys apply without --overwrite.
    std::int64_t updated = 0;     ///< The backup's value replaced an older one.
    std::int64_t kept = 0;        ///< The key had a different value, which was kept.
    std::int64_t kept_older = 0;  ///< How many of the `kept` values are older than the backup's.
    std::int64_t withdrawn = 0;   ///< Another client wrote or removed the key concurrently with the restore.
    std::int64_t removed = 0;     ///< The key had been removed, and was not restored.
    std::int64_t rewritten = 0;   ///< Another client wrote or removed the key after it was restored.
    // With --overwrite, `replaced` counts the keys that had a different value, and `returned` those that had been
    // removed.
    std::int64_t replaced = 0, returned = 0;
    std::int64_t differing = 0;  ///< Keys that did not have the backup's value when they were read back.
    std::string differing_example;
    Tally tally;

private:
    Session& session_;
    Import wanted_;
    Target target_;
};

}  // namespace ashlar::cli::backup
