#include "features/feed/log_files.h"

#include <algorithm>
#include <set>

#include "kit/bytes.h"
#include "kit/checksum.h"
#include "kit/text.h"

namespace ashlar::feed {
namespace {

const std::string directory = "feed";
const std::string seal_name = "seal";
constexpr std::uint64_t seal_format = 1100;
constexpr std::uint64_t seal_bytes_max = 256 << 20;

std::string path_of(const std::string& name) {
    return directory + "/" + name;
}

std::string segment_name(TableId table, std::uint64_t first) {
    return kit::text(table.value, "-", kit::hex16(first));
}

Bytes encode_seal(NodeId node, std::uint32_t life, const LogFiles::Logs& logs) {
    Bytes bytes;
    kit::Writer out(bytes);
    out.varint(seal_format);
    out.u64(node.value);
    out.u32(life);
    out.varint(logs.size());
    for (const auto& [table, log] : logs) {
        out.u32(table.value);
        out.varint(log.unrecorded_through.value);
        out.u8(log.has_dropped ? 1 : 0);
        out.varint(log.runs.size());
        for (const ChangeLog::Run& run : log.runs) {
            out.u64(run.first);
            out.u64(run.end);
        }
        out.varint(log.segments.size());
        for (const Segment& segment : log.segments) {
            out.u64(segment.first);
            out.u32(segment.records);
            out.varint(segment.bytes);
            out.u64(segment.checksum);
            out.i64(segment.newest.us);
        }
    }
    out.u64(kit::checksum(bytes));
    return bytes;
}

/// Decodes the list of logs saved at a clean stop. Returns none if it is damaged or is not from the node's last run.
LogFiles::Logs decode_seal(View bytes, const ledger::State& last) {
    if (bytes.size() < sizeof(std::uint64_t)) return {};
    const View body = bytes.substr(0, bytes.size() - sizeof(std::uint64_t));
    if (kit::load<std::uint64_t>(body.data() + body.size()) != kit::checksum(body)) return {};
    kit::Reader in(body);
    if (in.varint() != seal_format || in.u64() != last.node.value || in.u32() != last.life()) return {};
    LogFiles::Logs logs;
    for (std::uint64_t tables = in.count(24); tables > 0 && in.ok(); --tables) {
        ChangeLog::State& log = logs[TableId{in.u32()}];
        log.unrecorded_through.value = in.varint();
        log.has_dropped = in.u8() == 1;
        for (std::uint64_t runs = in.count(16); runs > 0; --runs) log.runs.push_back({in.u64(), in.u64()});
        for (std::uint64_t segments = in.count(29); segments > 0; --segments)
            log.segments.push_back({in.u64(), in.u32(), in.varint(), in.u64(), WallTime{in.i64()}, true, true});
        if (log.runs.empty()) in.spoil();
    }
    return in.done() ? logs : LogFiles::Logs{};
}

}  // namespace

Result<void> LogFiles::recover(const ledger::State& last, bool is_data_kept) {
    const auto in_directory = [](const Error& error) { return fail(error.code, directory + ": " + error.detail); };
    const auto names = disk_.list(directory);
    if (!names) return names.error().code == Code::not_found ? Result<void>{} : in_directory(names.error());
    if (std::ranges::binary_search(*names, seal_name)) {
        if (const auto seal = read_file(seal_name, seal_bytes_max); seal && last.clean && is_data_kept)
            recovered_ = decode_seal(*seal, last);
        if (auto removed = disk_.remove(path_of(seal_name)); !removed) return in_directory(removed.error());
    }
    // Syncs even if there was no seal, because an earlier start may have removed it without making that durable.
    if (auto synced = disk_.sync_directory(directory); !synced) return in_directory(synced.error());
    std::set<std::string> kept{seal_name};
    for (const auto& [table, log] : recovered_)
        for (const Segment& segment : log.segments) kept.insert(segment_name(table, segment.first));
    for (const std::string& name : *names)
        if (!kept.contains(name)) (void)disk_.remove(path_of(name));
    return {};
}

Result<void> LogFiles::write_file(const std::string& name, View bytes) {
    if (auto made = disk_.make_directory(directory); !made) return made;
    auto file = disk_.create(path_of(name));
    if (!file) return file.error();
    Result<void> done = (*file)->append(bytes);
    if (done) done = (*file)->sync();
    file->reset();
    if (!done) (void)disk_.remove(path_of(name));
    return done;
}

Result<Bytes> LogFiles::read_file(const std::string& name, std::uint64_t bytes_max) {
    const auto file = disk_.open(path_of(name));
    if (!file) return file.error();
    Bytes bytes;
    if (auto done = (*file)->read(0, std::min((*file)->size(), bytes_max), bytes); !done) return done.error();
    return bytes;
}

Result<void> LogFiles::write(TableId table, const Segment& segment) {
    return write_file(segment_name(table, segment.first), *segment.data);
}

Result<Bytes> LogFiles::read(TableId table, const Segment& segment) {
    const std::string name = segment_name(table, segment.first);
    auto bytes = read_file(name, segment.bytes);
    if (bytes && kit::checksum(*bytes) != segment.checksum)
        return fail(Code::corrupt, kit::text("the file ", path_of(name), " is damaged"));
    return bytes;
}

Result<void> LogFiles::remove(TableId table, std::uint64_t first) {
    return disk_.remove(path_of(segment_name(table, first)));
}

Result<void> LogFiles::seal(NodeId node, std::uint32_t life, const Logs& logs) {
    for (const auto& [table, log] : logs)
        for (const Segment& segment : log.segments)
            if (auto written = segment.has_file ? Result<void>{} : write(table, segment); !written) return written;
    if (auto written = write_file(seal_name, encode_seal(node, life, logs)); !written) return written;
    if (auto synced = disk_.sync_directory(directory); !synced) return synced;
    return disk_.sync_directory("");
}

}  // namespace ashlar::feed
