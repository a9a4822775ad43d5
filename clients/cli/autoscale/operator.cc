#include "autoscale/operator.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "connection/admin_call.h"

namespace ashlar::cli::autoscale {
namespace {

constexpr std::int32_t agree_ms = 10'000;

std::int64_t now() {
    return std::chrono::duration_cast<std::chrono::seconds>(std::chrono::steady_clock::now().time_since_epoch())
        .count();
}

Result<thrift::ChangeRingResponse> change(Session& session, const thrift::ChangeRingRequest& asked) {
    thrift::ChangeRingRequest request = asked;
    request.__set_timeout_ms(agree_ms);
    const bool only_looks = asked.action == "plan" || asked.action == "advice";
    return ask_admin(session, only_looks ? Repeat::elsewhere : Repeat::never, &thrift::AshlarAdminClient::change_ring,
                     request);
}

}  // namespace

Result<Seen> see(Session& session, const thrift::CapacityRules& rules) {
    thrift::ChangeRingRequest request;
    request.action = "advice";
    request.__set_rules(rules);
    auto ring = change(session, request);
    if (!ring) return ring.failure();
    auto status = ask_admin(session, Repeat::elsewhere, &thrift::AshlarAdminClient::status, thrift::StatusRequest());
    if (!status) return status.failure();
    return Seen{ring->advice, status->nodes, !ring->plan.empty() || ring->partitions_moving != 0,
                std::min(ring->epoch, status->epoch)};
}

Operator::Operator(const Wanted& wanted, Session& session, Say say, Return give_back)
    : wanted_(wanted),
      session_(session),
      say_(std::move(say)),
      give_back_(std::move(give_back)),
      next_(Rules{wanted.most, wanted.rules.least, !wanted.add_command.empty(), wanted.replace_dead_after_s}) {}

std::optional<Seen> Operator::look() {
    for (const auto& ended : commands_.ended()) {
        if (ended.adds)
            say(next_.added(ended.node, ended.well, ended.how, now()).sentence);
        else
            say("the command that returns " + ended.node + " ended " + ended.how);
    }
    auto seen = see(session_, wanted_.rules);
    if (!seen) {
        say("cannot ask the cluster: " + seen.failure().sentence);
        return std::nullopt;
    }
    const std::vector<Step> steps = next_.next(*seen, now());
    if (wanted_.dry_run) {
        only_tell(steps);
        return *seen;
    }
    for (const Step& step : steps) {
        say(step.sentence);
        carry_out(step);
    }
    return *seen;
}

/// Nothing comes of them, so that they are due again at each look until their reason has passed.
void Operator::only_tell(const std::vector<Step>& steps) {
    std::set<std::string> due;
    for (const Step& step : steps) {
        if (step.kind == Step::Kind::add) next_.forget(step.nodes.front());
        if (step.sentence.empty()) continue;
        if (due.insert(step.sentence).second && !due_.contains(step.sentence)) say_(step.sentence);
    }
    due_ = std::move(due);
}

void Operator::say(const std::string& sentence) {
    if (sentence.empty() || std::exchange(said_, sentence) == sentence) return;
    say_(sentence);
}

void Operator::carry_out(const Step& step) {
    switch (step.kind) {
        case Step::Kind::none:
            return;
        case Step::Kind::add:
            return run_command(wanted_.add_command, true, step);
        case Step::Kind::remove:
            if (give_back_) return give_back_(step.nodes.front());
            return run_command(step.is_own ? wanted_.remove_command : "", false, step);
        case Step::Kind::cancel: {
            thrift::ChangeRingRequest request;
            request.action = "cancel";
            const auto done = change(session_, request);
            if (!done) return say("cannot cancel: " + done.failure().sentence);
            return next_.agreed(done->epoch);
        }
        case Step::Kind::join:
        case Step::Kind::leave:
            return change_members(step);
    }
}

void Operator::run_command(const std::string& command, bool adds, const Step& step) {
    if (command.empty()) return say(step.nodes.front() + " may be stopped");
    const auto started = commands_.start(command, adds, step.nodes.front(), step.datacentre, step.rack);
    if (!started && adds)
        say(next_.added(step.nodes.front(), false, "at once: " + started.failure().sentence, now()).sentence);
}

void Operator::change_members(const Step& step) {
    thrift::ChangeRingRequest request;
    request.action = "plan";
    const bool leaves = step.kind == Step::Kind::leave;
    (leaves ? request.leave : request.join) = step.nodes;
    if (!step.dead.empty()) request.dead = {step.dead};
    auto planned = change(session_, request);
    if (planned) {
        request = thrift::ChangeRingRequest();
        request.action = "commit";
        request.__set_plan(planned->plan);
        planned = change(session_, request);
    }
    const std::string& node = step.nodes.empty() ? step.dead : step.nodes.front();
    const char* refused = leaves ? " stays: " : step.nodes.empty() ? " cannot be given up: " : " cannot be taken in: ";
    if (!planned) return say(node + refused + planned.failure().sentence);
    next_.agreed(planned->epoch);
    if (leaves) next_.leaves(node);
    if (!step.dead.empty()) next_.gave_up(step.dead);
}

}  // namespace ashlar::cli::autoscale
