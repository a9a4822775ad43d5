// The checkpoints of this node's data that backups read: made, listed, read in pieces, and removed.
//
// A checkpoint is a directory of the engine's disk, mostly hard links. It is removed when the backup says so, when
// nobody has asked for it for ten minutes, when the disk is nearly full, and at the next start. One that nobody asks
// for also makes room for another. Names come from the list of its files, never from the request, so nothing else can
// be read. On request, its entries are counted in a snapshot of the same moment, so that a reader of the backup can
// tell whether it has found them all. When the last backup had all of one is kept for monitoring. Loop only.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "ashlar/disk.h"
#include "ashlar/host.h"
#include "ashlar/storage_engine.h"
#include "backup/checkpoint_works.h"
#include "port/request.h"
#include "port/works.h"

namespace ashlar::backup {

class Checkpoints {
public:
    static constexpr std::size_t most = 4;
    static constexpr Duration kept_for = seconds(600);
    /// Backups ask every few seconds; those of 0.2.0 every minute.
    static constexpr Duration abandoned_after = seconds(10);
    static constexpr std::size_t files_told = 1000;
    static constexpr std::uint32_t piece_most = 1024 * 1024;
    static constexpr std::size_t reads_most = 16;

    /// `disk` is the engine's; nullptr: there are no checkpoints.
    Checkpoints(StorageEngine& engine, std::string engine_name, Disk* disk, port::Works& works, Log& log, Meter& meter)
        : engine_(engine),
          engine_name_(std::move(engine_name)),
          disk_(disk),
          works_(works),
          log_(log),
          last_backup_(meter.metric(
              "ashlar_last_backup_timestamp_seconds",
              "Unix time of the last backup that included every acknowledged write, or 0 if there is none.",
              "last_backup_s")) {}

    /// Makes one, tells of one, or removes it, as the request says.
    void handle(const port::Turn& turn, const port::AdminRequest& request, const port::AskCheckpoint& call);
    void read(const port::Turn& turn, const port::AdminRequest& request, const port::ReadCheckpoint& call);
    void pump(const port::Turn& turn, bool disk_nearly_full);
    Instant due() const;
    /// Starts nothing more. What is left is removed at the next start.
    void stop() { *stopping_ = true; }

private:
    struct One {
        std::string directory;
        bool entries = false;  ///< the engine has no files: the node wrote the entries
        bool ready = false;
        std::shared_ptr<FileList> files = std::make_shared<FileList>();
        Error failure;  ///< if it could not be made
        bool failed = false;
        Instant until;
        std::shared_ptr<Counting> counting;          ///< while the count is under way; shared with a worker thread
        std::optional<port::CheckpointCount> count;  ///< as the backup is told
    };
    void begin(const port::Turn& turn, port::Ticket ticket, bool counts);
    /// False, with how long that may take: all are in use.
    bool make_room(const port::Turn& turn, Duration& left);
    void note_backup(const port::Turn& turn);
    void made(const port::Turn& turn, std::uint64_t number, const Result<void>& outcome);
    void list(const port::Turn& turn, std::uint64_t number);
    void count(const port::Turn& turn, std::uint64_t number);
    void end(std::uint64_t number, const Result<void>& outcome);
    void remove(const port::Turn& turn, std::uint64_t number);
    void tell(const port::Turn& turn, port::Ticket ticket, std::uint64_t number, View after) const;
    One* find(const port::Turn& turn, port::Ticket ticket, std::uint64_t number);

    StorageEngine& engine_;
    std::string engine_name_;
    Disk* disk_;
    port::Works& works_;
    Log& log_;
    Meter::Counter& last_backup_;
    std::map<std::uint64_t, One> all_;
    std::uint64_t last_ = 0;
    std::size_t reads_ = 0;
    bool cleaned_ = false;  ///< what an earlier process left is gone
    bool full_ = false;
    std::shared_ptr<std::atomic<bool>> stopping_ = std::make_shared<std::atomic<bool>>(false);
};

}  // namespace ashlar::backup
