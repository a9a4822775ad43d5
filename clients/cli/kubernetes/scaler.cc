#include "kubernetes/scaler.h"

#include <algorithm>
#include <ctime>
#include <utility>

#include "kubernetes/pod_files.h"

namespace ashlar::cli::kubernetes {
namespace {

/// The next autoscaler reads the note from the first pods, because they are the last to be removed.
constexpr int note_keepers = 3;
/// An unchanged note is sent again after this time, for nodes that have restarted.
constexpr std::int64_t renew_note_s = 60;
constexpr int most_pods = 4096;

}  // namespace

Scaler::Scaler(const autoscale::Wanted& wanted, const Release& release, ApiServer server, Session& session,
               autoscale::Operator::LogWriter log_line)
    : wanted_(wanted),
      release_(release),
      objects_(std::move(server), release),
      nodes_(release, session.admin_route),
      out_(session.out),
      log_(std::move(log_line)),
      decision_(release, std::max(wanted.rules.least, 1), wanted.most, wanted.rules.machine_time_s) {}

bool Scaler::look() {
    const auto facts = gather();
    if (!facts) {
        const std::string problem = "cannot query Kubernetes: " + facts.failure().sentence;
        log_line(problem);
        if (!wanted_.dry_run && see()) leave_note(problem);
        return false;
    }
    const ScaleStep step = decision_.next(*facts, now_s());
    if (wanted_.dry_run) {
        log_line(step.sentence);
        return false;
    }
    const auto done = carry_out(step, *facts);
    // The StatefulSet changes whenever a pod does, so a conflict is routine.
    if (!done && done.failure().reason == "conflict") return true;
    const std::string sentence = done ? step.sentence : step.sentence + ". This failed: " + done.failure().sentence;
    if (const auto* request = facts->seen ? targets_.due(facts->seen->epoch, now_s()) : nullptr)
        for (const std::string& pod : running_) (void)nodes_.change_ring(pod, "targets", *request);
    if (facts->seen) leave_note(done ? step.problem : sentence);
    log_line(sentence);
    return done &&
           (step.kind != ScaleStep::Kind::none || !facts->spare.empty() || facts->set.existing > facts->set.replicas);
}

void Scaler::withdraw_targets() {
    if (const auto* request = targets_.withdrawal())
        for (const std::string& pod : running_) (void)nodes_.change_ring(pod, "targets", *request);
}

Result<ScaleFacts> Scaler::gather() {
    // The StatefulSet is read first, so that a step fails if it has changed since any of the facts was gathered.
    const auto set = objects_.stateful_set();
    if (!set) return set.failure();
    const auto job = objects_.is_shrink_job_running();
    if (!job) return job.failure();
    ScaleFacts facts{*set, *job, see(), {}};
    if (!facts.seen) return facts;
    const int needed = pods_needed(release_, facts.seen->nodes);
    for (int ordinal = needed; ordinal < std::min(set->replicas, most_pods); ++ordinal) {
        SparePod& spare = facts.spare[ordinal];
        // The account may not read pods beyond the maximum.
        if (auto pod = objects_.pod(ordinal)) spare.pod = std::move(*pod);
        if (auto status = nodes_.status(release_.pod(ordinal))) spare.status = std::move(*status);
    }
    facts.attended = find_attended(*facts.seen);
    if (!set->is_changing && set->ready >= needed) return facts;
    for (const std::string& name : member_names(facts.seen->nodes))
        if (const int ordinal = release_.ordinal(name); ordinal >= 0)
            if (auto pod = objects_.pod(ordinal)) facts.members[ordinal] = std::move(*pod);
    if (std::ranges::none_of(facts.members, [](const auto& one) { return one.second.phase == Pod::Phase::missing; }))
        return facts;
    for (int ordinal = std::max(set->replicas, needed); ordinal < wanted_.most; ++ordinal)
        if (const auto pod = objects_.pod(ordinal);
            pod && pod->phase != Pod::Phase::missing && pod->phase != Pod::Phase::terminating)
            facts.surplus.push_back(ordinal);
    return facts;
}

std::optional<int> Scaler::find_attended(const autoscale::Seen& seen) const {
    int surplus = 0;
    for (const thrift::CapacityAdvice& advice : seen.advice)
        if (advice.state == "ample") surplus = std::max(surplus, advice.have - advice.wanted);
    for (int ordinal = pods_needed(release_, seen.nodes) - 1; ordinal >= 0 && surplus > 0; --ordinal) {
        if (!autoscale::is_member(seen, release_.pod(ordinal))) continue;
        if (!nodes_.is_unattended(release_.pod(ordinal))) return ordinal;
        --surplus;
    }
    return std::nullopt;
}

std::optional<autoscale::Seen> Scaler::see() {
    const auto peer = nodes_.find_peer();
    if (!peer) return std::nullopt;
    peer_ = peer->pod;
    Session session(Common{{}, nodes_.route(peer_)}, out_);
    auto seen = autoscale::see(session, wanted_.rules);
    if (!seen) return std::nullopt;
    if (!seen->advice.empty()) datacentre_ = seen->advice.front().datacentre;
    auto running = names_where(seen->nodes, [this](const auto& node) {
        return node.member && !is_down(node) && release_.ordinal(node.name) >= 0;
    });
    // A member that has joined or returned does not have the note yet.
    if (std::exchange(running_, running) != running) note_again_ = 0;
    if (!std::exchange(has_recalled_, true)) recall();
    return std::move(*seen);
}

Result<Done> Scaler::carry_out(const ScaleStep& step, const ScaleFacts& facts) {
    switch (step.kind) {
        case ScaleStep::Kind::none:
            break;
        case ScaleStep::Kind::scale:
            // The note goes first, because no node can vouch for the claims once the pods are gone.
            if (!step.claims.empty()) {
                decision_.set_vacated(step.claims);
                leave_note(step.problem);
            }
            for (int ordinal = facts.set.replicas; ordinal < step.replicas; ++ordinal)
                if (const auto has_claim = objects_.has_claim(ordinal); has_claim && !*has_claim)
                    decision_.had_no_claim(ordinal);
            return objects_.scale(facts.set, step.replicas);
        case ScaleStep::Kind::delete_pods:
            for (const int ordinal : facts.surplus)
                if (const auto deleted = objects_.delete_pod(ordinal); !deleted) return deleted;
            break;
        case ScaleStep::Kind::delete_claims:
            for (const int ordinal : step.claims) {
                const auto deleted = objects_.delete_claim(ordinal);
                if (deleted) continue;
                if (deleted.failure().reason != "refused") return deleted;
                log_line("keeping the claim of " + release_.pod(ordinal) + ": " + deleted.failure().sentence);
            }
            decision_.set_vacated({});
            break;
        case ScaleStep::Kind::decommission: {
            const auto plan = nodes_.plan(peer_, {}, member_names(step.nodes));
            if (!plan) return plan.failure();
            decision_.decommissions(step.nodes);
            leave_note("");
            return nodes_.commit(peer_, *plan);
        }
        case ScaleStep::Kind::cancel:
            if (const auto cancelled = nodes_.change_ring(peer_, "cancel"); !cancelled) return cancelled.failure();
    }
    return Done{};
}

void Scaler::recall() {
    for (int ordinal = 0; ordinal < note_keepers; ++ordinal) {
        const auto ring = nodes_.change_ring(release_.pod(ordinal), "status");
        if (ring && ring->autoscale.written_s > noted_.written_s) noted_ = ring->autoscale;
    }
    decision_.recall(noted_.memory);
}

void Scaler::leave_note(const std::string& problem) {
    thrift::AutoscaleNote note;
    if (!problem.empty()) note.sentences[datacentre_] = "autoscale: " + problem;
    note.memory = decision_.memory();
    note.written_s = std::time(nullptr);
    note.lasts_s = static_cast<std::int32_t>(3 * (renew_note_s + wanted_.look_every_s));
    const bool is_same = note.sentences == noted_.sentences && note.memory == noted_.memory;
    if (is_same && ((problem.empty() && note.memory.empty()) || now_s() < note_again_)) return;
    thrift::ChangeRingRequest request;
    request.__set_autoscale(note);
    bool is_stored = false;
    for (const std::string& pod : running_)
        if (nodes_.change_ring(pod, "note", request) && release_.ordinal(pod) < note_keepers) is_stored = true;
    if (!is_stored) return;
    noted_ = std::move(note);
    note_again_ = now_s() + renew_note_s;
}

void Scaler::log_line(const std::string& sentence) {
    if (!sentence.empty() && std::exchange(last_logged_, sentence) != sentence) log_(sentence);
}

}  // namespace ashlar::cli::kubernetes
