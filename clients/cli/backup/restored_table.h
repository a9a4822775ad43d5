// One table of a backup on its way into the cluster: its name there, its settings, and what becomes of its records.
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

    /// Asks whether the table is there, and whether it has entries.
    Result<Done> look();
    /// Creates it where it is missing.
    Result<Done> create();
    Target& target() { return target_; }

    const BackupTable& from;
    const std::string name;
    bool exists = false;
    bool has_entries = false;
    bool is_serial = false;
    bool read_only = false;  ///< while its keys are restored
    Habits habits;
    Restorer restorer;

    /// Until there are enough of them.
    Records plain, slow;
    std::size_t bytes = 0;

    std::int64_t records = 0;    ///< read from the backup
    std::int64_t unchanged = 0;  ///< had the backup's value already
    // Without --overwrite.
    std::int64_t updated = 0;     ///< had an older value, which the backup's replaces
    std::int64_t kept = 0;        ///< had another value
    std::int64_t kept_older = 0;  ///< of these: the value is older than the backup's
    std::int64_t withdrawn = 0;   ///< got one, or were removed, in the moment they were restored
    std::int64_t removed = 0;     ///< had been removed
    std::int64_t rewritten = 0;   ///< were written or removed by others after they had been restored
    // With --overwrite.
    std::int64_t replaced = 0, returned = 0;
    std::int64_t differing = 0;  ///< did not have the value when read again
    std::string differing_example;
    Tally tally;

private:
    Session& session_;
    Import wanted_;
    Target target_;
};

}  // namespace ashlar::cli::backup
