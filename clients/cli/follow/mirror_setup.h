// Checks that a mirror is safe to start, and creates the tables that are missing at the target.
#pragma once

#include "follow/mirror_record.h"
#include "follow/options.h"

namespace ashlar::cli::follow {

struct MirrorTables {
    MirrorTable source, target;
    MirrorTable records;         ///< the table of the mirrors' records at the target
    MirrorTable source_records;  ///< the same at the source, where it need not exist
};

/// Identifies the tables, and returns the record of this mirror without a holder or a position.
Result<MirrorRecord> set_up_mirror(const Options& wanted, MirrorTables& tables);
/// Returns the tables of which the source is a mirror, directly or through others. Fails if the target is one of them.
Result<std::vector<std::string>> check_upstream(MirrorTables& tables);

}  // namespace ashlar::cli::follow
