// When a mirror's target is promoted in a failover, a promotion note with the times of the failover is stored in the
// table `ashlar-mirrors`. A later mirror or plan between the same two tables uses these times to tell which writes both
// tables have, and which only one of them has.
//
// A note has the form of a mirror record for a table that does not exist, so that nodes and older mirrors ignore it.
#pragma once

#include "mirror/record.h"

namespace ashlar::cli::mirror {

/// Builds the note for a table that is being promoted, from the records of its mirrors. `records` must not be empty.
Record promotion_note(std::vector<Record> records, const TableState& target);
/// Returns when the tables of `own` diverged, or nothing if no promotion links them. The times are 0 if there may have
/// been a failover whose record is gone. Fails if the records of a promoted table's cluster cannot be read.
Result<std::optional<Fork>> find_fork(Link& link, const Record& own, RecordStore& at_source, RecordStore& at_target);

/// Waits until new request IDs are later than a mirror's last copies to a serial table, which are dated ahead. Call it
/// after a table has been opened to clients, and before reporting that.
void outwait_last_copies();

}  // namespace ashlar::cli::mirror
