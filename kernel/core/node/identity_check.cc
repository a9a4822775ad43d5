#include "node/identity_check.h"

#include <algorithm>
#include <utility>

#include "ledger/noted_name.h"
#include "member/compatibility.h"
#include "node/address_book.h"

namespace ashlar::node {

IdentityCheck::IdentityCheck(const ledger::State& state, wire::RosterEntry self, const std::vector<std::string>& seeds,
                             const LastRun& last_run, WallTime now, Duration tombstone_grace)
    : state_(state),
      self_(std::move(self)),
      disk_{state.known_life(), state.counter_lease, last_run},
      tombstone_grace_(tombstone_grace),
      started_(now) {
    self_.incarnation = no_incarnation;
    self_.heartbeat = 1;
    self_.epoch = state.agreed.epoch();  // Without an epoch, the node would seem never to have been in a ring.
    if (state.agreed.members().size() < 2 || state.agreed.member(state.node) == nullptr) return;
    addresses_ = AddressBook::seeds(seeds, state);
    std::erase(addresses_, self_.background_at);
}

std::vector<IdentityCheck::Letter> IdentityCheck::pump(Instant now) {
    if (began_.us < 0) began_ = now;
    std::vector<Letter> out;
    if (now < ask_at_ || over(now)) return out;
    ask_at_ = now + ask_every;
    const wire::Message question = wire::GossipDelta{{self_}, {wire::RosterMark{self_.node, no_incarnation, 0}}};
    for (const std::string& address : addresses_) out.push_back(Letter{address, question});
    if (announces_) return out;
    // If a process with this identity still runs at the last known address, it can answer for itself.
    const Memory* memory = latest();
    if (memory != nullptr && memory->entry.background_at != self_.background_at)
        out.push_back(Letter{memory->entry.background_at, question});
    return out;
}

/// Checks the sender against its certificate, so that a compromised member cannot answer for other nodes or this one.
bool IdentityCheck::speaks_as_itself(NodeId sender, View proven_name) const {
    if (proven_name.empty()) return true;
    const View known = sender == self_.node ? View(self_.name) : ledger::noted_name(state_, sender);
    return known.empty() || known == proven_name;
}

std::vector<IdentityCheck::Letter> IdentityCheck::hear(const wire::Sender& from, View proven_name,
                                                       const wire::Message& message, Instant now) {
    const auto* delta = std::get_if<wire::GossipDelta>(&message);
    if (delta == nullptr || !speaks_as_itself(from.node, proven_name)) return {};
    if (const wire::RosterEntry* asker = asks_for_its_past(from, message); asker != nullptr && from.node != self_.node)
        return {Letter{asker->background_at,
                       remembered(state_, nullptr, *asker, self_, disk_.last_run.last_contact(from.node))}};
    const bool by_itself = from.node == self_.node;
    if (announces_) {
        for (const wire::RosterEntry& entry : delta->entries)
            if (entry.node == self_.node && entry.incarnation >= self_.incarnation && !by_itself)
                informed_[from.node] = entry.background_at;
        return {};
    }
    if (!by_itself && state_.agreed.member(from.node) == nullptr) return {};
    for (const wire::RosterEntry& entry : delta->entries) {
        if (entry.node == from.node && !by_itself) {
            others_show_ = std::max(others_show_, entry.wall);
            epoch_ = std::max(epoch_, entry.epoch);
        }
        if (entry.node != self_.node || !member::well_formed(entry)) continue;
        if (entry.incarnation != no_incarnation) own_showed_ = std::max(own_showed_, entry.wall);
        if (by_itself) {
            if (entry.background_at != self_.background_at) duplicate_at_ = entry.background_at;
            continue;
        }
        if (first_heard_.us < 0) first_heard_ = now;
        auto [at, is_first] = memories_.try_emplace(from.node, Memory{entry});
        Memory& memory = at->second;
        if (is_first) continue;
        const bool same_life = memory.entry.incarnation == entry.incarnation;
        if (same_life && entry.heartbeat > memory.entry.heartbeat) {
            ++memory.signs;
            sign_ = now;
        }
        if (same_life || entry.incarnation > memory.entry.incarnation) memory.entry = entry;
    }
    return {};
}

DiskVerdict IdentityCheck::judge() const {
    std::vector<MemberReport> reports;
    for (const auto& [node, memory] : memories_) reports.push_back(decode_report(node, memory.entry, started_));
    return judge_disk({disk_, std::nullopt, reports.size(), tombstone_grace_}, reports);
}

const IdentityCheck::Memory* IdentityCheck::latest() const {
    const Memory* out = nullptr;
    for (const auto& [node, memory] : memories_) {
        if (!is_plausible(disk_, memory.entry.incarnation)) continue;
        if (out == nullptr || memory.entry.incarnation > out->entry.incarnation) out = &memory;
    }
    return out;
}

/// Whether the members remember this node, and agree that its disk records its latest run.
bool IdentityCheck::is_confirmed(const DiskVerdict& verdict) const {
    if (latest() == nullptr || !verdict.witnesses.empty() || verdict.lost_incarnation != 0) return false;
    // If only starting members have answered, all of them may have outdated disks, so their agreement proves nothing.
    return is_complete() || has_witness();
}

bool IdentityCheck::has_witness() const {
    return std::ranges::any_of(memories_, [this](const auto& one) {
        const MemberReport report = decode_report(one.first, one.second.entry, started_);
        return !report.is_note && report.incarnation != no_incarnation;
    });
}

bool IdentityCheck::runs_elsewhere() const {
    const auto told = std::count_if(memories_.begin(), memories_.end(), [this](const auto& one) {
        return one.second.signs >= signs_enough && one.second.entry.background_at != self_.background_at;
    });
    return !duplicate_at_.empty() || (told != 0 && static_cast<std::size_t>(told) * 2 >= memories_.size());
}

void IdentityCheck::announce(std::uint32_t life) {
    self_.incarnation = life;
    announces_ = true;
    began_ = Instant{-1};
    ask_at_ = Instant{0};
}

bool IdentityCheck::over(Instant now) const {
    if (addresses_.empty()) return true;
    if (announces_ && informed_.size() >= memories_.size()) return true;
    if (began_.us < 0) return false;
    if (announces_) return now - began_ >= (informed_.empty() ? announced_most : others_most);
    if (!duplicate_at_.empty()) return true;
    if (memories_.empty()) return now - began_ >= patience_most;
    if (!is_complete() && now - first_heard_ < (has_witness() ? others_most : starting_most)) return false;
    const DiskVerdict verdict = judge();
    const Memory* memory = latest();
    // If the node last ran at another address, it may still be running there.
    const bool may_live = memory != nullptr && memory->entry.background_at != self_.background_at &&
                          (verdict.is_outvoted || (is_confirmed(verdict) && !memory->entry.stopping));
    return !may_live || runs_elsewhere() || now - std::max(first_heard_, sign_) >= sign_most;
}

/// If two processes announce the same incarnation, each member remembers the one that it heard first. Both processes
/// apply the same rule: the process that more members know keeps running, and in a tie the one with the lower address.
std::string IdentityCheck::rival_at() const {
    std::string at;
    std::size_t rivals = 0;
    for (const auto& [node, where] : informed_) {
        if (where == self_.background_at) continue;
        at = where;
        ++rivals;
    }
    const std::size_t own = informed_.size() - rivals;
    return rivals > own || (rivals == own && at < self_.background_at) ? at : std::string();
}

Result<RememberedIdentity> IdentityCheck::past() const {
    RememberedIdentity out;
    out.life = state_.life();
    out.is_answered = !memories_.empty();
    out.wall = std::min(own_showed_, others_show_);
    out.epoch = epoch_;
    out.disk = disk_;
    if (runs_elsewhere()) {
        out.duplicate_at = duplicate_at_.empty() ? latest()->entry.background_at : duplicate_at_;
        return out;
    }
    out.verdict = judge();
    out.is_confirmed = is_confirmed(out.verdict);
    if (auto allowed = out.check_start(); !allowed) return allowed.error();
    return out;
}

}  // namespace ashlar::node
