// Implements `ashlard --read-backup DIR`, which reads the entries of a backup for `ashlar backup` according to a plan
// on standard input.
//
// It opens each node's files with the storage engine that wrote them, merges the replicas of each key, and writes every
// key that has a value to standard output, in the engine's order. It needs no configuration, opens no port and changes
// nothing. The output format is described in backup_reader.cc, and clients/cli/backup/entry_stream.h parses it.
#pragma once

#include "host/config/flags.h"

namespace ashlar::server {

/// Returns the exit code. An error is reported as the last frame of the output.
int read_backup(const host::Flags& flags);

}  // namespace ashlar::server
