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
#include "node/services.h"
#include "server/backup/checkpoint_works.h"

namespace ashlar::backup {

class Checkpoints final : public node::Module {
public:
    static constexpr std::size_t most = 4;
    static constexpr Duration kept_for = seconds(600);
    /// Backups ask every few seconds; those of 0.2.0 every minute.
    static constexpr Duration abandoned_after = seconds(10);
    static constexpr std::size_t files_told = 1000;
    static constexpr std::uint32_t piece_most = 1024 * 1024;
    static constexpr std::size_t reads_most = 16;

    explicit Checkpoints(const node::Services& node)
        : engine_(node.engine),
          engine_name_(node.parts.engine_name),
          disk_(node.parts.engine_disk),
          works_(node.works),
          guard_(node.guard),
          self_(node.members.self()),
          room_bytes_(node.parts.limits.backup_room_bytes),
          log_(*node.parts.log),
          last_backup_(node.parts.meter->metric(
              "ashlar_last_backup_timestamp_seconds",
              "Unix time of the last backup that included every acknowledged write, or 0 if there is none.",
              "last_backup_s")) {}

    bool administer(const port::Turn& turn, const port::AdminRequest& request) override;
    void pump(const port::Turn& turn) override;
    Instant due() const override;
    /// Starts nothing more. What is left is removed at the next start.
    void close(const port::Turn&) override { *stopping_ = true; }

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
    /// Makes one, tells of one, or removes it, as the request says.
    void handle(const port::Turn& turn, const port::AdminRequest& request, const port::AskCheckpoint& call);
    void read(const port::Turn& turn, const port::AdminRequest& request, const port::ReadCheckpoint& call);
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
    Disk* disk_;  ///< nullptr: there are no checkpoints
    port::Works& works_;
    access::Guard& guard_;
    const wire::RosterEntry& self_;
    const std::uint64_t room_bytes_;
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
