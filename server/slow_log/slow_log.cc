#include "server/slow_log/slow_log.h"

#include <algorithm>

#include "kit/quoted_name.h"
#include "kit/text.h"
#include "wire/codec.h"

namespace ashlar::server {
namespace {

constexpr std::size_t slow_questions_max = 16;
/// How long to wait for other members. The node that causes the slowness may well not respond, and the report must not
/// wait for it.
constexpr Duration members_patience = seconds(2);

}  // namespace

SlowLog::SlowLog(const node::Environment& environment, const node::Metadata& metadata, const node::Peers& peers,
                 request::SlowRequests& source)
    : catalogue_(metadata.catalogue),
      peers_(peers),
      guard_(metadata.guard),
      source_(source),
      names_(metadata.changes, peers.members),
      requests_(environment.meter.counter("request_orders")) {
    for (std::size_t cause = 1; cause < by_cause_.size(); ++cause) {
        const View name = wire::wait_cause_names[cause];
        by_cause_[cause] = &environment.meter.metric(
            kit::text("ashlar_slow_requests_total{cause=\"", name, "\"}"),
            "Client requests that took longer than their table's slow-ms, by what they waited for longest.",
            kit::text("slow_requests_", name));
    }
    source_.observe([this](Instant now, const wire::SlowEntry& entry) {
        // A replica whose disk hangs never responds, and so cannot report the cause itself.
        if (entry.wait.cause != wire::WaitCause::silent || !peers_.members.disk_hangs(entry.wait.node))
            return record(now, entry);
        wire::SlowEntry explained = entry;
        explained.wait.cause = wire::WaitCause::disk;
        record(now, explained);
    });
}

void SlowLog::record(Instant now, const wire::SlowEntry& entry) {
    if (Meter::Counter* counter = by_cause_[static_cast<std::size_t>(entry.wait.cause)]) counter->add();
    history_.add(now, entry);
}

/// Returns the nodes that may coordinate requests. A node that has left the ring goes on doing so until it is stopped.
std::set<NodeId> SlowLog::coordinators() const {
    const ledger::Agreed& agreed = guard_.agreed();
    std::set<NodeId> out;
    for (const Member& member : agreed.members()) out.insert(member.node);
    for (const member::MemberStatus& seen : peers_.members.standings())
        if (seen.state != PeerState::down && seen.entry->epoch.value != 0) out.insert(seen.entry->node);
    std::erase_if(
        out, [&](NodeId node) { return std::ranges::binary_search(agreed.move.dead, node) || agreed.has_lost(node); });
    return out;
}

SlowLogResponse SlowLog::collect(Instant now, const SlowLogRequest& request) {
    source_.release(now, true);
    history_.count(now, static_cast<std::uint64_t>(requests_.value.load(std::memory_order_relaxed)));
    return history_.collect(now, request);
}

bool SlowLog::administer(const port::Turn& turn, const port::AdminRequest& request) {
    const auto* call = request.call.as<AskSlow>();
    if (call == nullptr) return false;
    const tables::ServedTable* table = catalogue_.find(View(call->table));
    Result<void> admitted;
    if (call->since < seconds(1) || call->since > History::kept_for)
        admitted = fail(Code::invalid_request,
                        "the period must be between 1s and 1h, since nodes keep slow requests for an hour");
    else if (!call->table.empty() && table == nullptr)
        admitted = fail(Code::not_found, "there is no table " + kit::quoted_name(View(call->table).substr(0, 64)));
    else if (questions_.size() >= slow_questions_max)
        admitted = fail(Code::overloaded,
                        kit::text(questions_.size(),
                                  " reports of slow requests are already being collected; try again in a moment"));
    if (!admitted) {
        port::refuse(turn, request.ticket, admitted.error());
        return true;
    }
    const Instant now = turn.now.steady;
    // Request IDs start from the wall-clock time, so that a response to a request from before a restart never matches.
    refs_ = std::max(refs_ + 1, static_cast<std::uint64_t>(turn.now.wall.us));
    const SlowLogRequest asked{{refs_}, call->since, table == nullptr ? TableId{} : table->table->id, call->trace};
    const Instant until =
        request.deadline.us == 0 ? now + members_patience : std::min(now + members_patience, request.deadline);
    Question& question = questions_.emplace_back(
        Question{asked.ref, request.ticket, request.user, call->hides_keys, until, {}, ReportBuilder(*call)});
    question.report.add(catalogue_.self(), collect(now, asked));
    ask_members(turn, asked, question);
    answer_finished(turn);
    return true;
}

void SlowLog::ask_members(const port::Turn& turn, const SlowLogRequest& request, Question& question) {
    const wire::Message message = request;
    for (const NodeId node : coordinators()) {
        if (peers_.members.disk_hangs(node)) question.report.add_hung_disk(node);
        if (node == catalogue_.self()) continue;
        if (peers_.members.state(node) != PeerState::down && peers_.send(turn, node, message))
            question.awaited.insert(node);
        else
            question.report.add_silent(node);
    }
}

void SlowLog::hear(const port::Turn& turn, NodeId from, const wire::Message& message) {
    if (const auto* request = wire::get_if<SlowLogRequest>(message)) {
        if (guard_.agreed().member(from) == nullptr) return;
        (void)peers_.send(turn, from, collect(turn.now.steady, *request));
    } else if (const auto* response = wire::get_if<SlowLogResponse>(message)) {
        for (Question& question : questions_)
            if (question.ref == response->ref && question.awaited.erase(from) != 0)
                question.report.add(from, *response);
        answer_finished(turn);
    }
}

void SlowLog::lost(const port::Turn& turn, NodeId peer) {
    for (Question& question : questions_)
        if (question.awaited.erase(peer) != 0) question.report.add_silent(peer);
    answer_finished(turn);
}

void SlowLog::pump(const port::Turn& turn) {
    pumped_at_ = turn.now.steady;
    if (release_at_ <= pumped_at_) {
        release_at_ = pumped_at_ + milliseconds(250);
        source_.release(pumped_at_, false);
    }
    history_.count(pumped_at_, static_cast<std::uint64_t>(requests_.value.load(std::memory_order_relaxed)));
    answer_finished(turn);
}

Instant SlowLog::due() const {
    Instant first = port::never;
    for (const Question& question : questions_) first = std::min(first, question.until);
    return first;
}

void SlowLog::close(const port::Turn& turn) {
    for (Question& question : questions_) question.until = turn.now.steady;
    answer_finished(turn);
}

void SlowLog::answer_finished(const port::Turn& turn) {
    for (auto at = questions_.begin(); at != questions_.end();) {
        if (!at->awaited.empty() && turn.now.steady < at->until) {
            ++at;
            continue;
        }
        answer(turn, *at);
        at = questions_.erase(at);
    }
}

void SlowLog::answer(const port::Turn& turn, Question& question) {
    for (const NodeId node : question.awaited) question.report.add_silent(node);
    Naming naming;
    naming.node = [this](NodeId node) { return names_.name_of(node); };
    naming.table = [this](TableId id) -> const port::Table* {
        const std::vector<port::Table>& tables = guard_.agreed().tables;
        const auto found = std::ranges::find(tables, id, &port::Table::id);
        return found == tables.end() ? nullptr : &*found;
    };
    naming.shows_keys = [&](const port::Table& table) {
        return !question.hides_keys && guard_.allows(question.user, kit::right::read, &table);
    };
    turn.effects.answer(question.ticket, question.report.finish(naming));
}

std::string SlowLog::recent_cause() const {
    const SlowLogResponse recent = history_.collect(pumped_at_, {{}, seconds(30), {}, {}});
    std::uint64_t slow = recent.ungrouped;
    for (const wire::SlowEntry& group : recent.groups) slow += group.count;
    const std::optional<MainCause> most = main_cause(recent.groups);
    if (!most || most->count * 2 <= slow) return {};
    return wait_phrase(most->wait, [this](NodeId node) { return names_.name_of(node); });
}

}  // namespace ashlar::server
