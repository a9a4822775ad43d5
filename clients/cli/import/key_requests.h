// The requests that copy a key one step at a time, as imports, restores, mirrors and reconciliation plans do.
//
// The steps of many keys are sent together. Their callers choose the steps, and decide about retries.
#pragma once

#include <span>

#include "connection/session.h"
#include "import/batch.h"

namespace ashlar::cli::import {

struct KeyStep {
    /// `operation` is a put of a CRDT operation, and `mark` is a `settle` that marks the key as a copy.
    enum class Kind : std::uint8_t { read, remove, put, put_if, operation, mark };
    Kind kind = Kind::remove;
    std::string value = {};
    Expiry expiry = {0, {}};
    std::optional<std::int64_t> written_us = {};
};

struct KeyRequest {
    const std::string& key;
    const KeyStep& step;
    std::string context;  ///< What the step replaces, or empty.
    thrift::RequestOptions options;
};

struct KeyReply {
    thrift::StoreError refusal;  ///< An error_code of 0 means success. A put_if that stored nothing is a conflict.
    std::string context;
    bool found = false;  ///< A read has found a value.
};

/// Sends each request once, and returns the replies in the same order. After a failure, any of them may have arrived.
Result<std::vector<KeyReply>> exchange(Session& session, const std::string& table,
                                       std::span<const KeyRequest> requests);

}  // namespace ashlar::cli::import
