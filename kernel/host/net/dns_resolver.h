// Resolves host names on a thread of its own, since the system's resolver may block for a long time.
//
// One lookup at a time, at most names_max names and questions_max queued lookups; more are refused. An answer is fresh
// for 30 s; after that the name is looked up again, and the old answer serves until the new one arrives. A failed
// lookup is repeated after a pause. If an address does not respond, the caller reports it with doubt() and gets the
// next address of the name. Loop only. The thread starts with the first lookup, and a pending lookup does not delay the
// shutdown.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "ashlar/result.h"
#include "ashlar/types.h"
#include "host/event_loop/job_thread.h"

namespace ashlar::host {

class DnsResolver {
public:
    static constexpr std::size_t names_max = 512;
    static constexpr std::size_t questions_max = 64;

    /// Returns the addresses of a name, best first and at least one, or the error. Called on the resolver's thread; a
    /// call that hangs may outlive the DnsResolver.
    using LookUp = std::function<Result<std::vector<std::string>>(const std::string& name)>;

    DnsResolver(Reactor& reactor, Duration rest, LookUp look_up);
    ~DnsResolver() { thread_.abandon(); }
    DnsResolver(const DnsResolver&) = delete;
    DnsResolver& operator=(const DnsResolver&) = delete;

    /// `answered` is called on the loop when lookups have finished.
    void begin(std::function<void()> answered) { answered_ = std::move(answered); }
    /// Returns an IP address. Fails with unavailable if the name has none or its lookup is pending.
    Result<std::string> find(const std::string& name, Instant now);
    /// The address that find() returned does not respond.
    void report_failure(const std::string& name, Instant now);

private:
    struct Question {
        std::string name;
        Result<std::vector<std::string>> answer = std::vector<std::string>();
    };
    struct Known {
        std::vector<std::string> addresses;
        std::string why;       ///< why the last lookup failed
        std::size_t turn = 0;  ///< index of the current address, modulo their number
        Instant used;
        Instant answered;
        bool is_asked = false;
    };

    void ask(const std::string& name, Known& known);
    void take_answers(std::vector<Question> all);
    bool make_room();

    Reactor& reactor_;
    Duration rest_;  ///< minimum time between lookups after a failure or a doubt()
    std::function<void()> answered_;
    std::map<std::string, Known> names_;
    JobThread<Question> thread_;
};

/// Asks the system's resolver (getaddrinfo).
Result<std::vector<std::string>> look_up(const std::string& name);

}  // namespace ashlar::host
