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
constexpr Duration send_removals_every = seconds(10), store_again_after = seconds(10);

Bytes encode_removals(const std::set<std::string>& machines) {
    Bytes bytes;
    kit::Writer out(bytes);
    out.u64(removals_magic);
    out.u32(removals_format);
    for (const std::string& name : machines) out.blob(name);
    out.u64(kit::checksum(bytes));
    return bytes;
}

Result<std::set<std::string>> read_removals(Disk& files) {
    const auto bytes = base::read_whole_file(files, removals_name, removals_bytes_max);
    if (!bytes) return bytes.error();
    kit::Reader in(View(*bytes).substr(0, bytes->size() - std::min(bytes->size(), sizeof(std::uint64_t))));
    (void)in.u64();
    (void)in.u32();
    std::set<std::string> all;
    while (in.ok() && !in.done()) all.emplace(in.blob());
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
    if (auto stored = read_removals(*files))
        machines_ = std::move(*stored);
    else if (stored.error().code != Code::not_found)
        log_.write(LogLevel::warn, kit::text("ignoring the file `", removals_name,
                                             "`, which the other members will restore: ", stored.error().detail));
}

void ForcedRemovals::add(const std::string& machine) {
    if (machines_.insert(machine).second && files_ != nullptr) store_at_ = Instant{0};
}

void ForcedRemovals::decided(const port::Turn& turn, const ledger::Agreed& before, const ledger::Agreed& now) {
    for (const NodeId node : now.move.dead) {
        const Member* member = now.member(node);
        const std::string name = machine_or_node_name(now, names_, node);
        if (member != nullptr && kit::is_given_name(name, member->datacentre)) add(name);
    }
    // A node that has only just joined cannot tell which other members are new.
    if (machines_.empty() || before.member(changes_.state().node) == nullptr) return;
    for (const Member& member : now.ring.members)
        if (before.member(member.node) == nullptr) send(turn, member.node);
}

void ForcedRemovals::hear(const port::Turn&, NodeId, const wire::Message& message) {
    if (const auto* sent = wire::get_if<ForceRemovedMachines>(message))
        for (const std::string& name : sent->names) add(name);
}

void ForcedRemovals::send(const port::Turn& turn, NodeId to) const {
    const wire::RosterEntry* entry = peers_.members.entry(to);
    if (entry != nullptr && entry->protocol_max >= ForceRemovedMachines::type.since && to != changes_.state().node)
        (void)peers_.send(turn, to, ForceRemovedMachines{{machines_.begin(), machines_.end()}},
                          port::Channel::background);
}

Instant ForcedRemovals::due() const {
    return std::min(machines_.empty() ? port::never : send_at_, is_storing_ ? port::never : store_at_);
}

void ForcedRemovals::pump(const port::Turn& turn) {
    if (!is_storing_ && store_at_ <= turn.now.steady) store(turn);
    if (machines_.empty() || turn.now.steady < send_at_) return;
    send_at_ = turn.now.steady + send_removals_every;
    // Each node starts at another member, so that every member hears from about one other in each period.
    const std::vector<Member>& members = changes_.state().agreed.ring.members;
    if (!members.empty()) send(turn, members[(changes_.state().node.value + ++sends_) % members.size()].node);
}

void ForcedRemovals::store(const port::Turn& turn) {
    store_at_ = port::never;
    is_storing_ = true;
    auto work = base::work_of([&files = *files_, bytes = encode_removals(machines_)] {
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
