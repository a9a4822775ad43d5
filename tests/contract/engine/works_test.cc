// Checks that a Work, which runs on a worker thread, reads only data that the event loop no longer changes.
//
// The worker is paused whenever run() merges two entries or appends to a file, and the event loop rewrites every key
// before the worker resumes. This makes a data race show deterministically. Races between two such pauses are left to
// other tests, whose threads run freely.
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <thread>

#include "witness.h"

namespace ashlar::contract {
namespace {

ON_EVERY_ENGINE(EngineWorks);
ON_PERSISTENT_ENGINES(EngineStores);

/// A rendezvous at which the worker waits until the event loop has written.
class Crossing {
public:
    /// Pauses the worker thread while the event loop writes, and records whether `bytes` changed during the pause.
    /// Other threads are not paused. Returns a copy of the bytes from before the pause.
    Bytes pass(View bytes) {
        Bytes before(bytes);
        if (wait() && bytes != before) changed_ = true;
        return before;
    }
    bool has_seen_change() const { return changed_; }

    /// Called on the event loop. Runs `work` on a worker thread, and calls `write` during each of its first `stops`
    /// pauses.
    template <class Write>
    void run(Work& work, int stops, Write write) {
        std::thread worker([&] {
            {
                std::lock_guard lock(mutex_);
                worker_ = std::this_thread::get_id();
                stops_ = stops;
            }
            work.run();
            std::lock_guard lock(mutex_);
            worker_ = {};
            is_over_ = true;
            moved_.notify_all();
        });
        for (std::unique_lock lock(mutex_);;) {
            moved_.wait(lock, [this] { return is_waiting_ || is_over_; });
            if (is_over_) break;
            lock.unlock();
            write();
            lock.lock();
            is_waiting_ = false;
            moved_.notify_all();
        }
        worker.join();
        is_over_ = false;
    }

private:
    bool wait() {
        std::unique_lock lock(mutex_);
        if (std::this_thread::get_id() != worker_ || stops_ == 0) return false;
        --stops_;
        is_waiting_ = true;
        moved_.notify_all();
        // The timeout prevents a deadlock if the event loop, against the contract, waits for a lock that the worker
        // holds.
        moved_.wait_for(lock, std::chrono::seconds(10), [this] { return !is_waiting_; });
        is_waiting_ = false;
        return true;
    }

    std::mutex mutex_;
    std::condition_variable moved_;
    std::thread::id worker_;
    int stops_ = 0;
    bool is_waiting_ = false, is_over_ = false;
    std::atomic<bool> changed_{false};
};

class CrossingJoiner final : public Joiner {
public:
    explicit CrossingJoiner(Crossing& crossing) : crossing_(crossing) {}
    Result<Bytes> join(TableId table, View a, View b) const noexcept override {
        const Bytes right(b);
        const Bytes left = crossing_.pass(a);
        return joiner_.join(table, left, right);
    }
    Result<Bytes> settle(TableId table, View entry, const Keep& keep) const noexcept override {
        return joiner_.settle(table, crossing_.pass(entry), keep);
    }

private:
    Crossing& crossing_;
    SlotJoiner joiner_;
};

class CrossingFile final : public AppendFile {
public:
    CrossingFile(std::unique_ptr<AppendFile> file, Crossing& crossing) : file_(std::move(file)), crossing_(crossing) {}
    Result<void> append(View bytes) noexcept override { return file_->append(crossing_.pass(bytes)); }
    Result<void> reserve(std::uint64_t bytes) noexcept override { return file_->reserve(bytes); }
    Result<void> sync() noexcept override { return file_->sync(); }
    std::uint64_t size() const noexcept override { return file_->size(); }

private:
    std::unique_ptr<AppendFile> file_;
    Crossing& crossing_;
};

class CrossingDisk final : public Disk {
public:
    CrossingDisk(Disk& disk, Crossing& crossing) : disk_(disk), crossing_(crossing) {}
    Result<std::unique_ptr<AppendFile>> create(const std::string& path) noexcept override {
        auto file = disk_.create(path);
        if (!file) return file;
        return std::unique_ptr<AppendFile>(new CrossingFile(std::move(*file), crossing_));
    }
    Result<std::unique_ptr<ReadFile>> open(const std::string& path) noexcept override { return disk_.open(path); }
    Result<std::vector<std::string>> list(const std::string& path) noexcept override { return disk_.list(path); }
    Result<void> make_directory(const std::string& path) noexcept override { return disk_.make_directory(path); }
    Result<void> remove(const std::string& path) noexcept override { return disk_.remove(path); }
    Result<void> rename(const std::string& from, const std::string& to) noexcept override {
        return disk_.rename(from, to);
    }
    Result<void> link(const std::string& from, const std::string& to) noexcept override { return disk_.link(from, to); }
    Result<void> sync_directory(const std::string& path) noexcept override { return disk_.sync_directory(path); }
    Result<std::uint64_t> free_bytes() noexcept override { return disk_.free_bytes(); }

private:
    Disk& disk_;
    Crossing& crossing_;
};

TEST_P(EngineWorks, BackgroundWorkReadsNoDataThatTheEventLoopChanges) {
    constexpr std::uint64_t keys = 60;
    Crossing crossing;
    Rig rig(GetParam(), std::make_shared<CrossingDisk>(*disk_, crossing), small(),
            std::make_shared<CrossingJoiner>(crossing));
    ASSERT_TRUE(rig.open()) << rig.log();
    Content model;
    std::uint64_t stamp = 0;
    const auto write_all = [&] {
        for (std::uint64_t n = 0; n < keys; ++n) {
            ++stamp;
            const Slot slot = slot_of(stamp, 100 + stamp % 7 * 50);
            if (rig.put(key_of(n), slot)) join_into(model, key_of(n), slot);
        }
    };
    for (int round = 0; round < 20; ++round) {
        write_all();
        // Allow a purge with a cutoff older than every tombstone, so that maintenance reads the data but changes
        // nothing.
        ASSERT_OK(rig->retire({TokenRange{}, TableId{1}, false, WallTime{1}}));
        for (const bool syncs : {true, false}) {
            std::unique_ptr<Work> work = syncs ? rig->sync(SyncDepth::synced) : rig->maintain(64 << 10, WallTime{1});
            if (!work) continue;
            crossing.run(*work, 3, write_all);
            ASSERT_FALSE(crossing.has_seen_change()) << "data changed while Work::run() was reading it on a worker "
                                                        "thread; run() may read only data that the event loop "
                                                        "no longer changes, such as a snapshot";
            ASSERT_OK(work->finish()) << "the event loop wrote while " << (syncs ? "a sync" : "clean-up") << " ran";
        }
    }
    EXPECT_TRUE(same_content(model, taken(rig.content()))) << "background work undid concurrent writes";
}

TEST_P(EngineStores, BlockingDiskCallsHappenOnlyInBackgroundWork) {
    SKIP_BEFORE_REVISION_5();
    Rig rig(GetParam(), disk_);
    ASSERT_TRUE(rig.open()) << rig.log();
    const bool has_threads = (GetParam().descriptor->capabilities & own_threads) != 0;
    auto misplaced = std::make_shared<std::string>();
    auto is_running = std::make_shared<std::atomic<bool>>(false);
    disk_->judge([=, loop = std::this_thread::get_id()](const sim::Call& call) -> std::optional<Code> {
        const bool is_loop = std::this_thread::get_id() == loop;
        // Reads are allowed on the event loop, because this hook cannot distinguish a blocking read() from a
        // non-blocking read_now().
        const bool may_block = call.kind != sim::CallKind::free_bytes && call.kind != sim::CallKind::read;
        if (is_loop ? may_block && !*is_running : !has_threads)
            *misplaced = kit::text(sim::name_of(call.kind), " ", call.path,
                                   is_loop ? " on the event loop" : " on a thread, without declaring own_threads");
        return std::nullopt;
    });
    for (std::uint64_t n = 0; n < 400; ++n) {
        (void)rig.put(key_of(n % 150), slot_of(n + 1, 800));
        ASSERT_OK(rig->get(key_of(n / 2).at()));
        for (const bool syncs : {true, false}) {
            const auto work = syncs ? rig->sync(SyncDepth::synced) : rig->maintain(64 << 10, WallTime{0});
            if (!work) continue;
            *is_running = true;
            work->run();
            *is_running = false;
            ASSERT_OK(work->finish());
        }
    }
    disk_->heal();
    EXPECT_TRUE(misplaced->empty()) << "the engine called " << *misplaced;
}

TEST_P(EngineStores, EntriesRewrittenDuringASyncAreIntactAfterAPowerFailure) {
    constexpr std::uint64_t keys = 12;
    Rig rig(GetParam(), disk_);
    ASSERT_TRUE(rig.open()) << rig.log();
    Witness witness;
    std::uint64_t stamp = 0;
    const auto write_all = [&] {
        for (std::uint64_t n = 0; n < keys; ++n) {
            const Slot slot = slot_of(++stamp, 4000);
            if (rig.put(key_of(n), slot)) witness.applied({{key_of(n), slot}});
        }
    };
    for (std::uint64_t round = 0; round < scaled(60, 1000); ++round) {
        write_all();
        const std::size_t events = witness.events();
        if (std::unique_ptr<Work> work = rig->sync(SyncDepth::synced)) {
            std::atomic<bool> is_over{false};
            std::thread worker([&] {
                work->run();
                is_over = true;
            });
            for (int times = 0; times < 3 && !is_over; ++times) write_all();
            worker.join();
            ASSERT_OK(work->finish());
        }
        witness.promised(events);
        ASSERT_OK(rig.maintain());
        if (round % 4 != 0) continue;
        Rig after(GetParam(), rig.crash(round, sim::Loss::everything));
        ASSERT_TRUE(after.open()) << after.log();
        ASSERT_TRUE(witness.judge(taken(after.content())))
            << "the power failed after a sync during which the event loop wrote the same keys";
    }
}

}  // namespace
}  // namespace ashlar::contract
