// The load itself: connections that ask, wait for their answers, and check what they read. One thread, which never
// waits for a server while others have something to say.
//
// Without a rate each connection asks again as soon as it is answered (a closed loop). With one, requests are due at
// even distances, whether or not a connection is free by then, and a request's time counts from there: otherwise a
// server that stands still would slow down whoever measures it, and look well (an open loop).
//
// A measurement counts each refusal as a failure. Applications, as a playground has them, ask again as
// docs/client_author.md says.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "bench/link.h"
#include "bench/protocol.h"
#include "bench/tally.h"
#include "bench/values.h"
#include "bench/workload.h"

namespace ashlar::cli::bench {

struct Target {
    std::vector<Endpoint> endpoints;  ///< connections are spread over them
    std::shared_ptr<const TlsKeys> keys;
    int timeout_ms = 5000;  ///< of one request
    int connections = 16;
};

class Driver {
public:
    using Clock = std::chrono::steady_clock;
    /// Told the last second; false: end now.
    using EachSecond = std::function<bool(const Tally&)>;
    /// Told ten times a second what happened since. Gives requests a second; 0: write no more, and end when each key is
    /// read once more; nothing: end now.
    using Steer = std::function<std::optional<double>(const Tally&)>;

    Driver(Protocol& protocol, const Workload& workload, Target target, std::uint32_t run);
    ~Driver();
    Driver(const Driver&) = delete;
    Driver& operator=(const Driver&) = delete;

    Result<Done> connect();
    /// Writes each key once.
    Tally fill(const EachSecond& each_second);
    /// `rate`: requests a second; 0: a closed loop.
    Tally run(double rate, double seconds, const EachSecond& each_second);
    /// As applications: each key in its turn is read (Step::read) and replaced (Step::modify), so that every write is
    /// read back.
    void apply(const Steer& steer);

private:
    struct Request {
        Step step = Step::read;
        Call call = Call::get;
        std::int64_t key = 0;
        std::uint32_t oldest = 0;   ///< that a read may find
        std::uint32_t version = 0;  ///< of its write; 0: none has begun
        std::string context, id;    ///< of its write
        std::string waits_for;      ///< not empty: it is sent again on the next link, and this is why
        Clock::time_point due, sent;
    };
    struct Connection {
        std::unique_ptr<Link> link;
        std::future<Result<std::unique_ptr<Link>>> opening;
        std::size_t endpoint = 0;
        bool is_busy = false;
        Clock::time_point rests_until;  ///< not at all: it does not rest
        std::string page;               ///< where its next scan begins
        std::string prefix;             ///< sent together with its next request
        Request request;
    };
    enum class Work : std::uint8_t { fills, runs, applies, reads_back };

    Tally work(Work kind, double rate, double seconds, const EachSecond& each_second);
    void choose(Request& request);
    void begin(std::size_t at, Clock::time_point due);
    void write(std::size_t at, const std::string& context);
    void send(std::size_t at);
    /// Hears what has come until then.
    void wait(Clock::time_point until);
    bool insists() const { return kind_ == Work::applies || kind_ == Work::reads_back; }
    std::string key_of(std::int64_t number) const;
    void hear(std::size_t at);
    void take(std::size_t at, const Answer& answer);
    std::optional<std::uint32_t> newest_of(std::int64_t key, const std::vector<std::string>& values);
    void check(const Request& request, const std::vector<std::string>& values);
    void check(const std::vector<Found>& entries);
    void finish(std::size_t at, History::Outcome outcome, const std::string& why);
    void lose(std::size_t at, const std::string& why);
    void look_after(Clock::time_point now);
    void watch(std::size_t at);

    Protocol& protocol_;
    const Workload workload_;
    const Target target_;
    Chooser chooser_;
    Values values_;
    History history_;
    std::vector<Connection> connections_;
    std::vector<std::size_t> idle_;
    int poll_ = -1;
    Work kind_ = Work::runs;
    std::int64_t filled_ = 0;
    std::vector<std::int64_t> again_;  ///< keys of the fill that were refused
    std::deque<std::int64_t> turns_;   ///< of applications: keys that no request is about, the next one first
    std::vector<bool> unread_;         ///< of applications, by key: its last write was not read back yet
    std::unordered_map<std::int64_t, std::string> contexts_;  ///< with Workload::conditional: the last of each key
    std::size_t busy_ = 0;
    Tally tally_;
    std::string value_;
};

}  // namespace ashlar::cli::bench
