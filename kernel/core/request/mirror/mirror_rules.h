// Decides who may write to a mirror's target table, and to the record of its state (docs/disaster_recovery.md).
//
// A target accepts writes only from mirrors, and once promoted only from other clients. A mirror of version 0.11.0 does
// not mark its writes, so it is stopped by rejecting the regular updates of its record. Event loop only.
#pragma once

#include "ledger/agreed.h"
#include "tables/catalogue.h"

namespace ashlar::request {

/// Whether a write has to pass admit_mirror_write().
inline bool concerns_mirrors(const tables::ServedTable& table, const port::Request& request) {
    return table.table->mirror_target || request.mirroring.is_mirror ||
           (table.is_serial() && table.table->name == kit::mirror_records_table);
}
port::Objection admit_mirror_write(tables::Catalogue& catalogue, WallTime now, const port::Table& table,
                                   const port::Request& request, View key);

/// Whether the item is a CRDT operation from a mirror. It carries a whole value, so it may exceed limits.entry_bytes.
bool is_whole_crdt(const port::Table& table, const port::Request& request, const port::Item& item);

/// Returns the target table to which the mirror record with this key belongs, or nullptr.
const port::Table* target_of_record(tables::Catalogue& catalogue, View key);

port::MirrorState mirror_state(const ledger::Agreed& state, const port::Table& table, WallTime now);

}  // namespace ashlar::request
