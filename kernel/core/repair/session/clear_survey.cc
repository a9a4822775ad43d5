#include "repair/session/clear_survey.h"

#include <algorithm>
#include <utility>

#include "base/work_of.h"
#include "repair/foreign_ranges.h"

namespace ashlar::repair {
namespace {

/// The upper limit on the pause between two surveys, which is otherwise half the anti-entropy interval.
constexpr Duration survey_pause_most = seconds(10);
constexpr std::size_t clear_checks_most = 4;

}  // namespace

bool ClearSurvey::is_in_use() const {
    const std::vector<Member>& members = tools_.catalogue.ring()->members;
    return members.size() >= std::max(tools_.limits.survey_from, 2u) &&
           std::ranges::all_of(members, [this](const Member& member) { return is_known(member.node); });
}

void ClearSurvey::request(const port::Turn& turn, Then then) {
    const NodeId surveyor = tools_.catalogue.ring()->members.front().node;
    if (surveyor == self())
        waiting_.insert_or_assign(surveyor, Waiting{epoch(), std::move(then)});
    else
        ask(turn, surveyor, true, std::move(then));
}

void ClearSurvey::ask(const port::Turn& turn, NodeId node, bool of_all, Then then) {
    if (!is_known(node)) return then(turn, Clearance{{}, {node}});
    tools_.requests.ask(turn, node, port::Channel::background, wire::ClearRequest{{}, epoch(), turn.now.wall, of_all},
                        [node, then = std::move(then)](const port::Turn& later, const wire::Message* message) {
                            const auto response = response_in<wire::ClearResponse>(message);
                            if (!response) return then(later, Clearance{{}, {node}});
                            then(later, Clearance{(*response)->wall, (*response)->withheld_by});
                        });
}

void ClearSurvey::hear(const port::Turn& turn, NodeId from, const wire::ClearRequest& ask) {
    const auto respond = [this, from](const port::Turn& now, const wire::ClearResponse& response) {
        (void)now.effects.send(tools_.members.peer(from, port::Channel::background), port::Channel::background,
                               response);
    };
    // If gossip has not brought the sender's address yet, the request is dropped and the sender retries.
    if (!is_known(from)) return;
    Result<void> admitted = tools_.fence.admit_epoch(turn, from, ask.epoch);
    if (is_stopped_) admitted = fail(Code::closed, "this node is stopping");
    if (admitted && !ask.of_all && checks_ >= clear_checks_most)
        admitted = fail(Code::overloaded, "this node is still checking its data for an earlier survey");
    if (!admitted) return respond(turn, wire::ClearResponse{ask.ref, wire::Fault::of(admitted.error()), {}, {}});
    Then then = [respond, ref = ask.ref](const port::Turn& later, const Clearance& found) {
        respond(later, wire::ClearResponse{ref, {}, found.wall, found.withheld_by});
    };
    if (ask.of_all)
        waiting_.insert_or_assign(from, Waiting{ask.epoch, std::move(then)});
    else
        check_self(turn, ask.as_of, std::move(then));
}

/// Checks that this node has no hints and no entries outside its own partitions, both as of the same moment. Any such
/// entries are dropped, so that the next survey succeeds.
void ClearSurvey::check_self(const port::Turn& turn, WallTime as_of, Then then) {
    if (!tools_.missed.all_delivered()) return then(turn, Clearance{{}, {self()}});
    const WallTime wall = turn.now.wall;
    tools_.reported_wall = std::max(tools_.reported_wall, wall);
    tools_.catalogue.note_purge_proof(WallTime{std::min(wall, as_of).us - tools_.limits.tombstone_grace.us});
    if (std::exchange(owned_in_, epoch()) != epoch()) owned_ = tools_.catalogue.owned();
    const auto held = std::make_shared<std::vector<ForeignRange>>(foreign_ranges(owned_, tools_.engine));
    auto work = base::work_of([held, snapshot = tools_.engine.snapshot()]() -> Result<void> {
        std::erase_if(*held, [&](const ForeignRange& range) { return !holds_entry(*snapshot, range); });
        return {};
    });
    ++checks_;
    auto checked = [this, held, wall, began_in = epoch(), then = std::move(then)](const port::Turn& later,
                                                                                  const Result<void>& outcome) {
        --checks_;
        if (outcome && held->empty() && !is_stopped_) {
            // Respond only after a sync, so that a crash cannot restore a hint or an entry that was gone.
            return tools_.commits.after_all([wall, then](const port::Turn& synced) {
                then(synced, Clearance{wall, {}});
            });
        }
        // Drop the leftover entries, unless the ring has changed or a new hint may refer to one of them.
        if (outcome && !is_stopped_ && began_in == epoch() && tools_.missed.all_delivered())
            for (const ForeignRange& range : *held)
                (void)drop_range(tools_.engine, tools_.forest, tools_.catalogue, tools_.missed, range);
        then(later, Clearance{{}, {self()}});
    };
    tools_.works.start(turn, port::WorkQueue::background_read, std::move(work), std::move(checked));
}

void ClearSurvey::pump(const port::Turn& turn) {
    if (turn.now.steady < due()) return;
    struct Survey {
        std::map<NodeId, Waiting> requests;
        Epoch epoch;
        std::size_t open = 0;
        Clearance found;
    };
    const std::vector<Member>& members = tools_.catalogue.ring()->members;
    const auto survey = std::make_shared<Survey>(
        Survey{std::exchange(waiting_, {}), epoch(), members.size() + 1, Clearance{turn.now.wall, {}}});
    is_surveying_ = true;
    survey_at_ = turn.now.steady + std::min(Duration{tools_.limits.convergence_target.us / 6}, survey_pause_most);
    const Then count = [this, survey](const port::Turn& later, const Clearance& one) {
        Clearance& found = survey->found;
        if (one.withheld_by.empty())
            found.wall = std::min(found.wall, one.wall);
        else
            found.withheld_by.push_back(one.withheld_by.front());
        if (--survey->open != 0) return;
        is_surveying_ = false;
        // A request from another epoch fails, because the members checked their data against a different ring.
        for (const auto& [node, request] : survey->requests)
            request.then(later, request.epoch == survey->epoch ? found : Clearance{{}, {node}});
    };
    for (const Member& member : members) {
        if (member.node == self())
            check_self(turn, turn.now.wall, count);
        else
            ask(turn, member.node, false, count);
    }
    count(turn, Clearance{turn.now.wall, {}});
}

}  // namespace ashlar::repair
