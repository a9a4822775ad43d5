// Blocks that cannot be read any more: which there are, and what must be hidden so that they stand in nobody's way.
//
// Pure. The functions that only look at a version may run on any thread, and the others on the loop.
#pragma once

#include <vector>

#include "ashlar/storage_engine.h"
#include "purge_permits.h"
#include "range_tombstones.h"
#include "version.h"

namespace ashlar::lsm {

/// The bad blocks that reads have met and no range tombstone covers. A file that cannot be opened has one for each
/// table.
std::vector<BadBlock> bad_blocks_of(const Version& version);

/// The faults of a file that are I/O errors and that no range tombstone covers, whether or not they count as lost.
bool has_read_errors(const Version& version, const Table& table);
std::vector<Fault> read_errors_of(const Version& version, const Table& table);
/// Returns one block for each file with an I/O error that has neither passed nor lasted long enough yet.
std::vector<BadBlock> undecided_blocks_of(const Version& version);

/// Lets the damaged files be written anew whose bad blocks have all been hidden.
void forgive_deleted(const Version& version);

/// Blocks side by side become one range tombstone: every read looks at each, and of a file that was cut there are
/// thousands.
void add_range_tombstone(std::vector<RangeTombstone>& range_tombstones, const RangeTombstone& range_tombstone);

/// The file a bad block stands in; not_found: none of the version.
Result<TablePtr> file_of(const Version& version, const BadBlock& bad);
/// See StorageEngine::table_of.
TableId table_of_block(const Version& version, const BadBlock& bad);

/// Hides the block, and what is older than it or than the newest permission to forget: a tombstone in it may have
/// outlived all others, and what it covered must not be seen again (every owner was proven to hold all there was when
/// that permission was given). Files that have been rewritten since then may still contain such entries, so each of
/// them gets a range tombstone of its own. Fails as StorageEngine::give_up says.
Result<std::vector<RangeTombstone>> range_tombstones_for(const Version& version, const Table& table,
                                                         const BadBlock& bad, const PurgePermits& permits);

/// Returns the entries of the memtables that a new range tombstone would divide: each was joined from writes before and
/// after the tombstone's sequence. Such an entry stays visible as a whole, but a replay of the commit log would drop
/// its earlier writes. The result points into the memtables of `moment`.
std::vector<Write> entries_divided_by(const RangeTombstone& range_tombstone, const Moment& moment);

}  // namespace ashlar::lsm
