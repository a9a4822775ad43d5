#include "server/backup/checkpoints.h"

#include <algorithm>
#include <span>
#include <utility>

#include "kit/text.h"
#include "tables/hint_record.h"

namespace ashlar::server {

Checkpoints::One* Checkpoints::find(const port::Turn& turn, port::Ticket ticket, std::uint64_t number) {
    auto found = all_.find(number);
    if (found == all_.end()) {
        port::refuse(
            turn, ticket,
            fail(Code::not_found,
                 kit::text("this node has no checkpoint ", number,
                           ": a checkpoint is deleted after 10 minutes without a read, when the disk is nearly full, "
                           "or when the node restarts. Run the backup again; it copies only the missing files")));
        return nullptr;
    }
    One& one = found->second;
    one.until = turn.now.steady + kept_for;
    if (!one.failed) return &one;
    port::refuse(turn, ticket, one.failure);
    remove(turn, number);
    return nullptr;
}

bool Checkpoints::administer(const port::Turn& turn, const port::AdminRequest& request) {
    const auto* asked = request.call.as<AskCheckpoint>();
    const auto* reading = request.call.as<ReadCheckpoint>();
    if (asked != nullptr && asked->number == 0) guard_.audit().asked(request.user, asked->need().what);
    if (asked != nullptr) handle(turn, request, *asked);
    if (reading != nullptr) read(turn, request, *reading);
    return asked != nullptr || reading != nullptr;
}

void Checkpoints::handle(const port::Turn& turn, const port::AdminRequest& request, const AskCheckpoint& call) {
    if (call.number == 0) return begin(turn, request.ticket, call.count);
    if (find(turn, request.ticket, call.number) == nullptr) return;
    send_status(turn, request.ticket, call.number, call.files_after);
    if (call.remove) remove(turn, call.number);
    if (call.complete) note_backup(turn);
}

void Checkpoints::note_backup(const port::Turn& turn) {
    last_backup_.set(turn.now.wall.us / 1'000'000);
    works_.start(turn, port::WorkQueue::maintain, note_last_backup(*disk_, turn.now.wall),
                 [this](const port::Turn&, const Result<void>& done) {
                     if (!done)
                         log_.write(
                             LogLevel::warn,
                             "cannot record the time of the last backup, so it will be unknown after a restart: " +
                                 done.error().detail);
                 });
}

bool Checkpoints::make_room(const port::Turn& turn, Duration& left) {
    if (all_.size() < most) return true;
    const auto oldest = std::min_element(all_.begin(), all_.end(),
                                         [](const auto& a, const auto& b) { return a.second.until < b.second.until; });
    const Duration silent = turn.now.steady - oldest->second.until + kept_for;
    left = abandoned_after - silent;
    if (silent < abandoned_after) return false;
    log_.write(LogLevel::info,
               kit::text("deleted backup checkpoint ", oldest->first,
                         " to make room for a new one: it had been idle for ", silent.us / 1'000'000, " s"));
    remove(turn, oldest->first);
    return true;
}

void Checkpoints::begin(const port::Turn& turn, port::Ticket ticket, bool counts) {
    if (disk_ == nullptr)
        return port::refuse(turn, ticket, fail(Code::unsupported, "this node has no data files to back up"));
    if (full_)
        return port::refuse(turn, ticket,
                            fail(Code::no_space,
                                 "the disk is nearly full, and a backup checkpoint would stop compaction from freeing "
                                 "space: free or add disk space first"));
    if (Duration left; !make_room(turn, left)) {
        port::Failure failure;
        failure.error = fail(
            Code::overloaded,
            kit::text(
                "this node already has the maximum of ", most,
                " backup checkpoints: wait for other backups to finish. An abandoned checkpoint is released after ",
                abandoned_after.us / 1'000'000, " s"));
        failure.retry_after = left;
        return turn.effects.refuse(ticket, failure);
    }
    // Numbers start from the Unix time in seconds, so that they are not reused after a restart.
    last_ = std::max(last_ + 1, static_cast<std::uint64_t>(std::max<std::int64_t>(turn.now.wall.us, 0) / 1'000'000));
    const std::uint64_t number = last_;
    One& one = all_[number];
    one.directory = kit::text(directory_prefix, number);
    one.until = turn.now.steady + kept_for;
    if (counts) {
        one.counting = std::make_shared<Counting>();
        one.counting->snapshot = engine_.snapshot();
        // The hints are included, because a restore of all tables would report their damaged blocks too.
        one.counting->tables = {tables::hint_table};
        for (const port::Table& table : catalogue_.tables())
            if (engine_.may_hold(table.id)) one.counting->tables.push_back(table.id);
        one.count.emplace();
    }
    works_.start(
        turn, port::WorkQueue::maintain, engine_.checkpoint(one.directory),
        [this, number](const port::Turn& later, const Result<void>& outcome) { made(later, number, outcome); });
    send_status(turn, ticket, number, {});
}

void Checkpoints::made(const port::Turn& turn, std::uint64_t number, const Result<void>& outcome) {
    auto found = all_.find(number);
    if (found == all_.end() || *stopping_) return;
    if (outcome) return list(turn, number);
    if (outcome.error().code != Code::unsupported) return end(number, outcome);
    One& one = found->second;
    one.entries = true;
    works_.start(
        turn, port::WorkQueue::maintain,
        write_entries(*disk_, one.directory, one.counting ? one.counting->snapshot : engine_.snapshot(), stopping_),
        [this, number](const port::Turn& later, const Result<void>& written) {
            if (written && !*stopping_ && all_.contains(number)) return list(later, number);
            end(number, written);
        });
}

void Checkpoints::list(const port::Turn& turn, std::uint64_t number) {
    const One& one = all_.at(number);
    const bool whole = one.entries || !engine_.files_are_immutable();
    works_.start(turn, port::WorkQueue::background_read, list_files(*disk_, one.directory, whole, one.files, stopping_),
                 [this, number](const port::Turn& later, const Result<void>& listed) {
                     end(number, listed);
                     if (listed) count(later, number);
                 });
}

void Checkpoints::count(const port::Turn& turn, std::uint64_t number) {
    auto found = all_.find(number);
    if (found == all_.end() || *stopping_ || found->second.counting == nullptr) return;
    One& one = found->second;
    if (one.counting->count.done) {
        one.count = std::move(one.counting->count);
        one.counting = nullptr;
        return;
    }
    works_.start(turn, port::WorkQueue::background_read, count_slice(one.counting),
                 [this, number](const port::Turn& later, const Result<void>&) { count(later, number); });
}

void Checkpoints::end(std::uint64_t number, const Result<void>& outcome) {
    auto found = all_.find(number);
    if (found == all_.end()) return;
    found->second.ready = static_cast<bool>(outcome);
    found->second.failed = !outcome;
    if (outcome) return;
    found->second.failure = outcome.error();
    found->second.failure.detail = "cannot create the backup checkpoint: " + outcome.error().detail;
}

void Checkpoints::send_status(const port::Turn& turn, port::Ticket ticket, std::uint64_t number, View after) const {
    const One& one = all_.at(number);
    Checkpoint out;
    out.number = number;
    out.ready = one.ready;
    out.form = one.entries ? "entries" : "engine";
    out.engine = engine_name_;
    if (one.count) out.count = &*one.count;
    if (one.ready) {
        auto next = std::upper_bound(one.files->begin(), one.files->end(), after,
                                     [](View name, const CheckpointFile& file) { return name < file.name; });
        std::span<const CheckpointFile> left(next, one.files->end());
        out.more = left.size() > files_per_reply;
        out.files = left.first(std::min(left.size(), files_per_reply));
    }
    turn.effects.answer(ticket, out);
}

void Checkpoints::read(const port::Turn& turn, const port::AdminRequest& request, const ReadCheckpoint& call) {
    const One* one = find(turn, request.ticket, call.number);
    if (one == nullptr) return;
    auto file = std::lower_bound(one->files->begin(), one->files->end(), call.file,
                                 [](const CheckpointFile& known, View name) { return known.name < name; });
    if (!one->ready || file == one->files->end() || file->name != call.file)
        return port::refuse(
            turn, request.ticket,
            fail(Code::not_found, kit::text("checkpoint ", call.number, " has no file with this name")));
    if (call.offset > file->bytes || call.bytes == 0 || call.bytes > piece_most)
        return port::refuse(
            turn, request.ticket,
            fail(Code::invalid_request,
                 kit::text("cannot read ", call.bytes, " bytes at offset ", call.offset, ": ", file->name, " has ",
                           file->bytes, " bytes, and a read must be 1 to ", piece_most, " bytes long")));
    const auto bytes = static_cast<std::uint32_t>(std::min<std::uint64_t>(call.bytes, file->bytes - call.offset));
    reads_.add(turn, request, {one->directory + "/" + file->name, call.offset, bytes});
}

/// The removal runs after any work that is still creating the checkpoint, because the maintenance queue runs in order.
void Checkpoints::remove(const port::Turn& turn, std::uint64_t number) {
    const std::string directory = all_.at(number).directory;
    all_.erase(number);
    works_.start(turn, port::WorkQueue::maintain, remove_checkpoints(*disk_, directory),
                 [this](const port::Turn&, const Result<void>& done) {
                     if (done) return;
                     log_.write(LogLevel::warn,
                                "cannot delete a backup checkpoint, so it uses disk space until the next restart: " +
                                    done.error().detail);
                 });
}

void Checkpoints::pump(const port::Turn& turn) {
    if (disk_ == nullptr || *stopping_) return;
    reads_.pump(turn);
    // A free space of 0 means that the engine does not report it, not that the disk is full.
    full_ = self_.disk == wire::DiskRoom::none || (self_.disk_free_bytes != 0 && self_.disk_free_bytes < room_bytes_);
    if (!std::exchange(cleaned_, true)) {
        auto found = std::make_shared<WallTime>();
        works_.start(turn, port::WorkQueue::background_read, find_last_backup(*disk_, found),
                     [this, found](const port::Turn&, const Result<void>&) {
                         last_backup_.set(std::max(last_backup_.value.load(), found->us / 1'000'000));
                     });
        works_.start(turn, port::WorkQueue::maintain, remove_checkpoints(*disk_, ""),
                     [this](const port::Turn&, const Result<void>& done) {
                         if (!done)
                             log_.write(LogLevel::warn,
                                        "cannot delete old backup checkpoints, so they still use disk space: " +
                                            done.error().detail);
                     });
    }
    for (auto at = all_.begin(); at != all_.end();) {
        const std::uint64_t number = at->first;
        const bool old = at->second.until <= turn.now.steady;
        ++at;
        if (!old && !full_) continue;
        log_.write(LogLevel::info, kit::text("deleted backup checkpoint ", number, ": ",
                                             full_ ? "the disk is nearly full" : "it had been idle for 10 minutes"));
        remove(turn, number);
    }
}

void Checkpoints::close(const port::Turn& turn) {
    *stopping_ = true;
    reads_.close(turn);
}

Instant Checkpoints::due() const {
    if (*stopping_) return port::never;
    Instant out = reads_.due();
    for (const auto& [number, one] : all_) out = std::min(out, one.until);
    return out;
}

}  // namespace ashlar::server
