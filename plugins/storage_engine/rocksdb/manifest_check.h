// Verifies the checksums of a manifest, which RocksDB itself does only when it opens the database.
#pragma once

#include "ashlar/types.h"

namespace ashlar::rocks {

inline bool is_manifest(View name) {
    return name.starts_with("MANIFEST");
}

/// Whether the bytes consist of complete records in RocksDB's log format, all with valid checksums.
bool are_records_intact(View bytes);

}  // namespace ashlar::rocks
