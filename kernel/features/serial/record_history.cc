#include "features/serial/record_history.h"

#include "features/serial/forgotten_ids.h"
#include "kit/hash.h"

namespace ashlar::serial {
namespace {

constexpr std::size_t record_bytes = kit::SerialRecord::bytes;

/// Finds the log's anchor (see find_anchor()) in `records`, and replaces what follows it in the log with what follows
/// it in `records`. Returns false if `records` does not contain the anchor.
bool extend_log(Bytes& log, View records) {
    const std::optional<std::size_t> anchor = find_anchor(log);
    if (!anchor) return false;
    const View wanted = View(log).substr(*anchor * record_bytes, record_bytes);
    for (std::size_t end = records.size(); end >= record_bytes; end -= record_bytes) {
        if (records.substr(end - record_bytes, record_bytes) != wanted) continue;
        log.resize((*anchor + 1) * record_bytes);
        log.append(records.substr(end));
        return true;
    }
    return false;
}

}  // namespace

std::optional<kit::SerialRecord> find_record(View records, const RequestId& id) {
    for (std::size_t i = records.size() / record_bytes; i-- > 0;)
        if (std::memcmp(records.data() + i * record_bytes, id.bytes.data(), id.bytes.size()) == 0)
            return kit::serial_record(records, i);
    return std::nullopt;
}

std::optional<std::size_t> find_anchor(View records) {
    for (std::size_t i = records.size() / record_bytes; i-- > 0;)
        if (!kit::serial_record(records, i).repeated) return i;
    return std::nullopt;
}

kit::SerialRecord make_marker(const kit::SerialEntry& entry, WallTime now) {
    const std::uint64_t position[] = {entry.ballot.term.value, entry.ballot.round, entry.ballot.node.value, entry.step};
    const std::uint64_t hash =
        kit::hash64(View(reinterpret_cast<const char*>(position), sizeof position), kit::hash64(entry.records));
    kit::SerialRecord out;
    std::memcpy(out.id.bytes.data() + out.id.bytes.size() - sizeof hash, &hash, sizeof hash);
    out.time = now;
    out.outcome = kit::SerialRecord::Outcome::made;
    return out;
}

const RecordHistory::Log* RecordHistory::follow(const EntryKey& key, const kit::SerialEntry& entry, Instant now) {
    if (next_sweep_ <= now) {
        std::erase_if(logs_, [now](const auto& one) { return one.second.followed + idle_limit < now; });
        next_sweep_ = now + seconds(1);
    }
    const View records = entry.records.substr(ForgottenIds::bytes_in(entry.records));
    const bool is_busy = records.size() / record_bytes >= busy_from;
    if (!is_busy && logs_.empty()) return nullptr;
    const std::uint64_t name = kit::hash64(key.key, key.table.value);
    auto at = logs_.find(name);
    if (at == logs_.end()) {
        if (!is_busy || logs_.size() >= keys_max) return nullptr;
        at = logs_.try_emplace(name).first;
    }
    Log& log = at->second;
    log.followed = now;
    if (!extend_log(log.records, records)) {
        log.records.assign(records);
        log.complete_after = entry.forgotten;
    }
    trim(log);
    return &log;
}

/// Trims an oversized log to three quarters of its limit, which spreads the cost of copying over many requests.
void RecordHistory::trim(Log& log) const {
    const std::size_t share = records_shared / logs_.size(), count = log.records.size() / record_bytes;
    if (count <= share) return;
    const std::size_t dropped = count - share * 3 / 4;
    for (std::size_t i = 0; i < dropped; ++i)
        if (const kit::SerialRecord record = kit::serial_record(log.records, i); record.timed)
            log.complete_after = std::max(log.complete_after, kit::time_of(record.id));
    log.records = log.records.substr(dropped * record_bytes);
}

}  // namespace ashlar::serial
