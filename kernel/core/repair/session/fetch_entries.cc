#include "repair/session/fetch_entries.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "kit/checksum.h"
#include "kit/text.h"

namespace ashlar::repair {
namespace {

constexpr Duration full_pause = milliseconds(200);
constexpr unsigned full_tries_most = 100;

}  // namespace

/// As many ranges as entries may be in flight: a range from a list of tokens usually holds one.
std::vector<TokenRange> FetchEntries::next_pieces() const {
    const std::size_t most = std::min(tools_.transfers.window(peer_), pieces_.size() - first_);
    const auto from = pieces_.begin() + static_cast<std::ptrdiff_t>(first_);
    return {from, from + static_cast<std::ptrdiff_t>(most)};
}

void FetchEntries::go_on(const port::Turn& turn) {
    if (task_->stopped) return end(turn, stopped());
    if (first_ == pieces_.size()) return end(turn, {});
    wire::FetchRequest ask;
    ask.epoch = task_->epoch;
    ask.table = task_->table;
    ask.as_of = task_->keep.now;
    ask.forget_before = task_->keep.forget_before;
    ask.pieces = next_pieces();
    ask.resume = after_.given;
    ask.after_token = after_.token;
    ask.after_key = after_.key;
    ask.entries_max = static_cast<std::uint32_t>(tools_.transfers.window(peer_));
    ask.only = only_;
    const TokenRange asked{ask.pieces.front().first, ask.pieces.back().last};
    auto then = [self = shared_from_this(), asked](const port::Turn& later, const wire::Message* message) {
        const auto* answer = std::get_if<wire::FetchResponse>(message);
        if (answer == nullptr) return self->end(later, fail(Code::timed_out, "a replica did not respond"));
        self->heard(later, *answer, asked);
    };
    tools_.requests.ask(turn, peer_, port::Channel::background, ask, std::move(then));
}

Result<void> FetchEntries::check(const port::Turn& turn, const wire::FetchResponse& answer) const {
    for (const wire::ScanLine& line : answer.lines) {
        const auto first = pieces_.begin() + static_cast<std::ptrdiff_t>(first_);
        const auto after = std::ranges::upper_bound(first, pieces_.end(), line.token, {}, &TokenRange::first);
        if (after == first || !std::prev(after)->holds(line.token))
            return fail(Code::corrupt, kit::text("a replica sent token ", line.token, ", which was not requested"));
        if (auto fit = tools_.entries.check(turn, task_->table, line.entry); !fit) return fit;
    }
    return {};
}

/// Skips the ranges that end before this token.
void FetchEntries::pass_over(Token token) {
    while (first_ < pieces_.size() && pieces_[first_].last < token) ++first_;
}

void FetchEntries::heard(const port::Turn& turn, const wire::FetchResponse& answer, const TokenRange& asked) {
    if (task_->stopped) return end(turn, stopped());
    if (!answer.fault.none()) return end(turn, answer.fault.error());
    if (auto fit = check(turn, answer); !fit) return end(turn, fit);
    const bool forward =
        answer.through >= asked.first && answer.through <= asked.last &&
        (!after_.given || std::pair(after_.token, View(after_.key)) < std::pair(answer.through, answer.through_key));
    if (answer.more && !forward)
        return end(turn, fail(Code::corrupt, "a replica sent a page that does not advance the scan"));
    std::vector<Line> lines;
    for (const wire::ScanLine& line : answer.lines)
        lines.push_back(Line{line.token, Bytes(line.key), Bytes(line.entry)});
    if (answer.more) {
        after_ = PageEnd{true, answer.through, Bytes(answer.through_key)};
        pass_over(answer.through);
    } else {
        after_ = {};
        while (first_ < pieces_.size() && pieces_[first_].last <= asked.last) ++first_;
    }
    task_->tally.entries_too_large += answer.too_large;
    tools_.transfers.answered(turn.now.steady, peer_, lines.size(), answer.load_milli);
    const Duration pause = tools_.transfers.pause_after_page(turn.now.steady, peer_, lines.size(), bytes_of(lines));
    join_in(turn, std::move(lines), pause, 0);
}

void FetchEntries::join_in(const port::Turn& turn, std::vector<Line> lines, Duration pause, unsigned tries) {
    if (task_->stopped) return end(turn, stopped());
    if (!lines.empty()) {
        std::vector<Write> writes;
        for (const Line& line : lines)
            writes.push_back(Write{EntryKey{line.token, task_->table, line.key}, line.entry});
        const auto applied = tools_.engine.apply(writes);
        if (!applied) {
            if (applied.error().code != Code::overloaded || tries == full_tries_most) return end(turn, applied.error());
            return tools_.requests.later(
                turn, full_pause,
                [self = shared_from_this(), kept = std::move(lines), pause, tries](const port::Turn& later) mutable {
                    self->join_in(later, std::move(kept), pause, tries + 1);
                });
        }
        task_->last_fetched = *applied;
        note(lines);
    }
    if (pause.us == 0) return go_on(turn);
    tools_.requests.later(turn, pause, [self = shared_from_this()](const port::Turn& later) { self->go_on(later); });
}

void FetchEntries::note(const std::vector<Line>& lines) {
    task_->tally.entries_fetched += lines.size();
    task_->tally.bytes_fetched += bytes_of(lines);
    for (const Line& line : lines) {
        task_->learn(line.token);
        if (seen_ != nullptr) seen_->insert_or_assign(std::pair(line.token, line.key), kit::checksum(line.entry));
    }
}

}  // namespace ashlar::repair
