// What the loop knows of the engine: the one place its parts meet. Loop only.
#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "engine_context.h"
#include "log_replay.h"
#include "log_writer.h"
#include "manifest.h"
#include "version.h"

namespace ashlar::lsm {

/// Free disk as last seen by a piece of work, less what was taken since.
struct Space {
    std::uint64_t seen = ~std::uint64_t{0};
    std::uint64_t taken = 0;
    std::uint64_t left() const { return seen - std::min(seen, taken); }
    bool below(std::uint64_t reserve) const { return seen < taken || seen - taken < reserve; }
    /// So near the reserve that the next write may be refused: it is looked at often, for what was seen may be over.
    bool near(std::uint64_t reserve) const { return below(near_to(reserve)); }
    static std::uint64_t near_to(std::uint64_t reserve) { return 2 * reserve + (64u << 20); }
};

/// What the operator should know of the disk.
enum class Fullness : std::uint8_t {
    ample,
    near,  ///< somebody should make room: see State::little_room()
    full,  ///< no write is taken for want of room
};

/// What to answer writes with, while what was taken before cannot be written.
Error waiting(const Error& cause);

/// The snapshots that are still held, to know the oldest.
class SnapshotList {
public:
    void add(const std::shared_ptr<const Moment>& moment);
    /// The lowest sequence a held snapshot sees; the highest number if none is held.
    Sequence oldest();
    /// How many are held right now.
    std::size_t size() const;

private:
    void sweep();
    std::vector<std::pair<Sequence, std::weak_ptr<const Moment>>> held_;
    std::size_t sweep_at_ = 64;
};

struct State {
    State(EngineContext& w, LogBuffer b) : context(w), buffer(std::move(b)) {}

    EngineContext& context;
    VersionPtr version = std::make_shared<const Version>();
    std::shared_ptr<Memtable> active;
    LogBuffer buffer;
    std::unique_ptr<LogFile> log;  ///< away while a sync is under way
    Sequence applied = 0;
    Sequence written = 0;
    Sequence synced = 0;
    std::optional<Error> closed;       ///< why no write is taken any more
    bool log_failed = false;           ///< the log cannot be written either
    std::optional<Error> log_waits;    ///< why what is in the buffer could not be written; a later sync tries again
    std::optional<Error> flush_waits;  ///< why memtables cannot be flushed; that is tried again
    std::optional<Error> gone;         ///< a start would not find the directory now
    Space space;
    Fullness told = Fullness::ample;  ///< what the log said last
    bool refused_for_room = false;    ///< a write was, since the room was last looked at
    std::uint64_t refused_bytes = 0;  ///< what it would have needed, or a usual write; 0: one was taken since
    Replayed replayed;                ///< when the engine was made
    bool was_flushed_at_start = false;  ///< The start flushed the replayed writes to level 0.
    Retired retired;
    SnapshotList snapshots;
    std::uint64_t syncs = 0;                                        ///< of the log
    std::vector<std::pair<std::uint64_t, std::uint64_t>> segments;  ///< of the log, as last seen: number, bytes

    /// Why no write is taken for now, though one may be later; nullptr: nothing is in the way.
    const Error* in_the_way() const;
    Fullness fullness() const;
    /// Below this the disk counts as nearly full. A share of it, since what fills a large disk is large, too, and an
    /// operator needs hours. And what compaction writes before it frees anything.
    std::uint64_t little_room() const;
    /// Takes in what a piece of work found (Disk::free_bytes), and tells the operator when it matters.
    void see_space(const Result<std::uint64_t>& free);
    void tell_fullness();
    Moment moment() const { return Moment{version, active, applied}; }
    void publish(Version next);
    /// Freezes the active memtable and begins a new one.
    void freeze();
    void close(const Error& cause);
    /// Notes the tables of what was applied.
    void note_used(std::span<const Write> batch);
    /// Takes a retirement in, as of a sequence.
    void add_retirement(const Retirement& retirement, Sequence sequence);
    void publish_range_tombstones();
    /// Takes the next sequence without a write. The commit log has no gaps, so it gets a permit that allows nothing.
    Sequence skip_sequence();
};

}  // namespace ashlar::lsm
