// Going on where a node cannot take something at the moment, or went away with it.
#pragma once

#include <cstdint>
#include <string>

#include "connection/session.h"

namespace ashlar::cli {

/// How often a node is asked again, and after which pauses.
class Patience {
public:
    static constexpr int attempts_max = 8;

    /// Waits, twice as long each time, and at least as long as the node asked for; false when it is enough.
    bool wait(std::int64_t not_before_ms);

private:
    std::int64_t pause_ms_ = 50;
    int attempts_ = 0;
};

/// The endpoints an import may turn to when one is lost.
class Endpoints {
public:
    explicit Endpoints(Session& session) : session_(session) {}

    /// Connects to the first that answers. Before each call.
    Result<Done> ready();
    /// After a call: whether its failure is that of an endpoint, and there is another. What was under way is unknown.
    bool may_go_on(const Failure& failure);
    void answered() { lost_ = 0; }

private:
    Session& session_;
    std::string asked_;
    int lost_ = 0;
};

/// Later, or elsewhere, the same may succeed.
bool is_worth_repeating(std::int32_t error_code);
/// 16 bytes by which nodes recognise a retry: the time in milliseconds, the letters "ms", and eight random bytes.
std::string new_request_id();
/// Whether a request ID has that form.
bool has_time(const std::string& request_id);

}  // namespace ashlar::cli
