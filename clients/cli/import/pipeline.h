// Records on their way to the node: multi_put calls, several in flight on one connection, settled in order.
//
// Never two writes of one key in flight at once: they would race and leave siblings. Items the node could not take
// at the moment (overloaded, timed out) are sent again, a bounded number of times; lasting refusals stop all. What was
// in flight when a node went away is sent again to the next endpoint under the same request id. If the node cannot
// tell whether it has applied that attempt, the records are written again with a new one.
#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "connection/session.h"
#include "import/batch.h"

namespace ashlar::cli::import {

class Pipeline {
public:
    using Settled = std::function<Result<Done>(Batch&)>;

    /// `settled` is called for each batch in the order of send().
    Pipeline(Session& session, const Habits& habits, Settled settled)
        : session_(session), habits_(habits), settled_(std::move(settled)) {}

    /// What a batch should have at most: it follows the line and the node, so that a slow one is not asked for more
    /// than it can answer in time.
    std::size_t bytes_most() const { return bytes_most_; }
    bool holds(const std::string& key) const { return keys_.contains(key); }
    /// Records of one plain value each. A failure is final: batches in flight stay unsettled, whatever became of them.
    Result<Done> send(Batch batch);
    Result<Done> drain();

private:
    using Which = std::vector<std::size_t>;
    struct Flight {
        Batch batch;
        std::string request_id;
        std::chrono::steady_clock::time_point begun = std::chrono::steady_clock::now();
        bool is_repeated = false;        ///< An attempt with this ID may have been applied.
        bool awaited = false;            ///< its answer is still to come
        Which again;                     ///< records to send once more
        std::string why;                 ///< what the node said of the last of them
        std::int64_t not_before_ms = 0;  ///< and how long it asked to be spared
    };
    thrift::MultiPutRequest request_of(const Flight& flight, const Which& which) const;
    Result<Done> settle_one();
    Result<Done> receive(Flight& flight);
    void adapt(const Flight& flight);
    Result<Done> judge(Flight& flight, const Which& which, const thrift::MultiPutResponse& answer);
    /// A call broke: all that is awaited is to be sent again, if there is somebody to send it to.
    Result<Done> lost(const Failure& failure);
    Result<Done> refused_whole(Flight& flight, const Which& which, const Failure& failure);
    Result<Done> send_again(Flight& flight);

    Session& session_;
    const Habits& habits_;
    Settled settled_;
    std::deque<Flight> in_flight_;
    std::multiset<std::string> keys_;
    std::size_t bytes_most_ = 16 * 1024;
};

}  // namespace ashlar::cli::import
