// Runs the Merkle trees on a storage engine without a node. The test decides when blocking work runs and when time
// passes.
#pragma once

#include <gtest/gtest.h>

#include <deque>
#include <functional>
#include <optional>
#include <utility>

#include "plain_host.h"
#include "repair/hash_tree/range_hashes.h"
#include "repair/hash_tree/write_tracking_engine.h"

namespace ashlar::repair {

class HashDriver final : private port::Effects {
public:
    HashDriver(StorageEngine& engine, const Joiner& joiner, std::uint32_t full, std::size_t waiting_most = 32'768)
        : forest(full, waiting_most),
          tracked(engine, forest),
          hashes(forest, tracked, joiner, works_, pace_, meter_, {}, 16) {}

    /// Runs all work and lets time pass until the request is answered.
    Result<HashReport> ask(HashRequest request) {
        std::optional<Result<HashReport>> answer;
        hashes.ask(turn, std::move(request),
                   [&answer](const port::Turn&, const Result<HashReport>& report) { answer = report; });
        for (run(); !answer && hashes.due() != port::never; run()) {
            now_.steady = std::max(now_.steady, hashes.due());
            hashes.pump(turn);
        }
        if (!answer) return fail(Code::timed_out, "the request was never answered");
        return std::move(*answer);
    }
    void run() {
        while (!queue_.empty()) {
            const auto [id, work] = queue_.front();
            queue_.pop_front();
            ++works_run;
            if (meanwhile) meanwhile();
            work->run();
            now_.steady = now_.steady + work_time_;
            works_.done(turn, port::WorkDone{id});
        }
    }
    /// Lets time pass, and runs the work that becomes due.
    void pass(Duration time) {
        hashes.pump(turn);
        now_.steady = now_.steady + time;
        hashes.pump(turn);
        run();
    }
    /// From now on, scans proceed in small steps with pauses, as on a busy node.
    void throttle() { pace_.pump(now_.steady, 0, base::BackgroundPace::pressure_most + 1); }

    /// Makes each piece of background work take this long from now on.
    void slow_down(Duration time) { work_time_ = time; }
    port::Works& works() { return works_; }

    std::int64_t scans() const { return meter_.value("repair_scans"); }
    std::int64_t tracked_keys() const { return meter_.value("repair_tracked_keys"); }

private:
    void reply(port::Ticket, const port::Reply&) override {}
    void refuse(port::Ticket, const port::Failure&) override {}
    void answer(port::Ticket, const port::AdminAnswer&) override {}
    bool send(const port::Peer&, port::Channel, const wire::Message&) override { return false; }
    void run(port::WorkQueue, port::WorkId id, Work& work, Instant) override { queue_.emplace_back(id, &work); }
    void wake_at(Instant) override {}
    void stopped() override {}

    Now now_{Instant{1'000'000}, WallTime{0}};
    std::deque<std::pair<port::WorkId, Work*>> queue_;
    Duration work_time_{0};
    port::Works works_;
    base::BackgroundPace pace_{50};
    sim::MemoryMeter meter_;

public:
    port::Turn turn{now_, *this};
    HashTrees forest;
    WriteTrackingEngine tracked;
    RangeHashes hashes;
    std::function<void()> meanwhile;  ///< Called while each piece of work is in progress.
    std::size_t works_run = 0;
};

/// Computes the hash of a range by a plain scan, as a reference. It shares no code with the trees except hash_of().
inline Delta plain_hash_of(StorageEngine& engine, const Joiner& joiner, TableId table, const TokenRange& tokens,
                           const Keep& keep) {
    ScanRange range;
    range.table = table;
    range.tokens = tokens;
    const auto snapshot = engine.snapshot();
    const auto cursor = std::move(*snapshot->scan(range));
    Delta found;
    while (*cursor->next()) {
        const Bytes settled =
            *joiner.settle(table, cursor->entry(), Keep{keep.now, std::min(keep.forget_before, keep.now)});
        if (settled.empty()) continue;
        found.sum += hash_of(cursor->key().key, settled);
        ++found.keys;
    }
    return found;
}

}  // namespace ashlar::repair
