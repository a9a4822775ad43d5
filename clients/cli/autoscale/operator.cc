#include "autoscale/operator.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <random>
#include <utility>

#include "ashlar_constants.h"
#include "autoscale/memory.h"
#include "kit/text.h"

namespace ashlar::cli::autoscale {
namespace {

constexpr std::int32_t agree_ms = 10'000;

std::int64_t now() {
    return std::chrono::duration_cast<std::chrono::seconds>(std::chrono::steady_clock::now().time_since_epoch())
        .count();
}

/// The timeout of a call to one particular node. It must not delay the next poll.
constexpr std::int64_t brief_ms = 2000;
/// An unchanged note is sent again after this time, for nodes that have restarted.
constexpr std::int64_t noted_for_s = 60;

/// How often a poll is repeated while the names to claim keep changing. The steps then wait for the next poll.
constexpr int claim_attempts = 3;

/// A machine counts as the result of a request even if it is this much older. The cloud's clock may be behind, and
/// another autoscaler may have requested the same name a moment earlier.
constexpr std::int64_t clock_margin_s = 60;

std::string random_id() {
    std::random_device chance;
    return kit::hex16(std::uniform_int_distribution<std::uint64_t>()(chance));
}

std::int64_t time_of_day() {
    return std::chrono::duration_cast<std::chrono::seconds>(std::chrono::system_clock::now().time_since_epoch())
        .count();
}

Route brief_route(const Session& session, const Endpoint& endpoint) {
    Route out = session.admin_route;
    out.endpoints = {endpoint};
    out.timeout_ms = brief_ms;
    return out;
}

/// Sends the request to every node in --admin, because each keeps its own note. Nodes that do not answer or are too old
/// to support notes are skipped.
std::vector<thrift::ChangeRingResponse> ask_each(const Session& session, const thrift::ChangeRingRequest& request) {
    std::vector<thrift::ChangeRingResponse> out;
    for (const Endpoint& endpoint : each_node(session.admin_route.endpoints)) {
        auto answer = Connection<thrift::AshlarAdminClient>(brief_route(session, endpoint))
                          .ask(Repeat::never, &thrift::AshlarAdminClient::change_ring, request);
        if (answer) out.push_back(std::move(*answer));
    }
    return out;
}

/// Returns the route to the admin address that a node advertises. A loopback address may lead to another node.
std::optional<Route> advertised_route(const Session& session, const thrift::NodeStanding& node) {
    const auto address = parse_endpoints(node.admin_address, 0);
    if (!address || address->size() != 1) return std::nullopt;
    return brief_route(session, address->front());
}

/// Sends the request to the members that are up, so that the status shows a problem whichever of them is asked. It
/// gives up at the first one that cannot be reached, because each would delay the next poll.
std::vector<thrift::ChangeRingResponse> tell_members(const Session& session, const Seen& seen,
                                                     const thrift::ChangeRingRequest& request) {
    std::vector<thrift::ChangeRingResponse> out;
    for (const thrift::NodeStanding& node : seen.nodes) {
        const auto route = node.member && node.state == "alive" ? advertised_route(session, node) : std::nullopt;
        if (!route) continue;
        Connection<thrift::AshlarAdminClient> link(*route);
        const auto status = link.ask(Repeat::never, &thrift::AshlarAdminClient::status);
        if (!status) break;
        if (status->node != node.node) continue;
        auto answer = link.ask(Repeat::never, &thrift::AshlarAdminClient::change_ring, request);
        if (answer) out.push_back(std::move(*answer));
    }
    return out;
}

/// Adds what one node knows about machine names.
void add_names(const thrift::ChangeRingResponse& answer, Seen& into) {
    for (const thrift::MachineClaim& claim : answer.claims)
        (claim.is_requested ? into.others.requested : into.others.reserved).insert(claim.name);
    into.force_removed.insert(answer.force_removed.begin(), answer.force_removed.end());
}

/// Returns the name by which the autoscaler knows a node. Several nodes on one machine have the machine's name.
const std::string& unit_name(const thrift::NodeStanding& node) {
    return node.machine.empty() ? node.name : node.machine;
}

/// Asks the former members for Seen::attended and Seen::unconfirmed. A node that does not respond stays attended if it
/// was at the last poll, until it is down, because a backup survives a short pause.
void ask_former_members(const Session& session, const std::set<std::string>& attended_before, Seen& seen) {
    thrift::StatusRequest request;
    request.__set_counters(true);
    for (const thrift::NodeStanding& node : seen.nodes) {
        if (!is_former_member(node)) continue;
        const std::string& name = unit_name(node);
        bool is_confirmed = false;
        if (const auto route = advertised_route(session, node)) {
            Connection<thrift::AshlarAdminClient> link(*route);
            link.take_waiting();
            const auto status = link.ask(Repeat::never, &thrift::AshlarAdminClient::status, request);
            const bool is_same = status && status->node == node.node;
            if (status ? is_same && is_attended(*status) : attended_before.contains(name)) seen.attended.insert(name);
            // Nodes before 0.16.0 cannot tell.
            is_confirmed = is_same && (status->handed_over || !status->__isset.handed_over);
        }
        if (!is_confirmed) seen.unconfirmed.insert(name);
    }
}

std::string find_only_contact(const Session& session, const Seen& seen) {
    const auto node = std::ranges::find(seen.nodes, seen.responder, &thrift::NodeStanding::name);
    if (node == seen.nodes.end() || each_node(session.admin_route.endpoints).size() > 1) return {};
    return unit_name(*node);
}

Result<thrift::ChangeRingResponse> change(Session& session, const thrift::ChangeRingRequest& asked) {
    thrift::ChangeRingRequest request = asked;
    request.__set_timeout_ms(agree_ms);
    const bool only_looks = asked.action == "plan" || asked.action == "advice";
    return session.admin.ask(only_looks ? Repeat::elsewhere : Repeat::never, &thrift::AshlarAdminClient::change_ring,
                             request);
}

}  // namespace

Result<Seen> see(Session& session, const thrift::CapacityRules& rules, const std::string& autoscaler) {
    thrift::ChangeRingRequest request;
    request.action = "advice";
    request.__set_rules(rules);
    request.__set_autoscaler(autoscaler);
    auto ring = change(session, request);
    if (!ring) return ring.failure();
    auto status = session.admin.ask(Repeat::elsewhere, &thrift::AshlarAdminClient::status);
    if (!status) return status.failure();
    Seen out{.advice = ring->advice,
             .nodes = status->nodes,
             .moves = !ring->plan.empty() || ring->partitions_moving != 0,
             .epoch = std::min(ring->epoch, status->epoch),
             .is_from_former_member = status->removed,
             .is_paused = ring->paused,
             .responder = status->name};
    add_names(*ring, out);
    return out;
}

Operator::Operator(const Wanted& wanted, Session& session, LogWriter log_line, Return give_back)
    : wanted_(wanted),
      session_(session),
      log_(std::move(log_line)),
      give_back_(std::move(give_back)),
      next_(Rules{wanted.most, wanted.rules.least, !wanted.add_command.empty(), wanted.replace_dead_after_s,
                  !wanted.remove_command.empty(), wanted.rules.machine_time_s}),
      clocks_(now(), time_of_day()),
      claims_(random_id(), wanted.look_every_s) {}

Result<Seen> Operator::poll() {
    for (std::size_t asked = 1;; ++asked) {
        auto seen = see(session_, wanted_.rules, claims_.autoscaler());
        if (!seen || (reaches_majority(seen->nodes) && !seen->is_from_former_member && !next_.is_outdated(*seen)))
            return seen;
        if (asked >= each_node(session_.admin_route.endpoints).size()) return seen;
        session_.admin.move_on();
    }
}

std::optional<Seen> Operator::look() {
    for (const auto& ended : commands_.ended()) {
        if (ended.adds) {
            log_line(next_.added(ended.node, ended.well, ended.how, now()).sentence);
            continue;
        }
        next_.returned(ended.node, ended.well, now());
        log_line("the remove command for " + ended.node + " ended " + ended.how);
    }
    const auto steps = decide();
    if (!steps) return std::nullopt;
    if (wanted_.dry_run) {
        log_dry_run(*steps);
        return seen_;
    }
    for (const Step& step : *steps) {
        log_line(step.sentence);
        carry_out(step);
    }
    claim(next_.claims());
    if (const thrift::ChangeRingRequest* request = targets_.due(seen_.epoch, now())) tell_all(*request);
    leave_note(machines_.seen());
    return seen_;
}

/// A command runs only if its machine's name was claimed before the poll on which the decision rests. Of two
/// autoscalers that decide at the same time, at least one therefore knows what the other is about to do.
std::optional<std::vector<Step>> Operator::decide() {
    // These include what the polled node has lost in a restart, or has never known.
    std::vector<thrift::ChangeRingResponse> answers;
    for (int attempt = 0; attempt < claim_attempts; ++attempt) {
        auto seen = poll();
        if (!seen) {
            log_line("cannot query the cluster: " + seen.failure().sentence);
            return std::nullopt;
        }
        seen_ = std::move(*seen);
        for (const thrift::ChangeRingResponse& answer : answers) add_names(answer, seen_);
        if (!wanted_.dry_run && !std::exchange(has_recalled_, true)) recall();
        ask_former_members(session_, attended_, seen_);
        attended_ = seen_.attended;
        machines_ = WholeMachines(seen_);
        only_contact_ = find_only_contact(session_, seen_);
        Autoscale decided = next_;
        std::vector<Step> steps = decided.next(machines_.seen(), now());
        if (wanted_.dry_run || claims_.sent().includes(decided.claims())) {
            next_ = std::move(decided);
            return steps;
        }
        answers = claim(decided.claims());
    }
    return std::vector<Step>();
}

std::vector<thrift::ChangeRingResponse> Operator::claim(const Claims& claims) {
    const thrift::ChangeRingRequest* request = claims_.due(claims, now());
    return request == nullptr ? std::vector<thrift::ChangeRingResponse>() : tell_all(*request);
}

void Operator::withdraw() {
    // The requested machines go on starting, so other autoscalers must still count them.
    claim({next_.claims().requested, {}});
    if (const thrift::ChangeRingRequest* request = targets_.withdrawal()) tell_all(*request);
}

std::vector<thrift::ChangeRingResponse> Operator::tell_all(const thrift::ChangeRingRequest& request) {
    auto out = ask_each(session_, request);
    std::ranges::move(tell_members(session_, seen_, request), std::back_inserter(out));
    return out;
}

void Operator::recall() {
    thrift::ChangeRingRequest request;
    request.action = "status";
    for (const thrift::ChangeRingResponse& answer : ask_each(session_, request))
        if (answer.autoscale.written_s > noted_.written_s) noted_ = answer.autoscale;
    next_.recall(memory_of(noted_.memory, now(), now() - clocks_.first + clocks_.second));
    // Problems that the previous autoscaler reported are logged again if they persist, and otherwise withdrawn.
    for (auto& [datacentre, sentence] : noted_.sentences) sentence.clear();
}

/// Sends the nodes the autoscaler's note, which holds its current problems and its state. An unchanged note is sent
/// again periodically, unless it is empty: an empty note could erase the note of another autoscaler.
void Operator::leave_note(const Seen& seen) {
    thrift::AutoscaleNote note;
    note.sentences = next_.troubles(seen, now());
    note.written_s = time_of_day();
    note.memory = memory_text(next_.memory(), clocks_.first, clocks_.second);
    note.lasts_s = static_cast<std::int32_t>(3 * (noted_for_s + wanted_.look_every_s));
    for (const auto& [datacentre, sentence] : note.sentences)
        if (!noted_.sentences.contains(datacentre) || noted_.sentences.at(datacentre) != sentence) log_line(sentence);
    const bool is_same = note.sentences == noted_.sentences && note.memory == noted_.memory;
    const bool is_empty = note.sentences.empty() && note.memory.empty();
    if (is_same && (is_empty || now() < note_again_)) return;
    thrift::ChangeRingRequest request;
    request.action = "note";
    request.__set_autoscale(note);
    ask_each(session_, request);
    if (!note.sentences.empty() || !noted_.sentences.empty()) tell_members(session_, seen, request);
    noted_ = std::move(note);
    note_again_ = now() + noted_for_s;
}

/// Logs the steps of a dry run. They are not carried out and so recur at every poll, but only new ones are logged.
void Operator::log_dry_run(const std::vector<Step>& steps) {
    std::set<std::string> due;
    for (const Step& step : steps) {
        if (step.kind == Step::Kind::add) next_.forget(step.nodes.front());
        if (step.sentence.empty()) continue;
        if (due.insert(step.sentence).second && !due_.contains(step.sentence)) log_(step.sentence);
    }
    due_ = std::move(due);
}

void Operator::log_line(const std::string& sentence) {
    if (sentence.empty() || std::exchange(last_logged_, sentence) == sentence) return;
    log_(sentence);
}

void Operator::carry_out(const Step& step) {
    switch (step.kind) {
        case Step::Kind::none:
            return;
        case Step::Kind::add:
            return run_command(wanted_.add_command, true, step);
        case Step::Kind::remove:
            return release(step);
        case Step::Kind::cancel: {
            thrift::ChangeRingRequest request;
            request.action = "cancel";
            const auto done = change(session_, request);
            if (!done) return log_line("cannot cancel the removal: " + done.failure().sentence);
            return next_.agreed(done->epoch);
        }
        case Step::Kind::join:
        case Step::Kind::leave:
            return change_members(step);
    }
}

void Operator::release(const Step& step) {
    const std::string& node = step.nodes.front();
    if (give_back_) {
        give_back_(node);
    } else if (step.is_own && !wanted_.remove_command.empty()) {
        return run_command(wanted_.remove_command, false, step);
    } else {
        log_line(node + " can now be stopped");
    }
    next_.returned(node, true, now());
}

void Operator::run_command(const std::string& command, bool adds, const Step& step) {
    const auto created_after =
        step.requested.transform([](std::int64_t at) { return time_of_day() - (now() - at) - clock_margin_s; });
    const auto started = commands_.start(command, adds, step.nodes.front(), step.datacentre, step.rack, created_after);
    if (started) return;
    const std::string how = "immediately: " + started.failure().sentence;
    if (adds) return log_line(next_.added(step.nodes.front(), false, how, now()).sentence);
    next_.returned(step.nodes.front(), false, now());
    log_line("the remove command for " + step.nodes.front() + " ended " + how);
}

void Operator::change_members(const Step& step) {
    thrift::ChangeRingRequest request;
    request.action = "plan";
    const bool leaves = step.kind == Step::Kind::leave;
    if (leaves && std::ranges::count(step.nodes, only_contact_) != 0)
        return next_.refused(step.datacentre,
                             only_contact_ + " cannot be removed, because --admin names no other node: add one");
    for (const std::string& name : step.nodes)
        (leaves ? request.leave : request.join).push_back(machines_.word_for(name));
    if (!step.dead.empty()) request.dead = {machines_.word_for(step.dead)};
    auto planned = change(session_, request);
    if (planned) {
        request = thrift::ChangeRingRequest();
        request.action = "commit";
        request.__set_plan(planned->plan);
        planned = change(session_, request);
    }
    const std::string& node = step.nodes.empty() ? step.dead : step.nodes.front();
    const char* refused = leaves               ? " cannot be removed: "
                          : step.nodes.empty() ? " cannot be force-removed: "
                                               : " cannot be added: ";
    if (!planned) {
        // A conflict with another plan passes by itself, so it is logged but not shown in the status.
        const std::string sentence = node + refused + planned.failure().sentence;
        if (planned.failure().error_code == thrift::g_ashlar_constants.ERROR_CONFLICT) return log_line(sentence);
        return next_.refused(step.datacentre, sentence);
    }
    next_.agreed(planned->epoch);
    last_logged_.clear();  // If an operator cancels the plan, the same step may follow later.
    if (leaves)
        for (const std::string& name : step.nodes) next_.leaves(name);
    if (step.dead.empty()) return;
    next_.gave_up(step.dead, now());
    // This advice must follow the commit, because the plan is rejected if the node holds the last copy of any data.
    log_line(step.dead +
             " has been force-removed. Release its machine yourself, and never restart the node with its old data "
             "directory");
}

}  // namespace ashlar::cli::autoscale
