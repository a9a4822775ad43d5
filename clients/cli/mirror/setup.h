// Checks that a mirror is safe to start, and creates the tables that are missing at the target.
#pragma once

#include "follow/options.h"
#include "mirror/comparison.h"
#include "mirror/record.h"
#include "mirror/remote_feed.h"

namespace ashlar::cli::mirror {

/// Access to the mirror's source and target clusters: their tables, the change feed and the mirror records.
struct Remotes {
    Remotes(const follow::Options& wanted, Session& at_source, Session& at_target);

    RemoteTable source, target;
    RemoteFeed feed;
    RemoteRecords records;
    RemoteRecords source_records, target_records;  ///< The records of all tables of each cluster.
    bool may_read_source_records = true;
};

/// Connects to a table that must exist.
Result<Done> open_table(Link& link, Side side, RemoteTable& table);
/// Looks up both tables, and what their mirror or a promotion has recorded about their common past.
Result<Baseline> open_comparison(const Share& share, Remotes& remotes, Link& link);
Result<Findings> compare_remotes(const Share& share, Link& link, Baseline baseline, const DifferenceHandler& on_batch);
/// Describes how the target's settings differ from the source's, apart from its replicas. It gives up quickly.
Result<std::string> other_settings(Remotes& remotes);
/// Checks and prepares both tables, and returns a new record for this mirror, with no lock holder or progress yet.
Result<Record> set_up_mirror(const follow::Options& wanted, Remotes& remotes, Link& link);
/// Returns the tables of which the source is a mirror, directly or through others. Fails if the target is one of them.
Result<std::vector<std::string>> check_upstream(Remotes& remotes, Link& link);

}  // namespace ashlar::cli::mirror
