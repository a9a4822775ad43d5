// Generates the load of a benchmark: sends requests on many connections and checks the values that it reads. It runs on
// one thread with non-blocking I/O.
//
// Without a rate, each connection sends its next request as soon as it has a response (a closed loop). With a rate,
// requests are scheduled at even intervals, and latency is measured from the scheduled time even if no connection was
// free (an open loop). Otherwise a stalled server would slow down the benchmark and hide its own latency.
//
// A benchmark counts every rejected request as a failure. The applications that the playground simulates retry instead,
// as docs/client_author.md describes.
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
    std::vector<Endpoint> endpoints;  ///< The connections are spread over these.
    std::shared_ptr<const TlsKeys> keys;
    int timeout_ms = 5000;  ///< The timeout of one request.
    int connections = 16;
};

class Driver {
public:
    using Clock = std::chrono::steady_clock;
    /// Called once a second with the tally so far. Returns false to end the run.
    using EachSecond = std::function<bool(const Tally&)>;
    /// Controls the load of apply(). It is called ten times a second with the latest results, and returns the new rate
    /// in requests per second. A rate of 0 ends the run once all writes are read back, and nullopt ends it at once.
    using Steer = std::function<std::optional<double>(const Tally&)>;

    Driver(Protocol& protocol, const Workload& workload, Target target, std::uint32_t run);
    ~Driver();
    Driver(const Driver&) = delete;
    Driver& operator=(const Driver&) = delete;

    Result<Done> connect();
    /// Writes each key once.
    Tally fill(const EachSecond& each_second);
    /// Runs the workload at `rate` requests per second, or in a closed loop if that is 0.
    Tally run(double rate, double seconds, const EachSecond& each_second);
    /// Simulates applications: each key in turn is read (Step::read) and replaced (Step::modify), so that every write
    /// is read back.
    void apply(const Steer& steer);

private:
    struct Request {
        Step step = Step::read;
        Call call = Call::get;
        std::int64_t key = 0;
        std::uint32_t oldest = 0;   ///< The oldest version that the read may return.
        std::uint32_t version = 0;  ///< The version being written, or 0 if no write has begun.
        std::string context, id;    ///< The causal context and the request ID of the write.
        std::string waits_for;      ///< If not empty, the reason why the request waits to be retried on a new link.
        bool was_sent = false;      ///< The write has been sent before.
        Clock::time_point due, sent;
    };
    struct Connection {
        std::unique_ptr<Link> link;
        std::future<Result<std::unique_ptr<Link>>> opening;
        std::size_t endpoint = 0;
        bool is_busy = false;
        Clock::time_point rests_until;  ///< The end of a pause after an error. Zero if there is no pause.
        std::string page;               ///< The page token for the next scan.
        std::string prefix;             ///< Bytes to send before the next request.
        Request request;
    };
    enum class Work : std::uint8_t { fills, runs, applies, reads_back };

    Tally work(Work kind, double rate, double seconds, const EachSecond& each_second);
    void choose(Request& request);
    void begin(std::size_t at, Clock::time_point due);
    void write(std::size_t at, const std::string& context);
    void send(std::size_t at);
    /// Waits for responses until the given time, and handles those that have arrived.
    void wait(Clock::time_point until);
    bool is_application() const { return kind_ == Work::applies || kind_ == Work::reads_back; }
    std::string key_of(std::int64_t number) const;
    void on_ready(std::size_t at);
    void handle_answer(std::size_t at, const Answer& answer);
    std::optional<std::uint32_t> newest_of(std::int64_t key, const std::vector<std::string>& values);
    void check(const Request& request, const std::vector<std::string>& values);
    void check(const std::vector<Found>& entries);
    void finish(std::size_t at, History::Outcome outcome, const std::string& why);
    void drop_link(std::size_t at, const std::string& why);
    void check_connections(Clock::time_point now);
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
    std::vector<std::int64_t> again_;  ///< Keys whose initial write failed and must be retried.
    std::deque<std::int64_t> turns_;   ///< In apply(), the queue of keys without a request in flight.
    std::vector<bool> unread_;         ///< In apply(), whether each key's last write has yet to be read back.
    /// With Workload::conditional, each key's latest context.
    std::unordered_map<std::int64_t, std::string> contexts_;
    std::size_t busy_ = 0;
    Tally tally_;
    std::string value_;
};

}  // namespace ashlar::cli::bench
