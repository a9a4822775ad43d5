#include "features/feed/later_epochs.h"

#include <algorithm>

#include "kit/hash.h"
#include "kit/text.h"

namespace ashlar::feed {
namespace {

/// A new epoch normally reaches all members well within this time, so they are asked for their epochs only afterwards.
constexpr Duration epoch_spreads_within = seconds(3);
constexpr std::size_t doubted_positions_most = 4096;
constexpr Duration doubt_kept = seconds(60);

}  // namespace

Error LaterEpochs::judge(const port::Turn& turn, const Position& position) {
    const Instant now = turn.now.steady;
    if (survey_ != nullptr && (survey_->awaited == 0 || survey_began_ + response_time_most <= now)) end_survey(now);
    if (first_seen_.size() >= doubted_positions_most)
        std::erase_if(first_seen_, [now](const auto& one) { return one.second + doubt_kept <= now; });
    const std::uint64_t hash = kit::hash64(encode_position(position));
    const bool is_tracked = first_seen_.size() < doubted_positions_most || first_seen_.contains(hash);
    const Instant due = (is_tracked ? first_seen_.try_emplace(hash, now).first->second : now) + epoch_spreads_within;

    const std::string origin = kit::text("the position is from epoch ", position.epoch.value);
    if (due <= confirmed_at_ && confirmed_ < position.epoch)
        return fail(Code::conflict,
                    kit::text(origin, ", but no node is past epoch ", confirmed_.value,
                              ", so the cluster was restored from an earlier copy and may have lost changes; to begin "
                              "again with a snapshot, follow without a position"));
    const bool is_overdue = due <= now;
    if (is_overdue && survey_ == nullptr && survey_began_ + response_time_most <= now) begin_survey(turn, position);
    if (is_overdue && silent_ != 0)
        return fail(Code::unavailable, kit::text(origin, ", which this node has not reached, and ", silent_,
                                                 " of the nodes cannot be asked whether they have; `ashlar status` "
                                                 "shows which are down"));
    return fail(Code::unavailable, origin + ", which this node has not reached yet; try again in a second");
}

/// Asks all members for their epochs by requesting the end of their change logs. Even those without a log report it.
void LaterEpochs::begin_survey(const port::Turn& turn, const Position& position) {
    const ledger::Agreed& state = parts_.agreed();
    Position everybody;
    everybody.table = position.table;
    for (const Member& member : state.members())
        if (!std::ranges::binary_search(state.move.dead, member.node)) everybody.logs.push_back({member.node});
    survey_began_ = turn.now.steady;
    surveyed_in_ = state.epoch();
    survey_ = logs_.fetch(turn, everybody, {}, [] {});
}

void LaterEpochs::end_survey(Instant now) {
    if (survey_->awaited != 0) logs_.give_up(now, *survey_);
    const std::shared_ptr<Fetch> survey = std::exchange(survey_, nullptr);
    silent_ = static_cast<std::size_t>(std::ranges::count(survey->logs, Epoch{}, &FetchedLog::epoch));
    if (silent_ != 0 || survey->logs.empty()) return;
    // If a member is ahead of this node, there may be new members that were not asked, so the survey proves nothing.
    const Epoch newest = std::ranges::max_element(survey->logs, {}, &FetchedLog::epoch)->epoch;
    if (surveyed_in_ < newest) return;
    confirmed_ = newest;
    confirmed_at_ = survey_began_;
}

}  // namespace ashlar::feed
