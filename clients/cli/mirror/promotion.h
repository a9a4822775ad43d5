// When a mirror's target is promoted in a failover, a promotion note with the times of the failover is stored in the
// table `ashlar-mirrors`. A later mirror between the same two tables uses these times to tell which writes both tables
// have, and which only one of them has.
//
// A note has the form of a mirror record for a table that does not exist, so that nodes and older mirrors ignore it.
#pragma once

#include "mirror/record.h"

namespace ashlar::cli::mirror {

/// Returns the made-up table name under which the promotion note of this table is stored.
std::string note_name(const std::string& table_id);
/// Builds the note for a table that is being promoted, from the records of its mirrors. `records` must not be empty.
Record promotion_note(std::vector<Record> records, const TableState& target);
/// Whether the new mirror `own` reverses an earlier one, as after a failover. This is the case if its source used to be
/// a copy of its target, directly or through other mirrors.
bool is_failback(const std::vector<Record>& source_records, const Record& own);
/// Returns when the tables of a new mirror diverged, according to the latest note that either cluster has about them.
std::optional<Fork> fork_in(const std::vector<Record>& records, const Record& own, const TableState& source);

/// Waits until new request IDs are later than a mirror's last copies to a serial table, which are dated ahead. Call it
/// after a table has been opened to clients, and before reporting that.
void outwait_last_copies();

}  // namespace ashlar::cli::mirror
