#include "repair/session/fetch_entries.h"

#include <algorithm>
#include <utility>

#include "kit/checksum.h"
#include "kit/invariant.h"
#include "kit/text.h"

namespace ashlar::repair {
namespace {

constexpr Duration full_pause = milliseconds(200);
constexpr unsigned full_tries_most = 100;

}  // namespace

void FetchEntries::go_on(const port::Turn& turn) {
    load_.reset();
    if (task_->stopped) return finish(turn, stopped());
    if (turn.now.steady < next_page_at_)
        return tools_.requests.later(turn, next_page_at_ - turn.now.steady,
                                     [self = shared_from_this()](const port::Turn& later) { self->go_on(later); });
    if (!fetched_ || is_complete()) return finish(turn, fetched_);
    if (entries_left_ == 0) return at_limit_(turn);
    if (keys_to_load_ != 0) open_load();
    ++steps_running_;
    request_page(turn);
}

void FetchEntries::open_load() {
    kit::invariant(pieces_.size() == 1 && seen_ == nullptr, "a bulk load receives a single whole range");
    TokenRange rest = pieces_.front();
    if (position_.after.given) rest.first = position_.after.token;
    load_began_ = position_;
    if (std::unique_ptr<BulkLoad> load = tools_.engine.load(task_->table, rest))
        load_ = std::make_shared<RangeLoad>(tools_, task_, std::move(load));
}

void FetchEntries::give_up_loading() {
    load_.reset();
    keys_to_load_ = 0;
}

void FetchEntries::request_page(const port::Turn& turn) {
    if (task_->stopped || has_load_failed_) return step_ended(turn);
    if (turn.now.steady < next_page_at_)
        return tools_.requests.later(turn, next_page_at_ - turn.now.steady,
                                     [self = shared_from_this()](const auto& later) { self->request_page(later); });
    const bool is_loading = load_ != nullptr && entry_bytes_ != 0;
    const std::size_t window = is_loading ? tools_.transfers.window_of_load(peer_, entry_bytes_)
                                          : std::min<std::uint64_t>(tools_.transfers.window(peer_), entries_left_);
    wire::FetchRequest ask;
    ask.epoch = task_->epoch;
    ask.table = task_->table;
    ask.as_of = task_->keep.now;
    ask.forget_before = task_->keep.forget_before;
    // Ask for as many ranges as entries may be in flight, because a range from a list of tokens usually holds one.
    const std::span rest = std::span(pieces_).subspan(position_.piece);
    ask.pieces.assign(rest.begin(), rest.begin() + static_cast<std::ptrdiff_t>(std::min(window, rest.size())));
    ask.resume = position_.after.given;
    ask.after_token = position_.after.token;
    ask.after_key = position_.after.key;
    ask.entries_max = static_cast<std::uint32_t>(window);
    ask.only = only_;
    ask.may_compress = true;
    auto then = [self = shared_from_this(), asked = ask.pieces](const port::Turn& later, const wire::Message* message) {
        self->fetched_ = self->heard(later, message, asked);
        self->step_ended(later);
    };
    tools_.requests.ask(turn, peer_, port::Channel::background, ask, std::move(then));
}

Result<void> FetchEntries::heard(const port::Turn& turn, const wire::Message* message, std::vector<TokenRange> asked) {
    const auto response = response_in<wire::FetchResponse>(message);
    if (!response) return response.error();
    const wire::FetchResponse& answer = **response;
    const tables::ServedTable* table = tools_.catalogue.find(task_->table);
    if (table == nullptr)
        return fail(Code::not_found, kit::text("there is no table ", task_->table.value, " in this epoch"));
    PageEnd& after = position_.after;
    if (answer.more) {
        const bool advances =
            answer.through >= asked.front().first && answer.through <= asked.back().last &&
            (!after.given || std::pair(after.token, View(after.key)) < std::pair(answer.through, answer.through_key));
        if (!advances) return fail(Code::corrupt, "a replica sent a page that does not advance the scan");
        after = PageEnd{true, answer.through, Bytes(answer.through_key)};
        while (pieces_[position_.piece].last < answer.through) ++position_.piece;
    } else {
        position_ = {position_.piece + asked.size(), {}};
    }
    task_->tally.entries_too_large += answer.too_large;
    peer_pressure_milli_ = answer.load_milli;
    page_ = std::make_shared<FetchedPage>(answer, FetchedPage::Rules{task_->table, std::move(asked), table->resolver,
                                                                     turn.now.wall, tools_.limits.clock_skew});
    return {};
}

void FetchEntries::step_ended(const port::Turn& turn) {
    if (--steps_running_ != 0) return;
    if (task_->stopped) return finish(turn, stopped());
    if (std::exchange(has_load_failed_, false)) {
        // The load may have been cancelled because its entries are outdated, so none of them is used.
        give_up_loading();
        page_.reset();
        position_ = load_began_;
        return go_on(turn);
    }
    if (page_ != nullptr) return take_page(turn);
    if (load_ == nullptr || load_->added().entries == 0) return go_on(turn);
    // Commit even if the peer has failed, so that the next round need not fetch these entries again.
    load_->commit(turn, [self = shared_from_this()](const port::Turn& later, const Result<void>& outcome) {
        self->committed(later, outcome);
    });
}

void FetchEntries::take_page(const port::Turn& turn) {
    const std::shared_ptr<FetchedPage> page = std::move(page_);
    // Only the first page of a large range is opened on the event loop, because its entries reveal the range's size.
    if (load_ == nullptr || entry_bytes_ == 0) {
        if (auto opened = page->open(); !opened) return finish(turn, opened);
        if (!page->writes().empty()) entry_bytes_ = page->bytes() / page->writes().size();
        if (entry_bytes_ * keys_to_load_ < tools_.loads.bytes_least) give_up_loading();
    }
    if (load_ == nullptr) {
        const Result<void> noted = note_page(turn, *page);
        return noted ? apply(turn, page, 0) : finish(turn, noted);
    }
    const bool fetches_more = !is_complete() && !load_->is_full();
    steps_running_ = fetches_more ? 2 : 1;
    if (fetches_more) request_page(turn);
    load_->add(turn, page, [self = shared_from_this(), page](const port::Turn& later, const Result<void>& added) {
        self->has_load_failed_ = !added || !self->note_page(later, *page);
        self->step_ended(later);
    });
}

/// Lets the hybrid clock and the pacing see a page that has been opened.
Result<void> FetchEntries::note_page(const port::Turn& turn, const FetchedPage& page) {
    for (const View entry : page.latest_entries())
        if (auto observed = tools_.entries.check(turn, task_->table, entry); !observed) return observed;
    const Instant now = turn.now.steady;
    const std::size_t entries = page.writes().size();
    tools_.transfers.answered(now, peer_, entries, peer_pressure_milli_);
    // A page that goes through the commit log is paced by its uncompressed size, because that determines the work of
    // storing it. Loading a page into an SSTable is cheap, so only its size on the wire counts.
    const std::size_t counted = load_ != nullptr ? page.bytes_on_wire() : page.bytes();
    next_page_at_ = now + tools_.transfers.pause_after_page(now, peer_, entries, page.bytes(), counted);
    return {};
}

void FetchEntries::apply(const port::Turn& turn, const std::shared_ptr<FetchedPage>& page, unsigned tries) {
    if (task_->stopped || page->writes().empty()) return go_on(turn);
    const auto applied = tools_.engine.apply(page->writes());
    if (!applied) {
        if (applied.error().code != Code::overloaded || tries == full_tries_most) return finish(turn, applied.error());
        return tools_.requests.later(turn, full_pause, [self = shared_from_this(), page, tries](const auto& later) {
            self->apply(later, page, tries + 1);
        });
    }
    task_->last_fetched = *applied;
    entries_left_ -= std::min<std::uint64_t>(entries_left_, page->writes().size());
    task_->tally.entries_fetched += page->writes().size();
    task_->tally.bytes_fetched += page->bytes();
    for (const auto& [key, entry] : page->writes()) {
        task_->learn({key.token, key.token});
        if (seen_ != nullptr) seen_->insert_or_assign(std::pair(key.token, Bytes(key.key)), kit::checksum(entry));
    }
    go_on(turn);
}

void FetchEntries::committed(const port::Turn& turn, const Result<void>& outcome) {
    if (!outcome) {
        has_load_failed_ = true;
        ++steps_running_;
        return step_ended(turn);
    }
    const RangeLoad::Added added = std::exchange(load_, nullptr)->added();
    task_->tally.entries_fetched += added.entries;
    task_->tally.bytes_fetched += added.bytes;
    task_->learn(added.tokens);
    tools_.loaded_bytes.add(static_cast<std::int64_t>(added.bytes));
    if (task_->stopped) return finish(turn, stopped());
    // Hash whole buckets, because the tree does not remember the hash of a part.
    const BucketTree& tree = tools_.forest.tree(task_->table);
    const TokenRange buckets{
        std::max(tree.bucket_of(added.tokens.first, task_->keep).tokens.first, pieces_.front().first),
        std::min(tree.bucket_of(added.tokens.last, task_->keep).tokens.last, pieces_.front().last)};
    tools_.sums.ask(turn, HashRequest{task_->table, task_->keep, false, {buckets}},
                    [self = shared_from_this()](const port::Turn& later, const Result<HashReport>& hashed) {
                        hashed ? self->go_on(later) : self->finish(later, hashed.error());
                    });
}

void FetchEntries::finish(const port::Turn& turn, const Result<void>& outcome) {
    load_.reset();
    end(turn, outcome);
}

}  // namespace ashlar::repair
