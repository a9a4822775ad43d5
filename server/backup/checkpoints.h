// Manages the checkpoints of this node's data that backups read: it creates, lists, reads and removes them.
//
// A checkpoint is a directory on the engine's disk that consists mostly of hard links. It is removed when the backup
// asks for that, after ten minutes without a request, when the disk is nearly full, and at the next start. An idle
// checkpoint is also evicted to make room for a new one. File names are taken from the checkpoint's own list, never
// from the request, so no other file can be read. On request, the entries are counted in a snapshot of the same moment,
// so that a reader of the backup can check that it has found them all. The time of the last complete backup is kept for
// monitoring. Use the class only on the event loop.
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
#include "node/interfaces.h"
#include "server/backup/checkpoint_works.h"
#include "server/backup/piece_reads.h"

namespace ashlar::server {

class Checkpoints final : public node::Module {
public:
    static constexpr std::size_t most = 4;
    static constexpr Duration kept_for = seconds(600);
    /// A checkpoint that has been idle for this long may be evicted. Backups poll every few seconds, although those of
    /// version 0.2.0 poll only once a minute.
    static constexpr Duration abandoned_after = seconds(10);
    static constexpr std::size_t files_per_reply = 1000;
    static constexpr std::uint32_t piece_most = 1024 * 1024;

    Checkpoints(const node::Environment& environment, const node::Metadata& metadata, const node::Peers& peers,
                const node::Storage& storage)
        : engine_(storage.engine),
          engine_name_(storage.engine_name),
          disk_(storage.disk),
          works_(environment.works),
          reads_(storage.disk, environment.works, environment.pace),
          catalogue_(metadata.catalogue),
          guard_(metadata.guard),
          self_(peers.members.self()),
          room_bytes_(environment.limits.backup_room_bytes),
          log_(environment.log),
          last_backup_(environment.meter.metric(
              "ashlar_last_backup_timestamp_seconds",
              "Unix time of the last backup that included every acknowledged write, or 0 if there is none.",
              "last_backup_s")) {}

    bool administer(const port::Turn& turn, const port::AdminRequest& request) override;
    void pump(const port::Turn& turn) override;
    Instant due() const override;
    /// Stops starting new work. Remaining checkpoints are removed at the next start.
    void close(const port::Turn& turn) override;

private:
    struct One {
        std::string directory;
        bool entries = false;  ///< The engine has no files of its own, so the checkpoint holds exported entries.
        bool ready = false;
        std::shared_ptr<FileList> files = std::make_shared<FileList>();
        Error failure;  ///< Set if `failed` is true.
        bool failed = false;
        Instant until;
        std::shared_ptr<Counting> counting;    ///< Set during the count, and shared with a worker thread.
        std::optional<CheckpointCount> count;  ///< The count as reported to the backup.
    };
    /// Creates, describes or removes a checkpoint, depending on the request.
    void handle(const port::Turn& turn, const port::AdminRequest& request, const AskCheckpoint& call);
    void read(const port::Turn& turn, const port::AdminRequest& request, const ReadCheckpoint& call);
    void begin(const port::Turn& turn, port::Ticket ticket, bool counts);
    /// Evicts an abandoned checkpoint if the limit has been reached. If all are in use, it returns false and sets
    /// `left` to the time until one could be evicted.
    bool make_room(const port::Turn& turn, Duration& left);
    void note_backup(const port::Turn& turn);
    void made(const port::Turn& turn, std::uint64_t number, const Result<void>& outcome);
    void list(const port::Turn& turn, std::uint64_t number);
    void count(const port::Turn& turn, std::uint64_t number);
    void end(std::uint64_t number, const Result<void>& outcome);
    void remove(const port::Turn& turn, std::uint64_t number);
    void send_status(const port::Turn& turn, port::Ticket ticket, std::uint64_t number, View after) const;
    One* find(const port::Turn& turn, port::Ticket ticket, std::uint64_t number);

    StorageEngine& engine_;
    std::string engine_name_;
    Disk* disk_;  ///< Null if the node has no data files, and so no checkpoints.
    port::Works& works_;
    PieceReads reads_;
    const tables::Catalogue& catalogue_;
    access::Guard& guard_;
    const wire::RosterEntry& self_;
    const std::uint64_t room_bytes_;
    Log& log_;
    Meter::Counter& last_backup_;
    std::map<std::uint64_t, One> all_;
    std::uint64_t last_ = 0;
    bool cleaned_ = false;  ///< Whether the removal of an earlier process's checkpoints has been started.
    bool full_ = false;
    std::shared_ptr<std::atomic<bool>> stopping_ = std::make_shared<std::atomic<bool>>(false);
};

}  // namespace ashlar::server
