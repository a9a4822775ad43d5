// Verifies the checksums of all files.
#pragma once

#include <memory>
#include <vector>

#include "ashlar/storage_engine.h"

namespace ashlar::rocks {

class Database;

/// Verifies the commit logs, the manifest and the file CURRENT, whose damage RocksDB's own checks would miss.
Result<std::vector<BadBlock>> verify_sealed_files(Disk& disk, std::uint64_t& bytes_read);

/// The scrub reports whole SSTables, because RocksDB does not say which keys a damaged block contained.
std::unique_ptr<ScrubWork> make_scrub(std::shared_ptr<Database> database);

}  // namespace ashlar::rocks
