#include "ledger/changes.h"

#include <utility>

#include "kit/text.h"

namespace ashlar::ledger {
namespace {

constexpr Duration doubt_pause = milliseconds(200);

}  // namespace

void Changes::ask(const port::Turn& turn, Edit edit, Then then) {
    if (waiting_.size() >= waiting_max) {
        return then(
            turn, fail(Code::overloaded,
                       kit::text(waiting_.size(), " node metadata updates are already queued: the disk is too slow")));
    }
    waiting_.push_back(Change{std::move(edit), std::move(then)});
    start(turn);
}

void Changes::start(const port::Turn& turn) {
    if (!storing_.empty() || waiting_.empty()) return;
    next_ = ledger_.state();
    std::vector<std::pair<Change, Error>> refused;
    for (Change& change : std::exchange(waiting_, {})) {
        auto done = change.edit(next_);
        if (done)
            storing_.push_back(std::move(change));
        else
            refused.emplace_back(std::move(change), done.error());
    }
    if (storing_.empty())
        next_ = {};
    else
        store(turn);
    for (auto& [change, why] : refused) change.then(turn, why);
}

void Changes::store(const port::Turn& turn) {
    works_.start(turn, port::WorkQueue::ledger, ledger_.store(next_),
                 [this](const port::Turn& later, const Result<void>& outcome) { stored(later, outcome); });
}

void Changes::check(const port::Turn& turn, Then then) {
    works_.start(turn, port::WorkQueue::ledger, ledger_.check(),
                 [this, then = std::move(then)](const port::Turn& later, const Result<void>& found) {
                     // Without a free descriptor nothing was found out.
                     if (!found && found.error().code != Code::overloaded) rewrite(later);
                     then(later, found);
                 });
}

/// Any store replaces the whole file, so a change of nothing will do.
void Changes::rewrite(const port::Turn& turn) {
    worn_ = std::string();
    auto nothing = [](State&) { return Result<void>{}; };
    ask(turn, nothing, [](const port::Turn&, const Result<void>&) {});
}

std::string Changes::problem() const {
    if (!worn_ || worn_->empty()) return {};
    return kit::text(Ledger::name,
                     " (the node metadata file) is damaged and cannot be rewritten, so a restart may fail (run `ashlar "
                     "scrub` to retry): ",
                     *worn_);
}

void Changes::pump(const port::Turn& turn) {
    if (turn.now.steady < retry_at_) return;
    retry_at_ = port::never;
    store(turn);
}

void Changes::stored(const port::Turn& turn, const Result<void>& outcome) {
    if (outcome) worn_.reset();
    if (worn_) worn_ = outcome.error().detail;
    if (!outcome && ledger_.doubtful()) {
        retry_at_ = turn.now.steady + doubt_pause;
        return;
    }
    next_ = {};
    for (Change& change : std::exchange(storing_, {})) change.then(turn, outcome);
    start(turn);
}

}  // namespace ashlar::ledger
