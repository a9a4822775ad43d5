// What a step of the command gives: a value, or a failure with the exit code and the sentence it deserves.
//
// Nothing here throws; exceptions of the client library stop in connection.cc, those of CLI11 in Grammar::read.
#pragma once

#include <cerrno>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "ashlar_types.h"

namespace ashlar::cli {

/// The exit codes are a contract with scripts (man page, tests/process): never renumber them.
enum class Exit : int {
    ok = 0,
    failed = 1,        ///< the operation was refused or did not succeed
    usage = 2,         ///< the command line is wrong
    unreachable = 3,   ///< no endpoint answered
    few_replicas = 4,  ///< too few replicas answered (in time)
    not_found = 5,     ///< the key, table or plugin asked for is not there
    conflict = 6,      ///< siblings with --strict; a condition (--if-...) that did not hold
};

struct Failure {
    Exit exit = Exit::failed;
    std::string sentence;         ///< what happened and what to do
    std::int32_t error_code = 0;  ///< the server's ERROR_*, 0 when the server did not say
    std::optional<std::int32_t> retry_after_ms;
    std::optional<thrift::Achieved> achieved;
    bool unknown_call = false;    ///< the server has no such call
    bool fails_over = false;      ///< the connection broke, and there is another endpoint that is worth trying
    std::string request_id = {};  ///< hex; of a write that may be tried again by it
    /// The node's reason, or a fixed word for a failure of the command's own. If it is empty, the JSON output has the
    /// name of the error code, or else of the exit code.
    std::string reason = {};
    bool may_have_landed = false;  ///< If the request was a write, it may have been applied.
    bool names_cluster = false;    ///< The sentence says at which of a mirror's two clusters the failure occurred.
};

template <class T>
class [[nodiscard]] Result {
public:
    Result(T value) : held_(std::in_place_index<0>, std::move(value)) {}
    Result(Failure failure) : held_(std::in_place_index<1>, std::move(failure)) {}

    explicit operator bool() const { return held_.index() == 0; }
    /// Asking for the value of a failure is a broken truth.
    T& operator*() { return *this ? std::get<0>(held_) : (std::abort(), std::get<0>(held_)); }
    const T& operator*() const { return *this ? std::get<0>(held_) : (std::abort(), std::get<0>(held_)); }
    T* operator->() { return &**this; }
    const T* operator->() const { return &**this; }
    const Failure& failure() const { return !*this ? std::get<1>(held_) : (std::abort(), std::get<1>(held_)); }

private:
    std::variant<T, Failure> held_;
};

/// Success without a value.
struct Done {};

inline Failure failed(std::string sentence, std::string reason = {}) {
    return Failure{Exit::failed, std::move(sentence), 0, {}, {}, false, false, {}, std::move(reason)};
}
/// Reports the errno of a failed system call as "cannot ACTION PATH: reason".
inline Failure cannot(const std::string& action, const std::string& path) {
    return failed("cannot " + action + " " + path + ": " + std::strerror(errno));
}
inline Failure misused(std::string sentence) {
    return Failure{Exit::usage, std::move(sentence), 0, {}, {}};
}

}  // namespace ashlar::cli
