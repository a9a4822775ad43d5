// Turns the entries that a mirror wants to store into requests, and sends them once.
//
// A plain value, a removal and a CRDT each take one step. Siblings take one step each, all with the context of the same
// read, so that they do not replace each other. A mark is a `settle` with the ID of a copy (kit/copy_id.h).
#pragma once

#include "connection/session.h"
#include "mirror/ports.h"

namespace ashlar::cli::mirror {

struct WriteRules {
    std::string table;
    thrift::RequestOptions options;
    std::string request_id;  ///< Each write's ID is derived from this, so that nodes recognise a retry.
    bool is_serial = false;
    bool holds_crdts = false;
    std::size_t entry_bytes_max = 0;
    /// The largest CRDT to replace atomically. A larger one is removed and rebuilt, in steps that readers can see.
    std::size_t replacement_bytes_max = 0;
    bool is_conditional = false;  ///< Values are stored only if the key still has the entry's context.
};

/// In a serial table, a write with an empty context is applied only if its key does not exist.
Result<Done> send_writes(Session& session, const WriteRules& rules, Writes writes);

}  // namespace ashlar::cli::mirror
