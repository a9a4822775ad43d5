#include "request/admin/rights_survey.h"

#include <algorithm>
#include <tuple>

#include "wire/codec.h"

namespace ashlar::request {
namespace {

constexpr Duration survey_patience = seconds(2);
/// The pause before a member is asked again. It doubles each time.
constexpr Duration survey_pause = milliseconds(25);
/// These values of a response's `ref` mark a report that nobody requested. Real requests use larger values.
constexpr std::uint64_t report_ref = 1, report_of_failing_audit_ref = 2;

}  // namespace

std::vector<port::UnnamedUse> Survey::uses(const ledger::Agreed& state) const {
    std::map<TableId, std::string> tables{{TableId{}, ""}};
    for (const port::Table& table : state.tables) tables[table.id] = table.name;
    std::map<std::tuple<std::string, std::string, kit::Rights>, port::UnnamedUse> sums;
    for (const auto& [member, answer] : answers)
        for (const wire::CountedUse& use : answer.uses) {
            const auto table = tables.find(use.table);
            if (table == tables.end()) continue;
            const port::UnnamedUse one{use.user, table->second, use.right, use.times, use.ago, use.address};
            const auto [sum, is_new] = sums.try_emplace({one.user, one.table, one.right}, one);
            if (is_new) continue;
            const std::uint64_t times = sum->second.times + one.times;
            if (one.ago < sum->second.ago) sum->second = one;
            sum->second.times = times;
        }
    std::vector<port::UnnamedUse> out;
    for (auto& [what, sum] : sums) out.push_back(std::move(sum));
    return out;
}

std::set<std::string> Survey::users() const {
    std::set<std::string> out;
    for (const auto& [member, answer] : answers) out.insert(answer.users.begin(), answer.users.end());
    return out;
}

WallTime RightsSurvey::slowest_clock(WallTime own) const {
    WallTime slowest = own;
    for (const Member& member : changes_.state().agreed.members()) {
        const wire::RosterEntry* entry = members_.entry(member.node);
        if (entry != nullptr && entry->wall.us != 0) slowest = std::min(slowest, entry->wall);
    }
    return slowest;
}

std::string RightsSurvey::name_of(NodeId node) const {
    if (const wire::RosterEntry* entry = members_.entry(node)) return entry->name;
    const std::vector<ledger::Address>& noted = changes_.state().addresses;
    const auto note = std::ranges::find(noted, node, &ledger::Address::node);
    return note != noted.end() && !note->name.empty() ? note->name : kit::hex16(node.value);
}

wire::RightsResponse RightsSurvey::own(Instant now, const wire::RightsRequest& asked) const {
    const access::OwnSecurity& own = guard_.own();
    const kit::CertificateId& certificate = own.certificate;
    wire::RightsResponse out{
        asked.ref, guard_.obeys(), own.requires_tls, certificate.name, certificate.serial, certificate.issuer, {}, {}};
    if (!asked.with_users) return out;
    out.uses = guard_.unnamed().uses(now);
    out.users = guard_.unnamed().users();
    return out;
}

void RightsSurvey::ask(const port::Turn& turn, bool with_users, Instant deadline, Then then) {
    const Instant now = turn.now.steady;
    // Request numbers start at the current time, so that a response from before a restart cannot match a new request.
    ref_ = std::max({ref_ + 1, static_cast<std::uint64_t>(turn.now.wall.us), report_of_failing_audit_ref + 1});
    const ledger::State& state = changes_.state();
    // The survey may use half of the time until the deadline, which leaves the rest for the change of permissions.
    const Duration half{deadline.us == 0 ? survey_patience.us : (deadline - now).us / 2};
    Question& question = questions_.emplace_back(Question{{wire::Ref{ref_}, state.agreed.epoch(), with_users},
                                                          now + std::min(survey_patience, half),
                                                          now,
                                                          survey_pause,
                                                          {},
                                                          {},
                                                          std::move(then)});
    question.found.answers[state.name] = own(now, question.request);
    for (const Member& member : state.agreed.members()) {
        if (member.node == state.node || std::ranges::binary_search(state.agreed.move.dead, member.node)) continue;
        if (members_.state(member.node) == PeerState::down)
            question.found.silent.push_back(name_of(member.node));
        else
            question.awaited.insert(member.node);
    }
    // A node that has left the ring serves requests until it is stopped, so it has to confirm a change too.
    for (const member::MemberStatus& seen : members_.standings()) {
        const wire::RosterEntry& entry = *seen.entry;
        const bool has_left = entry.epoch.value != 0 && state.agreed.member(entry.node) == nullptr;
        const bool serves = !entry.stopping && seen.state != PeerState::down && !state.agreed.has_lost(entry.node);
        if (with_users || !has_left || !serves || entry.node == state.node) continue;
        if (entry.protocol_max >= ledger::protocol_of(state.agreed))
            question.awaited.insert(entry.node);
        else
            question.found.silent.push_back(entry.name);
    }
    go_on(turn);
}

void RightsSurvey::hear(const port::Turn& turn, NodeId from, const wire::RightsRequest& asked) {
    if (changes_.state().agreed.member(from) == nullptr) return;
    if (guard_.obeys() < asked.epoch) return states_.catch_up(turn, from);
    (void)turn.effects.send(members_.peer(from, port::Channel::link), port::Channel::link, own(turn.now.steady, asked));
}

void RightsSurvey::hear(const port::Turn& turn, NodeId from, const wire::RightsResponse& answer) {
    if (answer.ref.value == report_ref || answer.ref.value == report_of_failing_audit_ref)
        return hear_weakness(turn.now.steady, from, answer);
    for (Question& question : questions_) {
        if (question.request.ref.value != answer.ref.value || answer.epoch < question.request.epoch) continue;
        if (question.awaited.erase(from) == 0) return;
        // While a node replaces another, both have the same name, so the second answer is stored under its node ID.
        if (!question.found.answers.emplace(name_of(from), answer).second)
            question.found.answers.emplace(kit::hex16(from.value), answer);
        return go_on(turn);
    }
}

void RightsSurvey::report_weakness(const port::Turn& turn) {
    const access::Weakness weakness = guard_.weakness();
    if (weakness.admits_plain && !reported_.admits_plain)
        guard_.audit().configured(access::admits_plain_words("this node"));
    reported_ = weakness;
    report_at_ = weakness.any() ? turn.now.steady + access::SecurityWarnings::repeated_after : port::never;
    const wire::RightsRequest unasked{wire::Ref{weakness.audit_fails ? report_of_failing_audit_ref : report_ref},
                                      guard_.obeys(), false};
    const wire::RightsResponse report = own(turn.now.steady, unasked);
    const ledger::State& state = changes_.state();
    for (const Member& member : state.agreed.members()) {
        if (member.node == state.node || members_.state(member.node) == PeerState::down) continue;
        (void)turn.effects.send(members_.peer(member.node, port::Channel::link), port::Channel::link, report);
    }
}

void RightsSurvey::hear_weakness(Instant now, NodeId from, const wire::RightsResponse& report) {
    if (changes_.state().agreed.member(from) == nullptr) return;
    const std::string name = name_of(from);
    const access::Weakness weakness{guard_.is_restricted() && !report.requires_tls,
                                    report.ref.value == report_of_failing_audit_ref};
    const access::Weakness before = guard_.warnings().report(now, name, weakness);
    if (weakness.admits_plain && !before.admits_plain) guard_.audit().configured(access::admits_plain_words(name));
}

void RightsSurvey::go_on(const port::Turn& turn) {
    const Instant now = turn.now.steady;
    std::list<Question> ended;
    due_ = port::never;
    for (auto next = questions_.begin(); next != questions_.end();) {
        const auto at = next++;
        if (at->awaited.empty() || at->until <= now || is_closed_) {
            ended.splice(ended.end(), questions_, at);
            continue;
        }
        if (at->again <= now) {
            for (const NodeId node : at->awaited)
                (void)turn.effects.send(members_.peer(node, port::Channel::link), port::Channel::link, at->request);
            at->again = now + at->pause;
            at->pause = Duration{at->pause.us * 2};
        }
        due_ = std::min({due_, at->again, at->until});
    }
    // The callbacks run last, because they may start another survey.
    for (Question& question : ended) {
        for (const NodeId node : question.awaited) question.found.silent.push_back(name_of(node));
        std::ranges::sort(question.found.silent);
        question.then(turn, question.found);
    }
}

void RightsSurvey::close(const port::Turn& turn) {
    is_closed_ = true;
    go_on(turn);
}

}  // namespace ashlar::request
