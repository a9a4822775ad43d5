// The part of SerialLeader that queues the requests for each key, runs the timers and sends the responses.
#include "features/serial/serial_leader.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "kit/text.h"
#include "request/replica/send_queue_rules.h"

namespace ashlar::serial {
namespace {

/// While a request is in progress, the leader sends Outcome::working this often, so that the node that forwarded the
/// request knows that the leader is alive.
constexpr Duration working_every{SilentNodes::after.us / 2};
/// After a step has taken this long, the leader stops sending Outcome::working, so that another replica takes over.
constexpr Duration working_most = seconds(1);
/// The longest timeout that this node accepts for a request from another node.
constexpr Duration serial_left_most = seconds(3600);

/// Returns false for times from a faulty node that are large enough to overflow.
bool has_sound_times(const SerialRequest& request) {
    constexpr std::int64_t most = kit::SerialEntry::number_max / 4;
    return request.ttl.us < most && request.expires.us >= 0 && request.expires.us < most && request.written.us < most &&
           request.copied_until.us >= 0 && request.copied_until.us < most;
}

}  // namespace

SerialLeader::SerialLeader(const SerialParts& parts, Meter& meter, std::uint64_t run_id, AnswerHere answer_here)
    : parts_(parts),
      answer_here_(std::move(answer_here)),
      replica_(parts.engine, parts.works, parts.syncs, parts.hints, parts.memory, *this),
      waiting_shown_(
          meter.metric("ashlar_serial_waiting", "Pending requests for serial table keys that this node leads.")),
      rewrites_(
          meter.metric("ashlar_serial_rewrites_total",
                       "Serial table entries that were rewritten unchanged so that they could be returned safely.")),
      over_quota_(tables::quota_rejections(meter)),
      steps_(static_cast<std::uint32_t>(run_id)) {}

void SerialLeader::Round::clear() {
    constexpr std::size_t bytes_kept = 4096, requests_kept = 16;
    step = Step::looking_up;
    if (latest.capacity() > bytes_kept) Bytes().swap(latest);
    for (std::vector<Asked>* list : {&waiting, &served})
        if (list->capacity() > requests_kept) std::vector<Asked>().swap(*list);
}

Result<void> SerialLeader::admit(const port::Turn& turn, NodeId from, const SerialRequest& request) const {
    if (closed_) return fail(Code::closed, "the leader of the key is stopping");
    const auto table = parts_.admit(turn, from, request.term, request.key.table);
    if (!table) return table.error();
    if (!has_sound_times(request)) return fail(Code::invalid_request, "a node forwarded a request with invalid times");
    if (waiting_ >= parts_.limits.requests_in_flight)
        return fail(Code::overloaded,
                    kit::text(waiting_, " requests are already queued on the leader (limits.requests_in_flight)"));
    if (!shares_.admits(request.key.table, 1, waiting_, parts_.limits.requests_in_flight))
        return shares_.refusal(request.key.table, (*table)->table->name, parts_.limits.requests_in_flight);
    return {};
}

SerialLeader::Round& SerialLeader::round_of(const EntryKey& key) {
    if (const auto at = by_key_.find({key.table, key.key}); at != by_key_.end()) return rounds_.at(at->second);
    const base::SlotId id = rounds_.take();
    Round& round = rounds_.at(id);
    round.id = id;
    round.table = key.table;
    round.token = key.token;
    round.key.assign(key.key);
    by_key_.emplace(std::pair{key.table, View(round.key)}, id);
    return round;
}

void SerialLeader::hear(const port::Turn& turn, NodeId from, const SerialRequest& request) {
    // admit() comes first, because it fetches the metadata if this node is behind.
    const auto admitted = admit(turn, from, request);
    if (const auto reason = reason_to_hand_over(turn, request))
        return reject(turn, from, request.ref, Outcome::elsewhere, *reason, false);
    if (!admitted) {
        const Code code = admitted.error().code;
        const Outcome outcome = code == Code::conflict ? Outcome::again
                                : code == Code::closed ? Outcome::elsewhere
                                                       : Outcome::failed;
        return reject(turn, from, request.ref, outcome, admitted.error(), false);
    }
    Round& round = round_of(request.key);
    if (round.waiting.size() >= waiting_for_key_max)
        return reject(
            turn, from, request.ref, Outcome::failed,
            fail(Code::overloaded, kit::text(round.waiting.size(), " requests are already queued for this key")),
            false);
    const Instant until = turn.now.steady + std::min(request.left, serial_left_most);
    round.waiting.push_back(Asked{request, Bytes(request.value), from, until, {}});
    shares_.add(round.table);
    request::Waits& waits = round.waiting.back().waits;
    from == parts_.catalogue.self() ? waits.begin(turn.now.steady, Duration{0}) : waits.begin_heard(turn);
    waiting_shown_.set(static_cast<std::int64_t>(++waiting_));
    if (round.served.empty()) next_round(turn, round);
}

void SerialLeader::next_round(const port::Turn& turn, Round& round) {
    std::size_t ended = round.served.size();
    round.served.clear();
    round.large_claim.reset();
    // Expired requests need no response, because the node that the client asked has already reported the timeout.
    ended += std::erase_if(round.waiting, [&turn](const Asked& asked) { return asked.until <= turn.now.steady; });
    waiting_ -= ended;
    shares_.remove(round.table, ended);
    waiting_shown_.set(static_cast<std::int64_t>(waiting_));
    if (round.waiting.empty()) {
        looks_.clear(round.id.index);
        by_key_.erase({round.table, round.key});
        return rounds_.give_back(round.id);
    }
    round.served.swap(round.waiting);
    for (Asked& asked : round.served) asked.waits.note_since_last(turn, wire::WaitCause::queue);
    round.waits = {};
    round.waits.begin(turn.now.steady, Duration{0});
    round.until = std::ranges::max_element(round.served, {}, &Asked::until)->until;
    begin_round(turn, round);
}

SerialLeader::Round* SerialLeader::find(base::SlotId name) {
    Round* round = rounds_.find(rounds_.tenant(name.index));
    return round != nullptr && round->number == name.generation ? round : nullptr;
}

void SerialLeader::begin_step(const port::Turn& turn, Round& round, Step step) {
    round.step = step;
    round.number = ++steps_;
    round.step_began = turn.now.steady;
    round.trouble = {};
    round.votes.next_step();
    const Duration first =
        step == Step::confirming ? std::min(parts_.limits.speculative_read_after, working_every) : working_every;
    // The timer sends Outcome::working to the waiting nodes. Only these two steps restart it, because a series of quick
    // steps would otherwise keep postponing that message.
    if (step == Step::confirming || step == Step::looking_up)
        looks_.set(round.id.index, std::min(turn.now.steady + first, round.until));
}

void SerialLeader::yield(const port::Turn& turn, Round& round, Instant until) {
    begin_step(turn, round, Step::yielding);
    round.resumes_at = until;
    looks_.set(round.id.index, std::min({until, turn.now.steady + working_every, round.until}));
}

void SerialLeader::pump(const port::Turn& turn) {
    while (const auto index = looks_.take_due(turn.now.steady)) look_at(turn, rounds_.at(rounds_.tenant(*index)));
}

void SerialLeader::look_at(const port::Turn& turn, Round& round) {
    const Instant now = turn.now.steady;
    // For the slow log, record the replicas that have not responded as silent. If one responds later, the cause that it
    // reports is used instead.
    for (const Voter& voter : awaited_peers(round))
        round.waits.note(turn, voter.asked, wire::WaitCause::silent, voter.node);
    if (round.until <= now)
        return give_up(turn, round, fail(Code::timed_out, "timed out waiting for a majority of the replicas"));
    const Instant silent_at = round.step_began + SilentNodes::after;
    looks_.set(round.id.index, std::min({now + working_every, round.until, now < silent_at ? silent_at : port::never}));
    // A leader that is cut off lets its round go on, because the network may only be slow, but no longer asks the
    // routers to wait.
    probe_late_voters(turn, round);
    if (now < round.step_began + working_most && !is_cut_off(round.votes, round.majority(), now)) {
        SerialResponse word;
        word.outcome = Outcome::working;
        for (const std::vector<Asked>* list : {&round.served, &round.waiting}) {
            for (const Asked& asked : *list) {
                word.ref = asked.request.ref;
                if (asked.from != parts_.catalogue.self()) (void)parts_.send(turn, asked.from, word);
            }
        }
    }
    if (round.step == Step::looking_up) return;
    if (round.step == Step::yielding) {
        if (now < round.resumes_at) return yield(turn, round, round.resumes_at);
        // The requests keep their order, because a client may have sent several for this key.
        std::ranges::move(round.waiting, std::back_inserter(round.served));
        round.waiting = std::exchange(round.served, {});
        return next_round(turn, round);
    }
    if (silent_at <= now) {
        for (const Voter& voter : awaited_peers(round)) parts_.silent.note(voter.node, now);
        if (round.step != Step::writing) repeat_read(turn, round);
    }
    if (round.step == Step::confirming) ask_for_promises(turn, round, true);
    count_votes(turn, round);
}

void SerialLeader::lost(const port::Turn& turn, NodeId peer) {
    if (parts_.catalogue.serial().any) parts_.silent.note(peer, turn.now.steady);
    probes_.end(peer);
    // Collect the rounds first. Failing one round may begin the next over a new connection, and that one must not fail.
    std::vector<base::SlotId> names;
    for (const auto& [key, id] : by_key_) names.push_back(name_of(rounds_.at(id)));
    for (const base::SlotId name : names) {
        Round* round = find(name);
        Voter* voter = round == nullptr ? nullptr : round->votes.find(peer);
        if (voter == nullptr || voter->state != Voter::State::asked) continue;
        note_failure(*round, *voter, fail(Code::unavailable, "the connection to a replica of the key was lost"));
        count_votes(turn, *round);
    }
}

void SerialLeader::respond(const port::Turn& turn, NodeId to, const SerialResponse& response) {
    if (to == parts_.catalogue.self()) return answer_here_(turn, response);
    // If the response is lost, the other node times out and retries. Only the response to a get can be bulky.
    if (!parts_.send(turn, to, response) && response.value.size() > request::bulky_entry_bytes)
        reject(turn, to, response.ref, Outcome::failed, request::no_room_for_response(), response.may_have_landed);
}

void SerialLeader::reject(const port::Turn& turn, NodeId to, wire::Ref ref, Outcome outcome, const Error& error,
                          bool may_have_landed, const wire::Waited& waited) {
    SerialResponse response;
    response.waited = waited;
    response.ref = ref;
    response.outcome = outcome;
    response.fault = wire::Fault::of(error);
    response.may_have_landed = may_have_landed;
    respond(turn, to, response);
}

/// Returns a request's longest wait for the slow log. Time spent queueing behind an earlier round is reported only if
/// it is much longer than any wait in the request's own round. Otherwise both rounds were probably slow for the same
/// reason, which is more useful to report.
wire::Waited SerialLeader::account_for(const port::Turn& turn, const Round& round, const Asked& asked) {
    const wire::Wait &before = asked.waits.longest(), &during = round.waits.longest();
    const std::int64_t margin = before.cause == wire::WaitCause::queue ? 4 : 1;
    const wire::Wait& longest = before.time.us > margin * during.time.us ? before : during;
    if (longest.cause == wire::WaitCause::none) return {};
    return {longest, turn.now.steady - asked.waits.arrived()};
}

void SerialLeader::answer(const port::Turn& turn, Round& round) {
    kit::invariant(round.votes.is_won(round.majority()), "a leader answers only after a majority has voted");
    const std::uint32_t answered = round.votes.count(Voter::State::yes);
    const auto replicas = static_cast<std::uint32_t>(std::ranges::count(round.votes.voters, true, &Voter::is_read));
    for (Asked& asked : round.served) {
        asked.answer.ref = asked.request.ref;
        asked.answer.answered = answered;
        const bool is_write = asked.request.kind != SerialRequest::Kind::get;
        asked.answer.synced = is_write && round.step == Step::writing ? answered : 0;
        asked.answer.replicas = replicas;
        if (asked.answer.fault.code == static_cast<std::uint8_t>(Code::no_space)) over_quota_.add();
        asked.answer.waited = account_for(turn, round, asked);
        respond(turn, asked.from, asked.answer);
    }
    next_round(turn, round);
}

/// Fails a round that has not written anything. Unlike give_up(), this does not make another replica take over.
void SerialLeader::reject_round(const port::Turn& turn, Round& round, const Error& error) {
    for (const Asked& asked : round.served) reject(turn, asked.from, asked.request.ref, Outcome::failed, error, false);
    next_round(turn, round);
}

void SerialLeader::give_up(const port::Turn& turn, Round& round, const Error& error) {
    const bool has_written = round.step == Step::writing;
    // After a failed write, this node's entry may be on fewer than a majority of the replicas. Giving up the ballot
    // makes the next round read the replicas instead of trusting that entry.
    if (has_written) parts_.promises.stop_leading(round.table, round.token, round.ballot);
    const Outcome outcome = error.code == Code::conflict    ? Outcome::again
                            : error.code == Code::not_found ? Outcome::failed
                                                            : Outcome::elsewhere;
    for (const Asked& asked : round.served)
        reject(turn, asked.from, asked.request.ref, outcome, error, has_written && asked.answer.may_have_landed,
               account_for(turn, round, asked));
    next_round(turn, round);
}

}  // namespace ashlar::serial
