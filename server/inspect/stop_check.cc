#include "server/inspect/stop_check.h"

#include <algorithm>

#include "kit/machine_word.h"
#include "kit/quoted_name.h"
#include "kit/text.h"
#include "ledger/agreed_machines.h"
#include "wire/codec.h"

namespace ashlar::server {
namespace {

constexpr std::size_t stop_surveys_max = 64;
constexpr Duration condition_timeout = seconds(2);
/// Shorter than condition_timeout, so that a member can report a hung disk before the asking node gives up on it.
constexpr Duration sync_timeout = milliseconds(1500);
constexpr Duration sync_poll_interval = milliseconds(5);
constexpr std::size_t inquiries_max = 1024;

/// Returns what gossip says about the hints of a member that did not respond.
ConditionResponse gossiped_condition(const wire::RosterEntry& entry) {
    ConditionResponse out;
    out.stores_hints = entry.hints != 0;
    for (const wire::KeptHints& kept : entry.kept) out.behind.push_back(kept.node);
    return out;
}

/// Returns the members of the current ring and those that are still leaving it, except force-removed ones.
std::set<NodeId> living_members(const ledger::Agreed& agreed) {
    std::set<NodeId> out;
    for (const Member& member : agreed.ring.members) out.insert(member.node);
    for (const Member& member : agreed.move.leaving) out.insert(member.node);
    for (const port::FormerRing& former : agreed.move.former)
        for (const Member& member : former.ring.members) out.insert(member.node);
    for (const NodeId node : agreed.move.dead) out.erase(node);
    return out;
}

}  // namespace

bool StopCheck::administer(const port::Turn& turn, const port::AdminRequest& request) {
    const auto* call = request.call.as<CheckStop>();
    if (call == nullptr) return false;
    if (surveys_.size() >= stop_surveys_max) {
        port::refuse(turn, request.ticket,
                     fail(Code::overloaded, kit::text(surveys_.size(), " checks are already running on this node")));
        return true;
    }
    // Request IDs start from the wall-clock time, so that a response to a request from before a restart never matches.
    ref_ = std::max(ref_ + 1, static_cast<std::uint64_t>(turn.now.wall.us));
    Survey& survey =
        surveys_.emplace_back(Survey{request.ticket, *call, wire::Ref{ref_}, turn.now.steady + condition_timeout});
    const wire::Message message = ConditionRequest{survey.ref};
    for (const NodeId node : living_members(metadata_.agreed())) {
        if (node == metadata_.catalogue.self() || peers_.members.state(node) == PeerState::down) continue;
        if (peers_.send(turn, node, message)) survey.awaited.insert(node);
    }
    survey.awaited.insert(metadata_.catalogue.self());
    inquiries_.push_back({metadata_.catalogue.self(), survey.ref, turn.now.steady});
    pump(turn);
    return true;
}

void StopCheck::hear(const port::Turn& turn, NodeId from, const wire::Message& message) {
    if (const auto* asked = wire::get_if<ConditionRequest>(message)) {
        if (inquiries_.size() < inquiries_max) inquiries_.push_back({from, asked->ref, turn.now.steady});
        pump(turn);
    } else if (const auto* condition = wire::get_if<ConditionResponse>(message)) {
        note_condition(from, *condition);
        pump(turn);
    }
}

void StopCheck::note_condition(NodeId from, const ConditionResponse& condition) {
    for (Survey& survey : surveys_)
        if (survey.ref.value == condition.ref.value && survey.awaited.erase(from) != 0)
            survey.conditions.emplace(from, condition);
}

void StopCheck::respond(const port::Turn& turn, const Inquiry& inquiry, bool disk_hangs) {
    ConditionResponse condition = own_condition(inquiry.ref);
    condition.disk_hangs = disk_hangs;
    if (inquiry.from == metadata_.catalogue.self()) return note_condition(inquiry.from, condition);
    (void)peers_.send(turn, inquiry.from, condition);
}

Instant StopCheck::due() const {
    if (!inquiries_.empty()) return pumped_at_ + sync_poll_interval;
    return surveys_.empty() ? port::never : surveys_.front().deadline;
}

void StopCheck::lost(const port::Turn& turn, NodeId node) {
    for (Survey& survey : surveys_) {
        survey.awaited.erase(node);
        survey.conditions.erase(node);
    }
    pump(turn);
}

void StopCheck::pump(const port::Turn& turn) {
    pumped_at_ = turn.now.steady;
    std::erase_if(inquiries_, [&](const Inquiry& inquiry) {
        const bool is_confirmed = disk_confirms_(inquiry.arrived);
        const bool is_overdue = pumped_at_ - inquiry.arrived >= sync_timeout;
        if (!is_confirmed && !is_overdue && !peers_.members.self().has(wire::Alarm::disk_hangs)) return false;
        respond(turn, inquiry, !is_confirmed);
        return true;
    });
    std::erase_if(surveys_, [&](const Survey& survey) {
        if (!survey.awaited.empty() && turn.now.steady < survey.deadline) return false;
        if (auto report = report_of(survey))
            turn.effects.answer(survey.ticket, std::move(*report));
        else
            port::refuse(turn, survey.ticket, report.error());
        return true;
    });
}

void StopCheck::close(const port::Turn& turn) {
    for (const Inquiry& inquiry : std::exchange(inquiries_, {})) respond(turn, inquiry, false);
    for (const Survey& survey : std::exchange(surveys_, {}))
        port::refuse(turn, survey.ticket, fail(Code::closed, "this node is stopping; use another node"));
}

ConditionResponse StopCheck::own_condition(wire::Ref ref) const {
    const wire::RosterEntry& self = peers_.members.self();
    ConditionResponse out{ref, metadata_.catalogue.ring()->epoch, self.incarnation};
    out.rebuilding = self.refilling_milli != 0;
    out.rejects_writes = self.stopping || !storage_.engine.stats().writable || peers_.members.is_superseded();
    out.awaits_hints = metadata_.catalogue.stands_aside();
    out.stores_hints = !hints_.all_delivered();
    out.damaged = !block_repair_.problem().empty();
    out.is_volatile = !storage_.is_persistent;
    for (const auto& [node, account] : hints_.accounts())
        if (out.behind.size() < wire::members_max) out.behind.push_back(node);
    for (const Member& member : metadata_.catalogue.ring()->members) {
        const PeerState state = peers_.members.state(member.node);
        if (state == PeerState::suspect || state == PeerState::down) out.suspects.push_back(member.node);
    }
    return out;
}

std::vector<SurveyedMember> StopCheck::members_of(const Survey& survey) const {
    using Source = SurveyedMember::Source;
    const ledger::State& state = metadata_.changes.state();
    std::vector<SurveyedMember> out;
    for (const NodeId node : living_members(state.agreed)) {
        SurveyedMember& member = out.emplace_back(SurveyedMember{{node}});
        member.about.machine = ledger::machine_name(state.agreed, node);
        if (const Member* placed = state.agreed.member(node)) {
            member.about.datacentre = placed->datacentre;
            member.about.rack = placed->rack;
        }
        const wire::RosterEntry* entry = peers_.members.entry(node);
        if (entry == nullptr) {
            const auto known = std::ranges::find(state.addresses, node, &ledger::Address::node);
            const bool is_named = known != state.addresses.end() && !known->name.empty();
            member.about.name = is_named ? known->name : kit::hex16(node.value);
            continue;
        }
        member.about.name = entry->name;
        member.about.incarnation = entry->incarnation;
        member.about.clients_at = entry->clients_at;
        if (const auto told = survey.conditions.find(node); told != survey.conditions.end()) {
            member.source = Source::response;
            member.condition = told->second;
        } else if (peers_.members.state(node) != PeerState::down) {
            member.source = Source::silent;
            member.condition = gossiped_condition(*entry);
            // Assume that the member uses this node's storage engine, because gossip does not name the engine.
            member.condition.is_volatile = !storage_.is_persistent;
        }
    }
    std::ranges::stable_sort(out, {}, [](const SurveyedMember& member) -> View { return member.about.name; });
    return out;
}

Result<void> StopCheck::mark_targets(const CheckStop& call, std::vector<SurveyedMember>& members) const {
    const std::set<std::string> wanted(call.nodes.begin(), call.nodes.end());
    std::set<std::string> unknown = wanted;
    const auto is_wanted = [&](NodeId node, const std::string& name, const std::string& machine) {
        bool found = false;
        for (const std::string& word :
             {name, kit::hex16(node.value), machine.empty() ? name : kit::machine_word(machine)}) {
            found = found || wanted.contains(word);
            unknown.erase(word);
        }
        return found;
    };
    for (SurveyedMember& member : members)
        member.is_target = is_wanted(member.about.node, member.about.name, member.about.machine);
    // A node that is waiting to join, or has left, may be named too. It holds no data.
    for (const member::MemberStatus& other : peers_.members.standings())
        is_wanted(other.entry->node, other.entry->name, other.entry->machine);
    if (unknown.empty()) return {};
    return fail(Code::not_found, kit::text("there is no node ", kit::quoted_name(unknown.begin()->substr(0, 64)),
                                           ": `ashlar status` lists the nodes"));
}

Result<StopReport> StopCheck::report_of(const Survey& survey) const {
    if (metadata_.catalogue.ring()->claims.empty())
        return fail(Code::unavailable, "this node has not joined a cluster yet: `ashlar status` shows why");
    for (const std::string& table : survey.call.ignored_tables)
        if (metadata_.catalogue.find(View(table)) == nullptr)
            return fail(Code::not_found, "there is no table " + kit::quoted_name(table.substr(0, 64)));
    std::vector<SurveyedMember> members = members_of(survey);
    if (auto marked = mark_targets(survey.call, members); !marked) return marked.error();
    return assess_stop(std::move(members), metadata_.catalogue, survey.call.ignored_tables);
}

}  // namespace ashlar::server
