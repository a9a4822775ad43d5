#include "backup/entry_stream.h"

#include <algorithm>

#include "ashlar/version.h"
#include "kit/bytes.h"
#include "kit/text.h"
#include "output/byte_text.h"

namespace ashlar::cli::backup {
namespace {

constexpr std::string_view greeting = "ashlar-entries 2\n";
constexpr std::size_t stream_piece_bytes = 256 * 1024;
constexpr std::uint32_t frame_bytes_max = 1024 * 1024 * 1024;

enum class Frame : std::uint8_t { key = 1, damage, end, failure, count };

std::string plan_of(const Manifest& manifest, const EntryStream::Wanted& wanted) {
    std::string out = "ashlar-reading-plan 1\n";
    if (wanted.after) {
        out += "after " + kit::hex16(wanted.after->token) + " " + std::to_string(wanted.after->table) + " " +
               kit::hex(wanted.after->key) + "\n";
    }
    if (wanted.key) out += "key " + kit::hex(*wanted.key) + "\n";
    for (const BackupTable& table : manifest.tables) {
        if (!wanted.tables.contains(static_cast<std::uint32_t>(table.id))) continue;
        out += "table " + std::to_string(table.id) + " " + table.resolver + "\n";
        const boost::json::value* group_by = table.settings.if_contains("group_by");
        if (wanted.key && group_by != nullptr && group_by->is_string())
            out += "group-by " + std::to_string(table.id) + " " + kit::hex(std::string(group_by->get_string())) + "\n";
    }
    for (const BackupNode& node : manifest.nodes) {
        out += "node " + node.id + " " + node.form + " " + node.engine + "\n";
        for (const BackupFile& file : node.files) out += "file " + file.name + " " + file.object + "\n";
    }
    const bool counts = !wanted.key && std::ranges::any_of(manifest.nodes, [](const BackupNode& node) {
        return node.entries.has_value();
    });
    return out + (counts ? "end\ncount\nexactness\n" : "end\n");
}

void read_record_values(kit::Reader& reader, import::Record& record) {
    record.values.clear();
    for (std::uint64_t left = reader.count(10); left > 0; --left) {
        import::Value& value = record.values.emplace_back();
        if (const std::int64_t written = reader.i64(); written > 0) value.written_us = written;
        const std::int64_t expires = reader.i64();
        if (expires != 0) value.expires_us = expires;
        value.never_expires = expires == 0;
        value.bytes = reader.blob();
        value.kind = reader.blob();
        if (value.kind == "plain") value.kind.clear();
    }
}

}  // namespace

Result<std::unique_ptr<EntryStream>> EntryStream::open(const Manifest& manifest, const Wanted& wanted) {
    auto out = std::make_unique<EntryStream>();
    out->manifest_ = &manifest;
    out->tables_ = wanted.tables;
    out->program_ = wanted.program;
    auto child = Child::start({wanted.program, "--read-backup", wanted.directory}, {}, Child::Pipes::both);
    if (!child) return child.failure();
    out->child_ = std::move(*child);
    // Ignore a failed write. If ashlard rejects the plan and exits, its output reports the reason.
    static_cast<void>(out->child_.write(plan_of(manifest, wanted)));
    out->child_.close_in();
    return out;
}

Failure EntryStream::ended_early() {
    child_.finish();
    return failed("cannot read the entries of the backup: " + program_ + " ended " + child_.how() +
                  ". Reading a backup requires ashlard " ASHLAR_VERSION
                  " on this machine; specify its path with --ashlard");
}

void EntryStream::compare_count(const std::string& node_id, const std::map<std::int64_t, std::uint64_t>& read,
                                bool is_exact) {
    const auto node = std::ranges::find(manifest_->nodes, node_id, &BackupNode::id);
    if (node == manifest_->nodes.end() || !node->entries) return;
    counted_.insert(node_id);
    if (std::ranges::find(damage_, node_id, &Damage::node) != damage_.end()) return;
    std::string detail;
    for (const BackupTable& table : manifest_->tables) {
        const auto count_in = [&table](const std::map<std::int64_t, std::uint64_t>& counts) {
            const auto found = counts.find(table.id);
            return found == counts.end() ? std::int64_t{0} : static_cast<std::int64_t>(found->second);
        };
        const std::int64_t had = count_in(*node->entries), has = count_in(read);
        if (!tables_.contains(static_cast<std::uint32_t>(table.id)) || has == had || (has > had && !is_exact)) continue;
        detail += (detail.empty() ? "" : "; ") + std::string("the node had ") + grouped(had) + " entries in table " +
                  table.name + ", but " + grouped(has) + " were read";
    }
    if (!detail.empty()) damage_.push_back({node_id, 0, false, std::move(detail), true});
}

std::vector<std::string> EntryStream::uncounted() const {
    std::vector<std::string> out;
    for (const BackupNode& node : manifest_->nodes)
        if (!counted_.contains(node.id)) out.push_back(node.name);
    return out;
}

/// Reads until the buffer holds this many bytes after at_.
Result<bool> EntryStream::fill(std::size_t bytes) {
    while (buffer_.size() - at_ < bytes) {
        buffer_.erase(0, at_);
        at_ = 0;
        const std::string more = child_.read(std::max(stream_piece_bytes, bytes - buffer_.size()));
        if (more.empty()) return ended_early();
        buffer_ += more;
    }
    return true;
}

Result<bool> EntryStream::next(Position& at, import::Record& record) {
    if (!begun_) {
        if (auto there = fill(greeting.size()); !there) return there;
        if (!std::string_view(buffer_).starts_with(greeting)) return ended_early();
        at_ = greeting.size();
        begun_ = true;
    }
    while (true) {
        if (auto there = fill(sizeof(std::uint32_t)); !there) return there;
        const auto length = kit::load<std::uint32_t>(buffer_.data() + at_);
        if (length == 0 || length > frame_bytes_max) return ended_early();
        if (auto there = fill(sizeof length + length); !there) return there;
        kit::Reader reader(std::string_view(buffer_).substr(at_ + sizeof length, length));
        at_ += sizeof length + length;
        const auto kind = static_cast<Frame>(reader.u8());
        if (kind == Frame::end) return false;
        if (kind == Frame::failure) return failed(std::string(reader.blob()));
        if (kind == Frame::damage) {
            Damage& damage = damage_.emplace_back();
            damage.node = reader.blob();
            damage.blocks = reader.varint();
            damage.ended = reader.u8() != 0;
            damage.detail = reader.blob();
            continue;
        }
        if (kind == Frame::count) {
            const std::string node(reader.blob());
            std::map<std::int64_t, std::uint64_t> read;
            for (std::uint64_t left = reader.count(2); left > 0; --left) {
                const auto table = static_cast<std::int64_t>(reader.varint());
                read[table] = reader.varint();
            }
            // An ashlard before 0.10.0 does not send this flag.
            const bool is_exact = !reader.done() && reader.u8() != 0;
            if (!reader.done()) return ended_early();
            compare_count(node, read, is_exact);
            continue;
        }
        at.token = reader.u64();
        at.table = static_cast<std::uint32_t>(reader.varint());
        at.key = reader.blob();
        record = {};
        record.key = at.key;
        read_record_values(reader, record);
        if (kind != Frame::key || !reader.done()) return ended_early();
        return true;
    }
}

}  // namespace ashlar::cli::backup
