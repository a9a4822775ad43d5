#include "writer.h"

#include <utility>
#include <vector>

#include "errors.h"
#include "join_operator.h"
#include "kit/bytes.h"

namespace ashlar::rocks {
namespace {

constexpr std::size_t max_entry_parts = 8;

}  // namespace

Writer::Writer(Host& host, const Tuning& tuning, std::shared_ptr<Database> database, Sequence applied)
    : database_(std::move(database)),
      gate_(host, tuning.disk_reserve_bytes),
      memtables_(*database_, host.joiner(), tuning.memtable_bytes, applied),
      applied_(applied) {
    // Startup flushes everything that it replays, so the SSTables list every table that has entries.
    auto tables = std::make_shared<Tables>();
    const auto summary = database_->summary();
    for (const auto& [table, usage] : summary->usage) tables->insert(table);
    tables_ = std::move(tables);
}

Result<void> Writer::admit() {
    if (auto open = gate_.check(); !open) return open;
    return memtables_.make_room();
}

Result<Sequence> Writer::apply(std::span<const Write> writes, bool complete) {
    if (auto admitted = admit(); !admitted) return admitted.error();
    if (writes.empty()) return applied_;
    std::size_t bytes = 16;
    for (const Write& one : writes) bytes += key_prefix_bytes + one.key.key.size() + one.entry.size() + 12;
    rocksdb::WriteBatch batch(bytes);
    for (const Write& one : writes) {
        encode_key(one.key, key_);
        const rocksdb::Status added = complete ? batch.Put(key_, one.entry) : batch.Merge(key_, one.entry);
        if (!added.ok()) return fail(Code::invalid_request, error_of(added).detail);
    }
    if (auto written = write(batch); !written) return written.error();
    ++changes_;
    std::vector<EntryKey> hot_keys;
    for (const Write& one : writes) {
        if (memtables_.note_write(one, ++applied_) && !complete) hot_keys.push_back(one.key);
        retirements_.note_write(one.key);
        if (tables_->contains(one.key.table)) continue;
        auto tables = std::make_shared<Tables>(*tables_);
        tables->insert(one.key.table);
        tables_ = std::move(tables);
    }
    // Read each frequently written key, which stores its merge operands as one entry. Otherwise the first read by a
    // client might have to merge a whole memtable of operands.
    for (const EntryKey& key : hot_keys) read(key);
    return applied_;
}

Found Writer::read(const EntryKey& key) {
    encode_key(key, key_);
    int reads_left = max_loop_reads;
    Result<Found> found = database_->get(key_, nullptr, &reads_left);
    // After any failure, let a worker thread find out whether the block is damaged or merely not in memory.
    if (!found) return Found{Found::State::needs_disk, {}, {}, {}};
    if (JoinOperator::joined_parts > max_entry_parts && admit()) {
        rocksdb::WriteBatch batch;
        (void)batch.Put(key_, found->entry());
        (void)write_own(batch);
    }
    return std::move(*found);
}

Result<void> Writer::retire(const Retirement& retirement) {
    if (gate_.stopped()) return *gate_.stopped();
    if (retirement.tokens.last < retirement.tokens.first)
        return fail(Code::invalid_request, "the token range ends before it begins");
    std::vector<TableId> tables{retirement.table};
    if (retirement.table.value == 0) tables = std::vector(tables_->begin(), tables_->end());
    for (const TableId table : tables) {
        if (retirement.whole)
            retirements_.withdraw_permits(table, retirement.tokens);
        else
            retirements_.add_permit({retirement.tokens, table, false, retirement.forget_before});
    }
    std::erase_if(tables, [this](TableId table) { return !tables_->contains(table); });
    return retirement.whole && !tables.empty() ? delete_ranges(tables, retirement.tokens) : Result<void>();
}

/// The deletions count as applied writes. With own_writes_key beside them, their SSTable would span all tables with
/// lower IDs, and its compaction would rewrite those.
Result<void> Writer::delete_ranges(const std::vector<TableId>& tables, TokenRange tokens) {
    rocksdb::WriteBatch batch;
    auto remaining = std::make_shared<Tables>(*tables_);
    for (const TableId table : tables) {
        const KeyRange keys = key_range(table, tokens);
        (void)batch.DeleteRange(keys.first, keys.end);
        if (tokens == TokenRange{}) remaining->erase(table);
    }
    if (auto written = write(batch); !written) return written;
    memtables_.note_own_write(batch.GetDataSize(), batch.Count());
    applied_ += batch.Count();
    tables_ = std::move(remaining);
    ++changes_;
    ++deleted_ranges_;
    for (const TableId table : tables) retirements_.add_deletion(table, tokens);
    return {};
}

std::uint64_t Writer::store(const Sweep& sweep, Sequence seen) {
    rocksdb::WriteBatch batch;
    std::uint64_t purged = 0;
    for (const Sweep::Change& change : sweep.changes) {
        const EntryKey key{change.token, sweep.remaining.table, change.key};
        if (memtables_.is_written_since(key, seen)) continue;
        encode_key(key, key_);
        (void)(change.entry.empty() ? batch.Delete(key_) : batch.Put(key_, change.entry));
        purged += change.entry.empty();
    }
    // If the changes cannot be stored, the next sweep finds them again.
    return batch.Count() != 0 && admit() && write_own(batch) ? purged : 0;
}

Usage Writer::usage() const {
    Usage sum = database_->summary()->usage;
    memtables_.add_usage_to(sum);
    std::erase_if(sum, [this](const auto& table) { return !tables_->contains(table.first); });
    return sum;
}

Result<void> Writer::write(rocksdb::WriteBatch& batch) {
    rocksdb::WriteOptions options;
    options.no_slowdown = true;
    const rocksdb::Status status = database_->db().Write(options, &batch);
    if (!status.ok()) return status.IsIncomplete() ? error_of(status) : gate_.stop(error_of(status));
    gate_.note_written(batch.GetDataSize());
    return {};
}

Result<void> Writer::write_own(rocksdb::WriteBatch& batch) {
    if (batch.Count() == 0) return {};
    Bytes count;
    kit::Writer(count).u64(database_->db().GetLatestSequenceNumber() + batch.Count() + 1 - applied_);
    (void)batch.Put(own_writes_key, count);
    if (auto written = write(batch); !written) return written;
    memtables_.note_own_write(batch.GetDataSize(), batch.Count());
    return {};
}

}  // namespace ashlar::rocks
