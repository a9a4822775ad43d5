#include "bench/tally.h"

#include <algorithm>
#include <utility>

namespace ashlar::cli::bench {
namespace {

/// The number of distinct failure reasons that are listed. Any further ones are counted as "other reasons".
constexpr std::size_t reasons_max = 8;

}  // namespace

void Tally::add_answer(Step step, std::int64_t us) {
    for (StepTally* tally : {&steps_[static_cast<std::size_t>(step)], &second_}) {
        tally->answered.add(us);
        tally->slowest_us = std::max(tally->slowest_us, us);
    }
}

void Tally::add_failure(Step step, const std::string& why) {
    ++steps_[static_cast<std::size_t>(step)].failed;
    ++second_.failed;
    const bool has_room = reasons_.size() < reasons_max || reasons_.contains(why);
    ++reasons_[has_room ? why : "other reasons"];
}

void Tally::end_second() {
    last_ = std::exchange(second_, {});
    seconds_.push_back({last_.answered.count(), last_.failed, last_.answered.at_most(500), last_.answered.at_most(990),
                        last_.slowest_us});
}

void Tally::end() {
    if (!seconds_.empty()) {
        seconds_.pop_back();
        second_.answered.add(last_.answered);
        second_.failed += last_.failed;
        second_.slowest_us = std::max(second_.slowest_us, last_.slowest_us);
    }
    end_second();
}

StepTally Tally::all() const {
    StepTally out;
    for (const StepTally& step : steps_) {
        out.answered.add(step.answered);
        out.slowest_us = std::max(out.slowest_us, step.slowest_us);
        out.failed += step.failed;
    }
    return out;
}

}  // namespace ashlar::cli::bench
