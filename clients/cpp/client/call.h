// One call of the public interface: it borrows a connection from its store, and retries its requests until the
// deadline.
#pragma once

#include <atomic>
#include <condition_variable>
#include <list>
#include <mutex>

#include "Ashlar.h"
#include "ashlar/client.h"
#include "client/channel.h"
#include "client/degraded_reads.h"
#include "client/retries.h"

namespace ashlar::client {

/// What all calls of a store share.
class Pool {
public:
    struct TableFacts {
        TableKind kind = TableKind::unknown;
        /// After a read was denied, writes skip their preceding read until this time.
        Clock::time_point unreadable_until;
    };
    /// The pool's connections and cached facts. A forked child starts with a new State, because another thread of the
    /// parent may have been changing the old one during the fork.
    struct State {
        int process = 0;
        std::mutex mutex;
        std::list<std::condition_variable> queue;  ///< The calls that wait for a connection, oldest first.
        std::vector<Channel> idle;
        std::size_t busy = 0;
        Channel::Place node;  ///< The node that calls try first.
        std::map<std::string, TableFacts> tables;
    };

    ~Pool() { delete state_.load(); }
    State& state();
    MetNodes& met() const { return *prototype.met; }

    const std::string id = new_request_id();
    Channel prototype;
    std::size_t connections_max = 0;
    std::atomic<int> batch_max = 0, frame_bytes_max = 0;  ///< a node's limits; 0 before the first handshake
    /// The API version of 0.15.0, the oldest release that this library supports.
    static constexpr int oldest_api = 11;
    /// Limits the retries when all calls fail. A retry costs ten units, and a success earns one.
    static constexpr int budget_max = 10'000;
    std::atomic<int> budget = budget_max;

private:
    std::atomic<State*> state_ = nullptr;
};

/// Sets the value of an entry from its versions, or throws Siblings.
void merge_siblings(const TableOptions& options, Entry& entry, bool falls_back_to_latest = false);
/// Builds an entry from a response. If there are siblings, the value stays unset until merge_siblings() is called.
Entry make_entry(std::string origin, std::string key, std::vector<thrift::VersionValue>& values, std::string context);
/// Throws the Error for a request that ended with this fault and wrote nothing.
[[noreturn]] void raise_unapplied(const Fault& fault);
/// Copies the consistency level and `owners_only` of a table into the options of a request.
void set_consistency(thrift::RequestOptions& request, const TableOptions& options, bool is_read);

/// Whether a write would fail for the same reason as the read before it, which got this ERROR_*.
inline bool dooms_write(std::int32_t code) {
    return code == api.ERROR_INVALID_REQUEST || code == api.ERROR_NOT_FOUND;
}

/// Whether this ERROR_* says that too few replicas have responded.
inline bool lacks_quorum(std::int32_t code) {
    return code == api.ERROR_UNAVAILABLE || code == api.ERROR_TIMED_OUT;
}

class Call {
public:
    explicit Call(const Table& handle);
    ~Call();

    /// Fills in `retries.options`, and runs `attempt` until it succeeds. Throws an Error if the call gives up.
    void run(Retries& retries, const std::function<std::int32_t(thrift::AshlarClient&)>& attempt);
    /// Calls run() for a single request, and returns the response.
    template <class Request, class Response>
    Response send(void (thrift::AshlarClient::*method)(Response&, const Request&), Request& request, Resend resend) {
        request.__set_table(table);
        request.__isset.options = true;
        Retries retries{request.options, resend};
        if constexpr (requires { request.key; }) key_ = request.key;
        Response out;
        run(retries, [&](thrift::AshlarClient& client) {
            (client.*method)(out = {}, request);
            if constexpr (std::is_same_v<Response, thrift::GetResponse>)
                if (is_partial(out)) throw partial_read();
            if constexpr (requires { out.achieved.epoch; }) pool.met().note_epoch(out.achieved.epoch);
            return out.status;
        });
        return out;
    }
    /// Throws the Error for a request that ended with this fault.
    [[noreturn]] void raise(const Fault& fault, bool may_have_landed, const std::string& request_id = {}) const;
    /// Hands the connection back to the pool; the next request borrows one again. Call this before running an
    /// application's callback, which may be slow or may need a connection from the same pool.
    void release();
    /// Opens a connection, unless the call has one.
    void connect();
    /// Gives the call its whole timeout again.
    void restart();

    Entry read(const std::string& key, bool without_values, Ttl touch = {});
    /// Runs `work`, whose reads prepare a write that can do without them. They get half of the remaining time, and are
    /// not retried for lack of a quorum. Returns whether they succeeded, and throws only if the write would fail too.
    bool try_read(const std::function<void()>& work);
    /// Whether the current request is part of try_read().
    bool is_optional() const { return reserved_.has_value(); }
    /// Returns the table's kind. Unless the store knows it already, this reads the given key to find out. If that read
    /// fails, the kind of a table that is not serial stays unknown.
    TableKind kind(const std::string& key);
    Entry entry(std::string key, std::vector<thrift::VersionValue>& values, std::string context) const {
        return make_entry(pool.id + table, std::move(key), values, std::move(context));
    }

    Pool& pool;
    const std::string& table;
    Pool::TableFacts facts;
    Backoff backoff;
    bool was_resent = false;  ///< An earlier attempt of the last request may have been applied.

private:
    void acquire();
    bool go_on(const Fault& fault, Retries& retries);
    bool is_serial_in_ring();
    void publish(Pool::TableFacts learnt);

    const TableOptions& options_;
    Pool::State* lender_ = nullptr;  ///< Null while the call has no connection.
    Channel channel_;
    Channel::Place first_node_;
    bool moves_store_ = true;  ///< Whether later calls should start at the node that this call used last.
    std::string key_;
    std::optional<Clock::duration> reserved_;  ///< During try_read(), the time that is held back for the write.
};

/// Implements Table::remove. With `skips_missing`, as in bulk removals, nothing is sent for a key that seems missing.
bool remove_key(const Table& table, const std::string& key, bool skips_missing);

}  // namespace ashlar::client
