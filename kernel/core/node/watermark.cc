#include "node/watermark.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/whole_file.h"
#include "kit/bytes.h"
#include "kit/checksum.h"
#include "kit/text.h"

namespace ashlar::node {
namespace {

constexpr std::uint64_t watermark_magic = 0x314b524d57485341;  // "ASHWMRK1", little-endian
constexpr std::uint32_t watermark_format = 1200;
constexpr std::uint64_t watermark_bytes_max = 1 << 20;
const std::string watermark_name(WatermarkFiles::name);

constexpr View mismatch_advice =
    ". Restore the whole data directory as it was when the node last ran. If that is impossible, start with a "
    "completely empty data directory. In a cluster, the node then replaces its former self and is rebuilt from the "
    "other replicas";

Result<void> write_watermark(Disk& disk, const Watermark& watermark) {
    Bytes bytes;
    kit::Writer out(bytes);
    out.u64(watermark_magic);
    out.u32(watermark_format);
    out.u64(watermark.node.value);
    out.blob(watermark.engine);
    out.varint(watermark.synced);
    out.u32(watermark.life);
    out.varint(watermark.counter);
    out.varint(watermark.epoch.value);
    out.u8(watermark.is_final ? 1 : 0);
    out.i64(watermark.written.us);
    const UnconfirmedStart start =
        watermark.start.unheard.empty() ? UnconfirmedStart{.lease = watermark.lease} : watermark.start;
    out.i64(start.ran_until.us);
    out.u32(start.life);
    out.u32(start.next_life);
    out.varint(start.lease);
    out.varint(start.next_lease);
    for (const NodeId member : start.unheard) out.u64(member.value);
    out.u64(kit::checksum(bytes));
    return base::replace_whole_file(disk, watermark_name, bytes);
}

/// Returns no watermark if the file is missing, damaged or of a later format.
Result<std::optional<Watermark>> read_watermark(Disk& disk, const std::string& name = watermark_name) {
    const std::optional<Watermark> none;
    const auto bytes = base::read_whole_file(disk, name, watermark_bytes_max);
    if (!bytes && (bytes.error().code == Code::not_found || bytes.error().code == Code::corrupt)) return none;
    if (!bytes) return fail(bytes.error().code, kit::text(name, ": ", bytes.error().detail));
    if (bytes->size() < sizeof(std::uint64_t)) return none;
    const View body = View(*bytes).substr(0, bytes->size() - sizeof(std::uint64_t));
    if (kit::load<std::uint64_t>(body.data() + body.size()) != kit::checksum(body)) return none;
    kit::Reader in(body);
    if (in.u64() != watermark_magic || in.u32() != watermark_format) return none;
    Watermark watermark{NodeId{in.u64()}, std::string(in.blob()), in.varint(),  in.u32(),
                        in.varint(),      Epoch{in.varint()},     in.u8() == 1, WallTime{in.i64()}};
    if (!in.done()) watermark.start = {WallTime{in.i64()}, in.u32(), in.u32(), in.varint(), in.varint()};
    while (in.ok() && !in.done()) watermark.start.unheard.push_back(NodeId{in.u64()});
    if (watermark.start.unheard.empty()) watermark.lease = std::exchange(watermark.start, {}).lease;
    return in.done() ? std::optional(watermark) : none;
}

/// A mark that a former identity has left behind does not count, but one that is empty or unreadable does.
bool is_marked_outdated(Disk& disk, NodeId node) {
    const std::string name(WatermarkFiles::outdated_name);
    if (const auto mark = read_watermark(disk, name); mark && *mark) return (*mark)->node == node;
    const auto bytes = base::read_whole_file(disk, name, watermark_bytes_max);
    return bytes || bytes.error().code != Code::not_found;
}

bool is_ahead_of(const Watermark& watermark, const ledger::State& state) {
    return watermark.life > state.life() || watermark.epoch > state.agreed.epoch() ||
           watermark.counter > (state.clean ? state.counter_used : state.counter_lease);
}

/// Reconstructs the record of a start that wrote no watermark, because it was interrupted or ran a release before
/// 0.12.0. After a crash, such a start reserved the next `block` version counters in one step. A member that reports a
/// reservation ending inside that block must therefore have heard it from another copy of this disk.
UnconfirmedStart unrecorded_start(const Watermark& last, const ledger::State& state, std::uint64_t block) {
    const std::uint32_t known = state.known_life();
    if (last.is_final || last.lease == 0 || last.life == state.life() || known > last.life) return {};
    // The watermark can lag behind the lease. Starts add whole blocks, so this disk may have reserved the remainder
    // before them, and members may know of that.
    const std::uint64_t lease = last.lease + (std::max(state.counter_lease, last.lease) - last.lease) % block;
    UnconfirmedStart start{last.written, known, known, lease, std::min(last.lease + block, state.counter_lease)};
    for (const Member& member : state.agreed.members())
        if (member.node != state.node) start.unheard.push_back(member.node);
    return start;
}

}  // namespace

Result<std::optional<Watermark>> WatermarkFiles::read(Disk& directory) {
    return read_watermark(directory);
}

Result<EngineKeeps> WatermarkFiles::check(const ledger::State& state, const StorageEngine& engine) const {
    auto outer = read_watermark(node_files_);
    if (!outer) return outer.error();
    auto inner = read_watermark(engine_files_);
    if (!inner) return inner.error();
    // Reject the engine of another node. An empty engine is allowed, since an unused node may take a new identity.
    if (*inner && (*inner)->node != state.node && engine.applied() != 0)
        return fail(Code::conflict,
                    kit::text("the directory engine/ in node.data_directory belongs to node ",
                              kit::hex16((*inner)->node.value), ", but the node metadata belongs to node ",
                              kit::hex16(state.node.value), ", so the wrong disk may be mounted", mismatch_advice));
    if (!*outer && is_marked_outdated(node_files_, state.node))
        return fail(Code::conflict,
                    kit::text("the data directory is an outdated copy, which the other members rejected "
                              "earlier. Starting from it could bring back deleted data",
                              outdated_advice));
    for (std::optional<Watermark>* watermark : {&*outer, &*inner}) {
        if (*watermark && ((*watermark)->node != state.node || (*watermark)->engine != state.engine))
            watermark->reset();
        if (*watermark && is_ahead_of(**watermark, state))
            return fail(Code::conflict,
                        kit::text("the node metadata (the file `ledger` in node.data_directory) is an outdated copy: "
                                  "it is older than the node's other files, so the node would reuse version numbers",
                                  mismatch_advice));
    }
    // If only the watermark in engine/ exists, an operator has removed the other one to accept an outdated engine.
    if (!*outer) return *inner ? EngineKeeps::nothing : EngineKeeps::unproven;
    const Watermark& last = **outer;
    if (engine.applied() < last.synced)
        return fail(Code::conflict,
                    kit::text("the directory engine/ in node.data_directory is an outdated copy: this node had stored ",
                              last.synced, " writes, but the copy ends at write ", engine.applied(), mismatch_advice,
                              ". If this copy is the only one, remove the file `", watermark_name,
                              "` beside engine/ to accept the loss"));
    if (state.clean && last.life == state.life() && !last.is_final)
        return fail(Code::conflict,
                    kit::text("the file `", watermark_name,
                              "` in node.data_directory is an outdated copy, so engine/ may be one too: "
                              "it is from before the node's last stop",
                              mismatch_advice, ". If this copy is the only one, remove that file to accept the loss"));
    return last.is_final && last.life == state.life() ? EngineKeeps::all : EngineKeeps::unproven;
}

Result<LastRun> WatermarkFiles::last_run(const ledger::State& state, std::uint64_t block) const {
    const auto last = read_watermark(node_files_);
    if (!last) return last.error();
    if (!*last || (*last)->node != state.node) return LastRun{};
    const Watermark& found = **last;
    return LastRun{found.written, found.life == state.life(),
                   found.start.unheard.empty() ? unrecorded_start(found, state, block) : found.start};
}

Result<void> WatermarkFiles::mark_outdated() const {
    const std::string mark(outdated_name);
    auto marked = node_files_.rename(watermark_name, mark);
    if (!marked && marked.error().code == Code::not_found) marked = base::write_whole_file(node_files_, mark, {});
    return marked ? node_files_.sync_directory("") : marked;
}

Result<void> WatermarkFiles::write(const Watermark& watermark) const {
    return write_watermark(node_files_, watermark);
}

Result<void> WatermarkFiles::write_both(const Watermark& watermark) const {
    const auto written = write(watermark);
    return written ? write_watermark(engine_files_, watermark) : written;
}

/// The watermark beside the node metadata is kept, without its engine name, since it also records the data's age.
Result<void> WatermarkFiles::detach_engine() const {
    if (auto removed = engine_files_.remove(watermark_name); !removed && removed.error().code != Code::not_found)
        return removed;
    if (auto synced = engine_files_.sync_directory(""); !synced) return synced;
    auto outer = read_watermark(node_files_);
    if (!outer) return outer.error();
    if (!*outer) return {};
    (*outer)->engine.clear();
    return write(**outer);
}

}  // namespace ashlar::node
