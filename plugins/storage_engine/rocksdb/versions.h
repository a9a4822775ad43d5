// Hides the differences between the versions of RocksDB that the engine supports. The script check_version lists them.
#pragma once

#include <rocksdb/cache.h>
#include <rocksdb/db.h>
#include <rocksdb/version.h>

#include <memory>
#include <string>

// In the versions that have this header, it is the only one that defines the class Cache.
#if __has_include(<rocksdb/advanced_cache.h>)
#include <rocksdb/advanced_cache.h>
#endif

namespace ashlar::rocks {

/// Whether a database fails to open if it cannot save its OPTIONS file, however it is configured.
inline constexpr bool always_needs_options_file = ROCKSDB_MAJOR >= 10;

inline void require_options_file([[maybe_unused]] rocksdb::Options& options, [[maybe_unused]] bool is_required) {
#if ROCKSDB_MAJOR < 10
    options.fail_if_options_file_error = is_required;
#endif
}

/// Undoes one call of DisableFileDeletions().
inline rocksdb::Status enable_file_deletions(rocksdb::DB& db) {
#if ROCKSDB_MAJOR < 9
    return db.EnableFileDeletions(false);
#else
    return db.EnableFileDeletions();
#endif
}

inline rocksdb::Status open_db(const rocksdb::Options& options, const std::string& path,
                               std::unique_ptr<rocksdb::DB>& out) {
#if ROCKSDB_MAJOR < 10
    rocksdb::DB* db = nullptr;
    rocksdb::Status status = rocksdb::DB::Open(options, path, &db);
    out.reset(db);
    return status;
#else
    return rocksdb::DB::Open(options, path, &out);
#endif
}

}  // namespace ashlar::rocks
