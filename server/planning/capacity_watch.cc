#include "server/planning/capacity_watch.h"

#include <algorithm>
#include <set>

#include "access/rights.h"
#include "balance/ring_plan.h"
#include "kit/text.h"
#include "server/planning/copy_bytes.h"
#include "server/planning/group_notes.h"
#include "server/planning/named_machines.h"

namespace ashlar::server {
namespace {

constexpr std::size_t note_bytes_max = 64 * 1024;

/// Counts the members in `datacentre`, or their machines if machines run several nodes.
std::uint32_t units_among(const std::vector<Member>& members, const NamedMachines& machines,
                          const std::string& datacentre) {
    CapacityGroup group;
    for (const Member& member : members) {
        if (!datacentre.empty() && member.datacentre != datacentre) continue;
        CapacityNode& node = group.nodes.emplace_back();
        node.machine = machines.machine_of(member.node);
        node.capacity = member.capacity;
    }
    return count_units(group);
}

CapacitySample sample_of(const ledger::Agreed& agreed, const member::Members& members, const NamedMachines& machines,
                         const std::string& datacentre, Instant now) {
    const SharedDisks disks(members);
    std::vector<SampledNode> nodes;
    for (const Member& member : agreed.members()) {
        if (!datacentre.empty() && member.datacentre != datacentre) continue;
        const wire::RosterEntry* entry =
            members.state(member.node) == PeerState::down ? nullptr : members.entry(member.node);
        nodes.push_back({entry, member.capacity, entry == nullptr ? 0 : disks.free_bytes(*entry)});
    }
    return sum_nodes(nodes, units_among(agreed.members(), machines, datacentre), now);
}

}  // namespace

bool CapacityWatch::has_datacentres() const {
    const Ring& ring = agreed().ring;
    const auto needs = replicators_.of(agreed().replicator)
                           .needs(Consistency{Level::each_quorum, 0}, ring,
                                  balance::widest_replication(agreed().tables), ring.members.front().datacentre);
    return needs && std::ranges::any_of(*needs, [](const Need& need) { return !need.datacentre.empty(); });
}

/// Takes a sample as soon as a rebalancing begins, because it may end before the next regular one. The history would
/// then miss a removal that an operator has cancelled at once, and the advice would repeat it without any wait.
void CapacityWatch::decided(const port::Turn& turn, const ledger::Agreed& before, const ledger::Agreed& now) {
    if (!now.move.any() || before.move.any()) return;
    look_at_ = turn.now.steady;
    pump(turn);
}

void CapacityWatch::pump(const port::Turn& turn) {
    if (turn.now.steady < look_at_) return;
    if (turn.now.steady - noted_at_ >= note_.lasts) note_.sentences.clear();
    targets_.expire(turn.now.steady);
    const Ring& ring = agreed().ring;
    look_at_ = turn.now.steady + (ring.members.empty() ? seconds(1) : CapacityHistory::pause);
    if (ring.members.empty()) return;
    std::set<std::string> have;
    const bool is_divided = has_datacentres();
    for (const Member& member : ring.members) have.insert(is_divided ? member.datacentre : "");
    std::erase_if(watched_, [&have](const auto& one) { return !have.contains(one.first); });
    const NamedMachines machines(changes_, members_);
    for (const std::string& datacentre : have)
        watched_[datacentre].history.add(sample_of(agreed(), members_, machines, datacentre, turn.now.steady),
                                         units_among(ring.members, machines, datacentre), agreed().move.any());
    for (const CapacityAdvice& advice : advice(rules_in_use())) log_advice(advice);
}

/// Logs the advice only if its state or the cluster's size has changed, because its figures change all the time.
void CapacityWatch::log_advice(const CapacityAdvice& advice) {
    if (advice.state != CapacityAdvice::State::steady && !is_for_operators(advice.state)) return;
    std::optional<CapacityAdvice>& said = watched_[advice.datacentre].said;
    if (said && said->state == advice.state && said->have == advice.have) return;
    log_.write(LogLevel::info, advice.sentence);
    said = advice;
}

std::string CapacityWatch::hot_key_of(const wire::RosterEntry& entry) const {
    const auto table = std::ranges::find(agreed().tables, entry.hot_key.table, &port::Table::id);
    if (table == agreed().tables.end()) return {};
    // Hide the keys of restricted tables, because the advice is logged and shown to everyone who may see the status.
    if (access::is_closed(agreed(), &*table)) return "in table " + table->name;
    std::string key;
    for (const char letter : entry.hot_key.key)
        key += letter < ' ' || letter > '~' ? std::string("?") : std::string(1, letter);
    return kit::text("'", key, entry.hot_key.cut ? "...' in table " : "' in table ", table->name);
}

CapacityGroup CapacityWatch::group(const std::string& datacentre) const {
    CapacityGroup out;
    out.datacentre = datacentre;
    out.moves = agreed().move.any();
    out.slow_cause = slow_cause_;
    out.rate = transfer_rate(members_.standings());
    const Replication widest = balance::widest_replication(agreed().tables);
    out.replicas = widest.replicas;
    for (const auto& [name, replicas] : widest.per_datacentre)
        if (name == datacentre) out.replicas = replicas;
    const auto refused = members_.refused();
    const NamedMachines machines(changes_, members_);
    for (const Member& member : agreed().members()) {
        if (!datacentre.empty() && member.datacentre != datacentre) continue;
        if (std::ranges::binary_search(agreed().move.dead, member.node)) continue;
        CapacityNode& node = out.nodes.emplace_back();
        const Member* wanted = agreed().ring.member(member.node);
        node.capacity = wanted == nullptr ? 0 : wanted->capacity;
        node.datacentre = member.datacentre;
        node.rack = member.rack;
        node.machine = machines.machine_of(member.node);
        node.is_refused = refused.contains(member.node);
        node.is_down = !node.is_refused && members_.state(member.node) == PeerState::down;
        node.is_suspect = members_.state(member.node) == PeerState::suspect;
        const wire::RosterEntry* entry = members_.entry(member.node);
        node.name = names_.name_of(member.node);
        if (entry == nullptr) continue;
        node.busy_milli = entry->busy_milli;
        node.reports_resources = entry->resources.is_reported;
        node.load_milli = entry->load_milli;
        node.data_bytes = entry->data_bytes;
        node.is_refilled = entry->refilling_milli != 0;
        node.has_damaged_file = entry->has(wire::Alarm::damaged_file);
        node.is_stalled_by_one_key = entry->resources.slowdown_percent != 0 && entry->resources.has_hot_writes;
        node.is_writable = entry->disk != wire::DiskRoom::none && !entry->has(wire::Alarm::disk_hangs);
        node.hot_key = hot_key_of(*entry);
        const auto hot = std::ranges::find(agreed().tables, entry->hot_key.table, &port::Table::id);
        node.is_group_hot = hot != agreed().tables.end() && is_group(entry->hot_key, *hot);
    }
    // Of the nodes that are waiting to join, skip those on a machine that is already in the cluster, because they add
    // no cores. Also skip a new machine until all of its nodes have started.
    const NamedMachines::Entries all = names_.waiting();
    NamedMachines::Entries waiting;
    for (const wire::RosterEntry* entry : all) {
        if (!datacentre.empty() && entry->datacentre != datacentre) continue;
        if (entry->machine.empty() ||
            (machines.members_on(entry->machine).empty() && machines.is_complete(*entry, all)))
            waiting.push_back(entry);
    }
    out.waiting = machines.words_for(waiting);
    return out;
}

std::vector<CapacityAdvice> CapacityWatch::advice(const CapacityRules& rules) const {
    std::vector<CapacityAdvice> out;
    for (const auto& [datacentre, watched] : watched_) {
        const CapacityGroup nodes = group(datacentre);
        CapacityAdvice& ours = out.emplace_back(advise(nodes, watched.history, rules));
        for (const AutoscalerTargets::Targets& other : targets_.all()) {
            if (ours.state != CapacityAdvice::State::ample || other.rules == rules) continue;
            CapacityAdvice theirs = advise(nodes, watched.history, other.rules);
            if (theirs.state == CapacityAdvice::State::ample && theirs.wanted <= ours.wanted) continue;
            ours = std::move(theirs);
            ours.sentence += " (by the targets of an autoscaler with other options)";
        }
    }
    if (const std::string largest = group_notes(agreed(), members_.standings()).largest; !largest.empty())
        for (CapacityAdvice& one : out) one.sentence += "; adding nodes cannot split " + largest;
    return out;
}

std::vector<CapacityAdvice> CapacityWatch::status() const {
    std::vector<CapacityAdvice> out = advice(rules_in_use());
    for (CapacityAdvice& one : out)
        if (const auto said = note_.sentences.find(one.datacentre); said != note_.sentences.end())
            one.sentence += "; " + said->second;
    return out;
}

Result<void> CapacityWatch::keep(AutoscaleNote note, Instant now) {
    std::size_t bytes = note.memory.size();
    for (const auto& [datacentre, sentence] : note.sentences) bytes += datacentre.size() + sentence.size();
    if (bytes > note_bytes_max)
        return fail(Code::invalid_request,
                    kit::text("the autoscaler's note is ", bytes, " bytes long, over the limit of ", note_bytes_max));
    note_ = std::move(note);
    noted_at_ = now;
    return {};
}

}  // namespace ashlar::server
