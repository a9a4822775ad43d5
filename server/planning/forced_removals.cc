#include "server/planning/forced_removals.h"

#include <algorithm>
#include <tuple>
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
constexpr Duration send_removals_every = seconds(10), store_again_after = seconds(10);

Bytes encode_removals(const MachineRecords& all) {
    Bytes bytes;
    kit::Writer out(bytes);
    out.u64(removals_magic);
    out.u32(removals_format);
    for (const MachineRecord& record : all.records) {
        out.blob(record.name);
        out.varint(record.epoch.value);
        out.i64(record.at.us);
        out.u8(record.is_rebuilt ? 1 : 0);
    }
    out.u64(kit::checksum(bytes));
    return bytes;
}

Result<MachineRecords> read_removals(Disk& files) {
    const auto bytes = base::read_whole_file(files, removals_name, removals_bytes_max);
    if (!bytes) return bytes.error();
    kit::Reader in(View(*bytes).substr(0, bytes->size() - std::min(bytes->size(), sizeof(std::uint64_t))));
    (void)in.u64();
    (void)in.u32();
    MachineRecords all;
    while (in.ok() && !in.done())
        all.records.push_back({std::string(in.blob()), Epoch{in.varint()}, WallTime{in.i64()}, in.u8() == 1});
    // This also checks the magic number, the format and the checksum.
    if (encode_removals(all) != *bytes) return fail(Code::corrupt, "it is damaged or has a later format");
    return all;
}

}  // namespace

std::string machine_or_node_name(const ledger::Agreed& agreed, const balance::NodeNames& names, NodeId node) {
    std::string machine = ledger::machine_name(agreed, node);
    return machine.empty() ? names.name_of(node) : machine;
}

ForcedRemovals::ForcedRemovals(const node::Environment& environment, const node::Metadata& metadata,
                               const node::Peers& peers, Disk* files)
    : log_(environment.log),
      works_(environment.works),
      changes_(metadata.changes),
      peers_(peers),
      names_(metadata.changes, peers.members),
      files_(files) {
    if (files == nullptr) return;
    if (const auto stored = read_removals(*files))
        for (const MachineRecord& record : stored->records) records_[record.name] = record;
    else if (stored.error().code != Code::not_found)
        log_.write(LogLevel::warn, kit::text("ignoring the file `", removals_name,
                                             "`, which the other members will restore: ", stored.error().detail));
}

std::map<std::string, Duration> ForcedRemovals::ages(WallTime now) const {
    std::map<std::string, Duration> out;
    for (const auto& [name, record] : records_)
        if (!record.is_rebuilt) out[name].us = record.at < now ? now.us - std::max<std::int64_t>(record.at.us, 0) : 0;
    return out;
}

void ForcedRemovals::merge(const MachineRecord& record) {
    const auto [known, is_new] = records_.try_emplace(record.name, record);
    if (!is_new && std::tie(record.epoch, record.is_rebuilt) <= std::tie(known->second.epoch, known->second.is_rebuilt))
        return;
    known->second = record;
    if (files_ != nullptr) store_at_ = Instant{0};
}

void ForcedRemovals::decided(const port::Turn& turn, const ledger::Agreed& before, const ledger::Agreed& now) {
    // A node that has only just joined cannot tell what has changed.
    if (before.member(changes_.state().node) == nullptr || (records_.empty() && now.move.dead.empty())) return;
    for (const NodeId node : now.move.dead) {
        const Member* member = now.member(node);
        const std::string name = machine_or_node_name(now, names_, node);
        // A record for an earlier removal is missing if this node crashed before it had stored it.
        const bool is_recorded = std::ranges::binary_search(before.move.dead, node) && records_.contains(name);
        if (member != nullptr && kit::is_given_name(name, member->datacentre) && !is_recorded)
            merge({name, now.epoch(), turn.now.wall});
    }
    const Ring& former = before.move.former.empty() ? before.ring : before.move.former.front().ring;
    for (const Member& member : now.ring.members) {
        if (records_.empty() || former.member(member.node) != nullptr) continue;
        // A node counts only once it has finished joining, because its join may be cancelled.
        const std::string name = machine_or_node_name(now, names_, member.node);
        if (!now.move.any() && records_.contains(name)) merge({name, now.epoch(), turn.now.wall, true});
        if (before.member(member.node) == nullptr) send(turn, member.node);
    }
}

void ForcedRemovals::hear(const port::Turn&, NodeId, const wire::Message& message) {
    if (const auto* sent = wire::get_if<MachineRecords>(message))
        for (const MachineRecord& record : sent->records) merge(record);
}

MachineRecords ForcedRemovals::all() const {
    MachineRecords out;
    for (const auto& [name, record] : records_) out.records.push_back(record);
    return out;
}

void ForcedRemovals::send(const port::Turn& turn, NodeId to) const {
    const wire::RosterEntry* entry = peers_.members.entry(to);
    if (entry != nullptr && entry->protocol_max >= MachineRecords::type.since && to != changes_.state().node)
        (void)peers_.send(turn, to, all(), port::Channel::background);
}

Instant ForcedRemovals::due() const {
    return std::min(records_.empty() ? port::never : send_at_, is_storing_ ? port::never : store_at_);
}

void ForcedRemovals::pump(const port::Turn& turn) {
    if (!is_storing_ && store_at_ <= turn.now.steady) store(turn);
    if (records_.empty() || turn.now.steady < send_at_) return;
    send_at_ = turn.now.steady + send_removals_every;
    // Each node starts at another member, so that every member hears from about one other in each period.
    const std::vector<Member>& members = changes_.state().agreed.ring.members;
    if (!members.empty()) send(turn, members[(changes_.state().node.value + ++sends_) % members.size()].node);
}

void ForcedRemovals::store(const port::Turn& turn) {
    store_at_ = port::never;
    is_storing_ = true;
    auto work = base::work_of([&files = *files_, bytes = encode_removals(all())] {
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
