#include "server/planning/forced_removals.h"

#include <algorithm>
#include <utility>

#include "base/whole_file.h"
#include "base/work_of.h"
#include "kit/bytes.h"
#include "kit/checksum.h"
#include "kit/given_name.h"
#include "kit/text.h"
#include "ledger/agreed_machines.h"

namespace ashlar::server {
namespace {

constexpr const char* removals_name = "force_removed";
constexpr std::uint64_t removals_magic = 0x314d524652485341;  // "ASHRFRM1", little-endian
constexpr std::uint32_t removals_format = 10'000;
constexpr std::uint64_t removals_bytes_max = 16 << 20;
constexpr Duration store_again_after = seconds(10);

Bytes encode_removals(const ForcedRemovals::List& list) {
    Bytes bytes;
    kit::Writer out(bytes);
    out.u64(removals_magic);
    out.u32(removals_format);
    for (const auto& [name, at] : list) {
        out.blob(name);
        out.i64(at.us);
    }
    out.u64(kit::checksum(bytes));
    return bytes;
}

Result<ForcedRemovals::List> read_removals(Disk& files) {
    const auto bytes = base::read_whole_file(files, removals_name, removals_bytes_max);
    if (!bytes) return bytes.error();
    kit::Reader in(View(*bytes).substr(0, bytes->size() - std::min(bytes->size(), sizeof(std::uint64_t))));
    (void)in.u64();
    (void)in.u32();
    ForcedRemovals::List list;
    while (in.ok() && !in.done()) {
        const std::string name(in.blob());
        list[name].us = in.i64();
    }
    // This also checks the magic number, the format and the checksum.
    if (encode_removals(list) != *bytes) return fail(Code::corrupt, "it is damaged or has a later format");
    return list;
}

std::string machine_or_node_name(const ledger::Agreed& agreed, const balance::NodeNames& names, NodeId node) {
    std::string machine = ledger::machine_name(agreed, node);
    return machine.empty() ? names.name_of(node) : machine;
}

}  // namespace

std::set<std::string> member_machines(const ledger::Agreed& agreed, const balance::NodeNames& names) {
    std::set<std::string> out;
    for (const Member& member : agreed.members())
        if (!std::ranges::binary_search(agreed.move.dead, member.node))
            out.insert(machine_or_node_name(agreed, names, member.node));
    return out;
}

ForcedRemovals::ForcedRemovals(const node::Environment& environment, const node::Metadata& metadata,
                               const node::Peers& peers, Disk* files)
    : log_(environment.log),
      works_(environment.works),
      changes_(metadata.changes),
      names_(metadata.changes, peers.members),
      files_(files) {
    if (files == nullptr) return;
    if (auto stored = read_removals(*files))
        list_ = std::move(*stored);
    else if (stored.error().code != Code::not_found)
        log_.write(LogLevel::warn, kit::text("ignoring the file `", removals_name,
                                             "`, of which other members have a copy: ", stored.error().detail));
}

void ForcedRemovals::decided(const port::Turn& turn, const ledger::Agreed&, const ledger::Agreed& now) {
    follow(now, turn.now.wall);
}

void ForcedRemovals::follow(const ledger::Agreed& agreed, WallTime now) {
    bool has_changed = false;
    for (const NodeId node : agreed.move.dead) {
        const Member* member = agreed.member(node);
        const std::string name = machine_or_node_name(agreed, names_, node);
        if (member != nullptr && kit::is_given_name(name, member->datacentre) && list_.try_emplace(name, now).second)
            has_changed = true;
    }
    // A node that is still joining does not count, because its join may be cancelled.
    if (!list_.empty() && !agreed.move.any())
        for (const std::string& name : member_machines(agreed, names_))
            if (list_.erase(name) != 0) has_changed = true;
    if (has_changed && files_ != nullptr) store_at_ = Instant{0};
}

void ForcedRemovals::pump(const port::Turn& turn) {
    // The node may have crashed before it had stored the latest change.
    if (!std::exchange(has_started_, true)) follow(changes_.state().agreed, turn.now.wall);
    if (turn.now.steady < due()) return;
    store_at_ = port::never;
    is_storing_ = true;
    auto work = base::work_of([&files = *files_, bytes = encode_removals(list_)] {
        return base::replace_whole_file(files, removals_name, bytes);
    });
    works_.start(turn, port::WorkQueue::ledger, std::move(work),
                 [this](const port::Turn& later, const Result<void>& stored) {
                     is_storing_ = false;
                     if (!stored) store_at_ = later.now.steady + store_again_after;
                     if (!std::exchange(has_failed_, !stored) && !stored)
                         log_.write(LogLevel::warn, kit::text("cannot write the file `", removals_name,
                                                              "`, and will try again: ", stored.error().detail));
                 });
}

}  // namespace ashlar::server
