// The output: the line "ashlar-entries 2", then frames of u32 length, u8 kind and a body (kit/bytes.h):
//
//   1  a key        u64 token, varint table, blob key, varint values, then for each:
//                   i64 written, i64 expires (0: never), blob value, blob kind ("counter" and so on, or empty)
//   2  damage       blob node, varint blocks, u8 whether the rest of the node was left out, blob detail
//   3  the end      nothing
//   4  a failure    blob sentence; nothing follows
//   5  a count      blob node, varint tables, then for each: varint table, varint entries; only if the plan asks
#include "server/offline/backup_reader.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <iostream>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "ashlar/conflict_resolver.h"
#include "ashlar/partitioner.h"
#include "ashlar/storage_engine.h"
#include "base/seeded_random.h"
#include "host/files/posix_disk.h"
#include "host/files/read_only_disk.h"
#include "host/log/console_log.h"
#include "host/metrics/metrics.h"
#include "host/plugins/plugin_instance.h"
#include "host/plugins/plugin_module.h"
#include "host/startup/setup.h"
#include "kit/bytes.h"
#include "node/entry_joiner.h"
#include "ring/key_groups.h"
#include "server/backup/entry_file.h"
#include "server/backup/merged_replicas.h"
#include "server/offline/object_disk.h"
#include "server/offline/reading_plan.h"

namespace ashlar::server {
namespace {

enum class Frame : std::uint8_t { key = 1, damage, end, failure, count };
constexpr std::size_t buffer_bytes = 256 * 1024;
constexpr std::size_t open_files = 512;

/// Writes frames to standard output, with buffering.
class FrameWriter {
public:
    FrameWriter() { out_ = "ashlar-entries 2\n"; }
    template <class Fill>
    bool add(Frame kind, Fill fill) {
        body_.clear();
        kit::Writer writer(body_);
        writer.u8(static_cast<std::uint8_t>(kind));
        fill(writer);
        kit::Writer head(out_);
        head.u32(static_cast<std::uint32_t>(body_.size()));
        head.bytes(body_);
        return out_.size() < buffer_bytes || flush();
    }
    /// Returns false if the reader has gone.
    bool flush() {
        const bool written =
            std::fwrite(out_.data(), 1, out_.size(), stdout) == out_.size() && std::fflush(stdout) == 0;
        out_.clear();
        return written;
    }

private:
    Bytes out_, body_;
};

/// The opened files of one node. Each member depends on those before it.
struct OpenNode {
    OpenNode(Disk& disk, const ReadingPlan::Node& node) : wanted(node), objects(disk, node.objects), disk(objects) {}
    const ReadingPlan::Node& wanted;
    ObjectDisk objects;
    host::ReadOnlyDisk disk;
    std::optional<host::PluginInstance<StorageEngine>> engine;
    std::shared_ptr<const Snapshot> snapshot;
    bool is_exact = true;  ///< Whether the files hold exactly the entries that the node counted, and no later ones.
};

class BackupReader {
public:
    BackupReader(const host::Setup& setup, ReadingPlan plan, Disk& disk)
        : setup_(setup),
          plan_(std::move(plan)),
          disk_(disk),
          meter_(std::make_shared<host::Metrics>()),
          log_(LogLevel::error, meter_) {}

    Result<void> run(FrameWriter& out);

private:
    template <class Contract>
    Result<host::PluginInstance<Contract>> make(PluginKind kind, const std::string& name, Disk* disk);
    Result<void> load_resolvers();
    Result<void> open(OpenNode& node);
    Result<std::unique_ptr<Cursor>> scan(OpenNode& node) const;
    void narrow_scan_to(View key);
    bool write_key(const Cursor& cursor, const Reading& reading, FrameWriter& out) const;

    const host::Setup& setup_;
    ReadingPlan plan_;
    Disk& disk_;
    std::shared_ptr<host::Metrics> meter_;
    host::ConsoleLog log_;
    std::map<std::string, host::PluginInstance<ConflictResolver>> resolvers_;
    std::optional<node::EntryJoiner> joiner_;
    std::vector<std::unique_ptr<OpenNode>> nodes_;
};

template <class Contract>
Result<host::PluginInstance<Contract>> BackupReader::make(PluginKind kind, const std::string& name, Disk* disk) {
    auto descriptor = setup_.registry.find(kind, name);
    if (!descriptor)
        return fail(Code::not_found, kit::text("reading the backup requires the plugin ", host::kind_name(kind), " ",
                                               name, " on this machine: ", descriptor.error().detail));
    const std::string section = kit::text(host::kind_name(kind), ".", name);
    auto host =
        std::make_unique<host::PluginHost>(log_, section, *meter_, 1, disk, disk != nullptr ? &*joiner_ : nullptr);
    return host::PluginInstance<Contract>::make(**descriptor, std::move(host), setup_.config.section(section));
}

Result<void> BackupReader::load_resolvers() {
    // Load all installed resolvers, not only those of the requested tables. The files hold entries of every table, and
    // an engine needs a table's resolver to merge that table's entries.
    std::map<std::string, ConflictResolver*> loaded;
    for (const std::string& name : setup_.registry.names(PluginKind::conflict_resolver)) {
        auto resolver = make<ConflictResolver>(PluginKind::conflict_resolver, name, nullptr);
        if (!resolver) return resolver.error();
        loaded[name] = resolvers_.emplace(name, std::move(*resolver)).first->second.get();
    }
    for (const auto& [table, name] : plan_.resolvers) {
        if (loaded.contains(name)) continue;
        return make<ConflictResolver>(PluginKind::conflict_resolver, name, nullptr).error();
    }
    joiner_.emplace(loaded);
    return {};
}

/// Opens a node's files with their storage engine. A backup of nodes older than 0.8.0 may name the wrong engine, so if
/// the named engine does not recognise the files, the other installed engines are tried.
Result<void> BackupReader::open(OpenNode& node) {
    if (node.wanted.entries) return {};
    std::vector<std::string> names = {node.wanted.engine};
    for (const std::string& name : setup_.registry.names(PluginKind::storage_engine))
        if (name != node.wanted.engine) names.push_back(name);
    Error unread = fail(Code::corrupt, kit::text("neither the storage engine ", node.wanted.engine,
                                                 " nor any other installed engine recognises the files of the backup"));
    for (const std::string& name : names) {
        auto engine = make<StorageEngine>(PluginKind::storage_engine, name, &node.disk);
        if (!node.objects.was_read() && !node.wanted.objects.empty()) {
            if (!engine && name == node.wanted.engine) unread = engine.error();
            continue;
        }
        if (!engine) return engine.error();
        node.engine.emplace(std::move(*engine));
        node.is_exact =
            ((*setup_.registry.find(PluginKind::storage_engine, name))->capabilities & exact_checkpoints) != 0;
        node.snapshot = node.engine->get()->snapshot();
        return {};
    }
    return unread;
}

Result<std::unique_ptr<Cursor>> BackupReader::scan(OpenNode& node) const {
    if (node.wanted.entries) return read_entry_files(node.disk, "");
    ScanRange range = plan_.range;
    // When entries are counted, scan from the beginning even if a restore is resumed, because the count must include
    // the entries that it has already stored.
    if (plan_.counts) range.resume = false;
    return node.snapshot->scan(range);
}

/// Whether `partitioner` could have produced the entry's token. Every prefix of the key is tried, because in a table
/// with key groups the token is computed from a prefix.
bool may_have_placed(const Partitioner& partitioner, const EntryKey& at) {
    for (View part = at.key; !part.empty(); part.remove_suffix(1))
        if (partitioner.token(part) == at.token) return true;
    return false;
}

/// Narrows the scan to the token of `key`. A backup does not record its partitioner, so the partitioner is deduced from
/// a sample of entries. If no installed partitioner matches, all entries are scanned.
void BackupReader::narrow_scan_to(View key) {
    // Sample many entries, because two partitioners may agree on a single key.
    constexpr int shown_most = 100;
    std::list<host::PluginInstance<Partitioner>> left;
    for (const std::string& name : setup_.registry.names(PluginKind::partitioner))
        if (auto partitioner = make<Partitioner>(PluginKind::partitioner, name, nullptr))
            left.push_back(std::move(*partitioner));
    int shown = 0;
    for (const std::unique_ptr<OpenNode>& node : nodes_) {
        auto cursor = scan(*node);
        for (int i = 0; cursor && i < shown_most; ++i) {
            if (auto more = (*cursor)->next(); !more || !*more) break;
            const EntryKey at = (*cursor)->key();
            std::erase_if(left, [&at](const auto& one) { return !may_have_placed(*one.get(), at); });
            ++shown;
        }
    }
    if (left.empty() || shown == 0) return;
    std::set<Token> tokens;
    for (const auto& [table, resolver] : plan_.resolvers) {
        const auto grouped = plan_.separators.find(table);
        const auto separator = grouped == plan_.separators.end() ? ring::Separator() : grouped->second;
        tokens.insert(ring::token_of(*left.front().get(), key, separator));
    }
    if (!tokens.empty()) plan_.range.tokens = {*tokens.begin(), *tokens.rbegin()};
}

bool BackupReader::write_key(const Cursor& cursor, const Reading& reading, FrameWriter& out) const {
    return out.add(Frame::key, [&](kit::Writer& writer) {
        const EntryKey key = cursor.key();
        writer.u64(key.token);
        writer.varint(key.table.value);
        writer.blob(key.key);
        writer.varint(reading.values);
        for (std::uint32_t i = 0; i < reading.values; ++i) {
            const Version& version = reading.versions[i];
            writer.i64(version.wall.us);
            writer.i64(version.expires.us);
            writer.blob(version.value);
            writer.blob(version.value_kind);
        }
    });
}

Result<void> BackupReader::run(FrameWriter& out) {
    if (auto loaded = load_resolvers(); !loaded) return loaded;
    // A node before 0.8.0 that had no tables did not name its engine, and has nothing to read.
    if (plan_.resolvers.empty()) std::erase_if(plan_.nodes, [](const auto& node) { return node.engine == "unknown"; });
    // Check first that the engines are installed, so that a missing plugin is not reported as unreadable files.
    for (const ReadingPlan::Node& wanted : plan_.nodes)
        if (auto found = setup_.registry.find(PluginKind::storage_engine, wanted.engine); !wanted.entries && !found)
            return make<StorageEngine>(PluginKind::storage_engine, wanted.engine, nullptr).error();
    if (plan_.resolvers.size() == 1) plan_.range.table = plan_.resolvers.begin()->first;
    std::vector<std::unique_ptr<Cursor>> cursors;
    std::vector<std::string> names;
    auto report_damage = [&](const std::string& node, const MergedReplicas::Damage& damage) {
        (void)out.add(Frame::damage, [&](kit::Writer& writer) {
            writer.blob(node);
            writer.varint(damage.blocks);
            writer.u8(damage.ended ? 1 : 0);
            writer.blob(damage.detail);
        });
    };
    for (const ReadingPlan::Node& wanted : plan_.nodes) {
        nodes_.push_back(std::make_unique<OpenNode>(disk_, wanted));
        auto opened = open(*nodes_.back());
        if (opened) continue;
        if (opened.error().code == Code::unsupported) return opened;  // The files have a later format.
        report_damage(wanted.id, {0, opened.error().detail, true});
        nodes_.pop_back();
    }
    if (plan_.key) narrow_scan_to(*plan_.key);
    std::vector<bool> are_exact;
    for (const std::unique_ptr<OpenNode>& node : nodes_) {
        auto cursor = scan(*node);
        if (!cursor) {
            if (cursor.error().code == Code::unsupported) return cursor.error();
            report_damage(node->wanted.id, {0, cursor.error().detail, true});
            continue;
        }
        cursors.push_back(std::move(*cursor));
        names.push_back(node->wanted.id);
        are_exact.push_back(node->is_exact);
    }
    MergedReplicas merged(std::move(cursors), *joiner_);
    const WallTime now{
        std::chrono::duration_cast<std::chrono::microseconds>(std::chrono::system_clock::now().time_since_epoch())
            .count()};
    Reading reading;
    while (true) {
        auto more = merged.next();
        if (!more) return more.error();
        if (!*more) break;
        auto resolver = plan_.resolvers.find(merged.key().table);
        if (resolver == plan_.resolvers.end() || (plan_.key && merged.key().key != View(*plan_.key))) continue;
        // Skip the keys up to the position from which the restore resumes. The cursors do not always start there: they
        // start at the beginning if entries are being counted or if the backup is in the "entries" format.
        if (const ScanRange& range = plan_.range;
            range.resume && merged.key() <= EntryKey{range.after_token, range.after_table, range.after_key})
            continue;
        const tables::DeduplicatingResolver reader(*resolvers_.at(resolver->second).get());
        if (auto read = reader.read(merged.entry(), now, reading); !read) return read;
        if (reading.values == 0) continue;
        if (!write_key(merged, reading, out))
            return fail(Code::closed, "the process that was reading the entries has closed the pipe");
    }
    for (std::size_t i = 0; i < names.size(); ++i) {
        if (merged.damage()[i].blocks != 0) report_damage(names[i], merged.damage()[i]);
        if (!plan_.counts) continue;
        (void)out.add(Frame::count, [&](kit::Writer& writer) {
            writer.blob(names[i]);
            writer.varint(merged.entries()[i].size());
            for (const auto& [table, entries] : merged.entries()[i]) {
                writer.varint(table.value);
                writer.varint(entries);
            }
            if (plan_.tells_exactness) writer.u8(are_exact[i] ? 1 : 0);
        });
    }
    (void)out.add(Frame::end, [](kit::Writer&) {});
    return {};
}

Result<void> read_all(host::Flags flags, FrameWriter& out) {
    // Use this program's plugins with their defaults, because a node's own configuration may not even be readable.
    if (flags.config_file.empty()) flags.config_file = "/dev/null";
    auto setup = host::read_setup(flags);
    if (!setup) return setup.error();
    auto plan = read_plan(std::cin);
    if (!plan) return plan.error();
    auto disk = host::PosixDisk::on(flags.backup_directory, open_files);
    if (!disk) return disk.error();
    return BackupReader(*setup, std::move(*plan), **disk).run(out);
}

}  // namespace

int read_backup(const host::Flags& flags) {
    FrameWriter out;
    const auto done = read_all(flags, out);
    if (!done) (void)out.add(Frame::failure, [&](kit::Writer& writer) { writer.blob(done.error().detail); });
    return out.flush() && done ? 0 : 1;
}

}  // namespace ashlar::server
