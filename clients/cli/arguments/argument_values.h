// The parts of a command line that are more than a word, turned into what the calls need. Pure.
//
// Each function fills its target and gives nothing, or gives the usage failure to show.
#pragma once

#include <optional>
#include <string>

#include "connection/session.h"

namespace ashlar::cli {

/// Options of a request as typed.
struct TypedOptions {
    std::string level, sync;
    std::optional<std::int32_t> replicas;
    std::optional<bool> owners_only;
    std::string request_id = {};  ///< a version 7 UUID, or 16 bytes in hex
};
/// What every verb understands, as typed.
struct TypedCommon {
    std::string endpoints = "127.0.0.1:7311", admin = "127.0.0.1:7312", timeout, keys;
    bool json = false, hex = false;
    std::string bundle = {};  ///< the value of ASHLAR_TLS_BUNDLE, which is used if `keys` is empty
};

/// Returns the standard spelling of a consistency level, such as "local_quorum" for "LOCAL-QUORUM".
std::string level_in_lower_case(std::string_view typed);
/// LEVEL_* of a name such as "quorum"; nothing for an unknown one.
std::optional<std::int32_t> level_of(std::string_view typed);
std::string level_name(std::int32_t level, std::int32_t replicas);

std::optional<Failure> finish_common(const TypedCommon& typed, Common& out);
std::optional<Failure> finish_consistency(const TypedOptions& typed, thrift::RequestOptions& out);
std::optional<Failure> finish_request_id(const std::string& typed, std::string& out);
std::optional<Failure> finish_ttl(const std::string& typed, std::optional<std::int64_t>& out);
std::optional<Failure> finish_context(const std::string& typed, std::string& out);

}  // namespace ashlar::cli
