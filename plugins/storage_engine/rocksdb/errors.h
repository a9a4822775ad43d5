// Conversions between Ashlar's errors and RocksDB's statuses.
#pragma once

#include <rocksdb/io_status.h>

#include "ashlar/result.h"

namespace ashlar::rocks {

/// Whether the same disk call may succeed later: it lacked space, a descriptor or memory, or the directory was moved.
inline bool is_transient(const Error& error) {
    return error.code == Code::no_space || error.code == Code::overloaded || error.code == Code::unavailable;
}

inline Error error_of(const rocksdb::Status& status) {
    const Code code = status.IsNoSpace()                                 ? Code::no_space
                      : status.IsCorruption() || status.IsPathNotFound() ? Code::corrupt
                      : status.IsIncomplete() || status.IsBusy()         ? Code::overloaded
                                                                         : Code::io;
    return fail(code, "RocksDB: " + status.ToString());
}

template <class T>
rocksdb::IOStatus status_of(const Result<T>& result) {
    if (result) return rocksdb::IOStatus::OK();
    const Error& error = result.error();
    if (error.code == Code::no_space) return rocksdb::IOStatus::NoSpace(error.detail);
    if (error.code == Code::corrupt) return rocksdb::IOStatus::Corruption(error.detail);
    if (error.code == Code::not_found) return rocksdb::IOStatus::PathNotFound(error.detail);
    return rocksdb::IOStatus::IOError(error.detail);
}

}  // namespace ashlar::rocks
