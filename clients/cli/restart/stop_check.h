// Asks the cluster whether nodes can be stopped, once or until they can.
#pragma once

#include <chrono>
#include <functional>
#include <string>

#include "connection/session.h"

namespace ashlar::cli::restart {

using Clock = std::chrono::steady_clock;
/// Receives one line of progress.
using ProgressHandler = std::function<void(const std::string&)>;

/// Asks once whether the nodes can be stopped. It reconnects, because the last node to answer may have restarted.
Result<thrift::CheckStopResponse> check_stop(const Route& admin, const thrift::CheckStopRequest& request);

/// Describes what a response still lacks, or returns an empty string to end the wait.
using Awaited = std::function<std::string(const thrift::CheckStopResponse&)>;

/// Repeats check_stop() until `awaited` returns an empty string, the deadline passes or the user interrupts, and
/// returns the last result. Errors that a node's restart can cause are retried; any other error ends the wait.
Result<thrift::CheckStopResponse> check_until(const Route& admin, const thrift::CheckStopRequest& request,
                                              Clock::time_point deadline, const Awaited& awaited,
                                              const ProgressHandler& on_progress);

/// Waits until the nodes are safe to stop, or until it is clear that they will not become so.
Result<thrift::CheckStopResponse> wait_until_safe(const Route& admin, const thrift::CheckStopRequest& request,
                                                  Clock::time_point deadline, const ProgressHandler& on_progress);

/// Waits until every transient reason against the stop has cleared, even if the nodes will never be safe to stop. This
/// is for callers that stop the node whatever the result is, as Kubernetes does.
Result<thrift::CheckStopResponse> wait_for_passing_reasons(const Route& admin, const thrift::CheckStopRequest& request,
                                                           Clock::time_point deadline,
                                                           const ProgressHandler& on_progress);

bool is_down(const thrift::CheckedMember& member);

/// Returns "safe", "wait" if some reason against the stop may clear by itself, or "never" if none will.
const char* verdict_of(const thrift::CheckStopResponse& checked);
/// Whether a node to be stopped may have the last copy of data that it holds only in memory.
bool is_only_in_memory(const thrift::CheckStopResponse& checked);

/// Explains an unsafe result in several lines. `who` names the nodes. Charts before 0.16.0 look for "it is not safe to
/// stop" and "Waiting will not help" in the text, so those phrases must stay.
Failure unsafe_to_stop(const std::string& who, const thrift::CheckStopResponse& checked);

}  // namespace ashlar::cli::restart
