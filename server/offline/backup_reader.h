// Reads the entries of a backup for `ashlar backup`: ashlard --read-backup DIR, with a plan on standard input.
//
// Opens the files of each node with the storage engine that wrote them, joins what the replicas have of a key, and
// writes each key that has a value to standard output, in the engine's order. It needs no configuration, opens no port
// and changes nothing. The form of the output is described in backup_reader.cc; clients/cli/backup/entry_stream.h reads
// it.
#pragma once

#include "host/config/flags.h"

namespace ashlar::host {

/// Returns the exit code. What went wrong is the last thing in the output.
int read_backup(const Flags& flags);

}  // namespace ashlar::host
