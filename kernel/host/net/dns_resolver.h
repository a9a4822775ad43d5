// Resolves host names on a separate thread, since the system's resolver may block for a long time.
//
// Lookups run one at a time. At most names_max names are cached and questions_max lookups queued, and further ones are
// refused. An answer is fresh for 30 s; after that the name is looked up again, and the old answer is used until the
// new one arrives. A failed lookup is retried after a pause. If an address does not respond, the caller calls
// report_failure() and then gets the name's next address. The thread starts with the first lookup, and a pending lookup
// does not delay shutdown. Use the class only on the event loop.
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
    /// Reports that the address which find() returned does not respond, so that the name's next address is used.
    void report_failure(const std::string& name, Instant now);

private:
    struct Question {
        std::string name;
        Result<std::vector<std::string>> answer = std::vector<std::string>();
    };
    struct Known {
        std::vector<std::string> addresses;
        std::string why;       ///< Why the last lookup failed.
        std::size_t turn = 0;  ///< The index of the current address, modulo the number of addresses.
        Instant used;
        Instant answered;
        bool is_asked = false;
    };

    void ask(const std::string& name, Known& known);
    void take_answers(std::vector<Question> all);
    bool make_room();

    Reactor& reactor_;
    Duration rest_;  ///< The minimum time between lookups after a failure or a report_failure().
    std::function<void()> answered_;
    std::map<std::string, Known> names_;
    JobThread<Question> thread_;
};

/// Asks the system's resolver (getaddrinfo).
Result<std::vector<std::string>> look_up(const std::string& name);

}  // namespace ashlar::host
