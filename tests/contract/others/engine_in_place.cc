// A storage engine that overwrites entries: each sync replaces its only file with a new one that holds all entries. Its
// disk usage therefore grows with the number of keys rather than writes, and it needs no compaction.
#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "ashlar/plugin.h"
#include "kit/bytes.h"
#include "kit/hash.h"
#include "kit/text.h"
#include "memory.h"

namespace {

using namespace ashlar;

constexpr const char* file_name = "entries";
constexpr const char* next_name = "entries.next";

Result<Bytes> read_whole(Disk& disk, const std::string& path) {
    const auto file = disk.open(path);
    if (!file) return file.error();
    Bytes all;
    if (auto done = (*file)->read(0, static_cast<std::size_t>((*file)->size()), all); !done) return done.error();
    if (all.size() < 8 || kit::Reader(all).u64() != kit::hash64(View(all).substr(8)))
        return fail(Code::corrupt, path + ": the checksum does not hold");
    return all.substr(8);
}

Result<void> write_whole(Disk& disk, const std::string& directory, const Snapshot& entries, Sequence applied) {
    Bytes body;
    kit::Writer out(body);
    out.u64(applied);
    const auto cursor = entries.scan({});
    if (!cursor) return cursor.error();
    while ((*cursor)->next().value()) {
        const EntryKey at = (*cursor)->key();
        out.u64(at.token);
        out.u32(at.table.value);
        out.blob(at.key);
        out.blob((*cursor)->entry());
    }
    Bytes all;
    kit::Writer(all).u64(kit::hash64(body));
    all += body;
    (void)disk.remove(directory + next_name).has_value();  // An interrupted sync may have left this file behind.
    auto file = disk.create(directory + next_name);
    if (!file) return file.error();
    if (auto done = (*file)->append(all); !done) return done;
    Result<void> done = (*file)->sync();
    if (done) done = disk.rename(directory + next_name, directory + file_name);
    if (done) done = disk.sync_directory(directory.empty() ? "" : directory.substr(0, directory.size() - 1));
    // A failure after the append is reported as an I/O error, which the engine does not retry.
    return done ? done : fail(Code::io, done.error().detail);
}

Settings unbounded() {
    Settings out;
    out.set("capacity_bytes", {1 << 30, "1GiB"});
    out.set("sweep_interval", {1'000'000, "1s"});
    return out;
}

class InPlace final : public StorageEngine {
public:
    explicit InPlace(Host& host) : disk_(host.disk()), entries_(host, unbounded()) {}

    Result<void> start() {
        const auto names = disk_.list("");
        if (!names) return names.error();
        if (std::ranges::count(*names, file_name) == 0) return {};
        const Result<Bytes> all = read_whole(disk_, file_name);
        if (!all) return all.error();
        kit::Reader in(*all);
        const Sequence applied = in.u64();
        while (!in.done() && in.ok()) {
            Write write;
            write.key.token = in.u64();
            write.key.table.value = in.u32();
            write.key.key = in.blob();
            write.entry = in.blob();
            if (auto done = entries_.apply({&write, 1}); !done) return done.error();
        }
        before_ = applied - entries_.applied();
        synced_ = applied;
        return disk_.sync_directory("");  // The previous process may have crashed before it synced the directory.
    }

    Result<Sequence> apply(std::span<const Write> batch) noexcept override {
        if (stopped_) return *stopped_;
        const auto room = disk_.free_bytes();
        lacks_room_ = room && *room < 2 * entries_.stats().memory_bytes + (64 << 10);
        if (lacks_room_ || is_retrying_)
            return fail(Code::no_space, "the disk has no room for another copy of all entries");
        const Result<Sequence> done = entries_.apply(batch);
        if (!done) return done;
        ++changes_;
        return before_ + *done;
    }
    std::unique_ptr<Work> sync(SyncDepth) noexcept override {
        if (changes_ == written_ || stopped_) return nullptr;
        return std::make_unique<Writing>(*this, "");
    }
    Result<Found> get(const EntryKey& key) noexcept override { return entries_.get(key); }
    std::shared_ptr<const Snapshot> snapshot() noexcept override { return entries_.snapshot(); }
    std::unique_ptr<Work> maintain(std::uint64_t budget_bytes, WallTime now) noexcept override {
        return entries_.maintain(budget_bytes, now);
    }
    std::unique_ptr<Work> checkpoint(const std::string& directory) noexcept override {
        return std::make_unique<Writing>(*this, directory + "/");
    }
    std::unique_ptr<ScrubWork> scrub() noexcept override { return std::make_unique<Reading>(disk_); }
    Result<void> retire(const Retirement& retirement) noexcept override {
        ++changes_;
        return entries_.retire(retirement);
    }
    EngineStats stats() const noexcept override {
        EngineStats out = entries_.stats();
        out.applied = before_ + entries_.applied();
        out.synced = synced_;
        out.disk_bytes = out.memory_bytes * 3 / 4;
        out.writable = !stopped_;
        if (stopped_) out.why_not = stopped_->detail;
        return out;
    }
    void health(EngineHealth& out) const noexcept override {
        out.is_stopped = stopped_.has_value();
        out.is_disk_full = lacks_room_ || is_retrying_;
    }

private:
    class Writing final : public Work {
    public:
        Writing(InPlace& engine, std::string directory)
            : engine_(engine),
              directory_(std::move(directory)),
              all_(engine.snapshot()),
              applied_(engine.applied()),
              changes_(engine.changes_) {}
        void run() noexcept override {
            if (!directory_.empty()) done_ = engine_.disk_.make_directory(directory_.substr(0, directory_.size() - 1));
            if (done_) done_ = write_whole(engine_.disk_, directory_, *all_, applied_);
            if (done_ && !directory_.empty()) done_ = engine_.disk_.sync_directory("");
        }
        Result<void> finish() noexcept override {
            if (!directory_.empty()) return done_;
            engine_.is_retrying_ = !done_ && done_.error().code == Code::no_space;
            if (engine_.is_retrying_) return done_;
            if (!done_)
                engine_.stopped_ = fail(Code::closed, "a sync failed: " + done_.error().detail);
            else
                engine_.synced_ = applied_, engine_.written_ = changes_;
            return done_;
        }

    private:
        InPlace& engine_;
        std::string directory_;
        std::shared_ptr<const Snapshot> all_;
        Sequence applied_;
        std::uint64_t changes_;
        Result<void> done_;
    };
    class Reading final : public ScrubWork {
    public:
        explicit Reading(Disk& disk) : disk_(disk) {}
        void run() noexcept override {
            const Result<Bytes> all = read_whole(disk_, file_name);
            if (all)
                bytes = all->size(), blocks = 1;
            else if (all.error().code != Code::not_found)
                bad.push_back({file_name, 0, TokenRange{}, all.error().detail});
        }
        Result<void> finish() noexcept override { return {}; }

    private:
        Disk& disk_;
    };

    Disk& disk_;
    memory::MemoryEngine entries_;
    /// The offset from the sequence numbers of entries_, which restart at 0 on every open, to this engine's numbers.
    Sequence before_ = 0;
    Sequence synced_ = 0;
    std::uint64_t changes_ = 0, written_ = 0;
    std::optional<Error> stopped_;
    bool lacks_room_ = false, is_retrying_ = false;
};

/// These settings reuse names from the bundled engines with other meanings and bounds, which the suite must tolerate.
constexpr std::array settings{
    SettingSpec{"capacity_bytes", SettingType::bytes, "1GiB", 1 << 30, std::int64_t{1} << 40, nullptr,
                "It is not used."},
    SettingSpec{"block_bytes", SettingType::integer, "4", 1, 8, nullptr, "It is not used."},
};

Result<std::unique_ptr<StorageEngine>> make(Host& host, const Settings&) {
    auto engine = std::make_unique<InPlace>(host);
    if (auto started = engine->start(); !started) return started.error();
    return std::unique_ptr<StorageEngine>(std::move(engine));
}

}  // namespace

ASHLAR_PLUGIN(storage_engine, StorageEngine, "in_place", "1.0.0", "Tests the suite of engines.",
              deterministic | persistent, settings, make)
