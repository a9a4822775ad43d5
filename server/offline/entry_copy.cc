#include "server/offline/entry_copy.h"

#include <chrono>
#include <deque>
#include <thread>
#include <vector>

#include "kit/bytes.h"
#include "kit/hash.h"
#include "kit/text.h"
#include "tables/hint_record.h"

namespace ashlar::server {
namespace {

constexpr std::size_t copy_batch_entries = 1024;
constexpr std::size_t copy_batch_bytes = 256 * 1024;
constexpr std::uint64_t copy_maintenance_bytes = 8 << 20;
/// An engine that compacts on its own threads may reject writes as overloaded until those threads catch up. The copy
/// then pauses and retries, for up to five minutes.
constexpr std::chrono::milliseconds overload_pause{10};
constexpr int overload_pauses_max = 30'000;
/// The verification scans all entries, and also looks up every 64th by its key.
constexpr std::uint64_t lookup_interval = 64;

class EntryChecksum {
public:
    void add(const EntryKey& key, View entry) {
        head_.clear();
        kit::Writer writer(head_);
        writer.u64(key.token);
        writer.u32(key.table.value);
        writer.blob(key.key);
        writer.varint(entry.size());
        hasher_.add(head_).add(entry);
    }
    std::uint64_t value() const { return hasher_.value(); }

private:
    kit::Hasher hasher_;
    Bytes head_;
};

Result<void> run_work(std::unique_ptr<Work> work) {
    if (work == nullptr) return {};
    work->run();
    return work->finish();
}

/// Writes entries in batches, and does the maintenance that a node's worker threads would do.
class BatchWriter {
public:
    explicit BatchWriter(StorageEngine& engine) : engine_(engine) {}

    Result<void> add(EntryKey key, View entry) {
        key.key = owned_.emplace_back(key.key);
        writes_.push_back({key, owned_.emplace_back(entry)});
        bytes_ += key.key.size() + entry.size();
        return writes_.size() < copy_batch_entries && bytes_ < copy_batch_bytes ? Result<void>() : flush();
    }
    Result<void> finish() {
        if (auto flushed = flush(); !flushed) return flushed;
        return run_work(engine_.sync(SyncDepth::synced));
    }

private:
    Result<void> flush() {
        for (int pauses = 0; !writes_.empty(); ++pauses) {
            const Result<Sequence> applied = engine_.apply(writes_);
            if (!applied && (applied.error().code != Code::overloaded || pauses == overload_pauses_max))
                return applied.error();
            if (auto written = run_work(engine_.sync(SyncDepth::written)); !written) return written;
            // At time 0 no value has expired, so maintenance leaves the entries as they are.
            while (auto work = engine_.maintain(copy_maintenance_bytes, WallTime{0}))
                if (auto done = run_work(std::move(work)); !done) return done;
            if (applied) break;
            std::this_thread::sleep_for(overload_pause);
        }
        writes_.clear();
        owned_.clear();
        bytes_ = 0;
        return {};
    }

    StorageEngine& engine_;
    std::vector<Write> writes_;
    std::deque<Bytes> owned_;  ///< The writes borrow these bytes, which a deque never moves.
    std::size_t bytes_ = 0;
};

Error source_failed(const Error& error) {
    return fail(
        error.code,
        kit::text("cannot read the existing data: ", error.detail,
                  error.code == Code::corrupt ? ". Start the node and repair it with `ashlar scrub` first" : ""));
}

Error target_failed(const Error& error) {
    return fail(error.code, "cannot write the copy: " + error.detail);
}

Error copy_differs(View detail) {
    return fail(Code::corrupt, kit::text("the copy failed verification: ", detail));
}

}  // namespace

Result<CopiedEntries> copy_entries(StorageEngine& source, StorageEngine& target, const node::DroppedTables& dropped,
                                   const EntryProgress& progress) {
    const auto snapshot = source.snapshot();
    const auto cursor = snapshot->scan({});
    if (!cursor) return source_failed(cursor.error());
    CopiedEntries copied;
    EntryChecksum checksum;
    BatchWriter writer(target);
    Bytes renumbered;
    while (true) {
        const Result<bool> more = (*cursor)->next();
        if (!more) return source_failed(more.error());
        if (!*more) break;
        const EntryKey key = (*cursor)->key();
        View entry = (*cursor)->entry();
        if (dropped.contains(key.table)) continue;
        if (key.table == tables::hint_table) {
            if (key.token == tables::dirty_mark_token) continue;
            const auto hint = tables::decode_hint(entry);
            if (!hint) return source_failed(hint.error());
            if (!hint->open()) continue;
            // A hint is undelivered while its `pending` sequence number exceeds its `delivered` one. Reset them to 1
            // and 0: the new engine numbers its writes afresh, so the old numbers would make later hints look
            // delivered.
            renumbered = tables::encode_hint({1, 0, hint->bytes});
            entry = renumbered;
            ++copied.hints;
        }
        checksum.add(key, entry);
        if (auto added = writer.add(key, entry); !added) return target_failed(added.error());
        progress(++copied.entries);
    }
    if (auto finished = writer.finish(); !finished) return target_failed(finished.error());
    copied.checksum = checksum.value();
    return copied;
}

Result<void> verify_entries(StorageEngine& target, const CopiedEntries& copied, const EntryProgress& progress) {
    const auto snapshot = target.snapshot();
    const auto cursor = snapshot->scan({});
    if (!cursor) return copy_differs(cursor.error().detail);
    EntryChecksum checksum;
    std::uint64_t entries = 0;
    while (true) {
        const Result<bool> more = (*cursor)->next();
        if (!more) return copy_differs(more.error().detail);
        if (!*more) break;
        checksum.add((*cursor)->key(), (*cursor)->entry());
        if (entries % lookup_interval == 0) {
            const Result<Found> found = snapshot->get((*cursor)->key());
            if (!found) return copy_differs(found.error().detail);
            if (found->state != Found::State::present || found->entry() != (*cursor)->entry())
                return copy_differs("a lookup and a scan return different entries for the same key");
        }
        progress(++entries);
    }
    if (entries != copied.entries)
        return copy_differs(kit::text(copied.entries, " entries were written, but ", entries, " were read back"));
    if (checksum.value() != copied.checksum)
        return copy_differs("the entries that were read back differ from those written");
    return {};
}

}  // namespace ashlar::server
