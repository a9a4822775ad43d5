#include "features/feed/page_builder.h"

#include <algorithm>
#include <queue>
#include <utility>

namespace ashlar::feed {
namespace {

/// The size of the first batch of reads, which shows how large the values are and which keys cannot be read.
constexpr std::size_t first_keys_most = 32;
/// Upper bounds of what the client protocols add to a change, and to each of its versions.
constexpr std::size_t change_overhead = 32, changed_version_overhead = 96;

}  // namespace

PageBuilder::PageBuilder(std::shared_ptr<const Fetch> fetch, std::optional<Listing> listing, bool snapshot_first,
                         Bounds bounds)
    : fetch_(std::move(fetch)), listing_(std::move(listing)), is_snapshots_turn_(snapshot_first), bounds_(bounds) {
    for (const FetchedLog& log : fetch_->logs) lanes_.push_back({.log = &log, .passes = true});
    for (const FetchedLog& log : fetch_->held) lanes_.push_back({&log});
}

PageBuilder::Key* PageBuilder::find(View key) {
    const auto found = numbers_.find(key);
    return found == numbers_.end() ? nullptr : &keys_[found->second];
}

template <class Items>
bool PageBuilder::is_open(const Items& items, Progress& progress, bool passes) {
    for (; progress.read < items.size(); ++progress.read) {
        const Key* key = find(items[progress.read].key);
        if (key == nullptr) break;
        if (key->state != Key::State::read && !(passes && key->state == Key::State::passed)) return false;
    }
    progress.chosen = progress.read;
    return true;
}

void PageBuilder::add(View key, std::vector<std::size_t>& numbers) {
    if (!numbers_.emplace(key, keys_.size()).second) return;
    numbers.push_back(keys_.size());
    keys_.push_back({key});
}

/// Chooses the keys that could not be read for an earlier page. They are retried first, because there is no point in
/// reading the records after them again while they still fail.
std::vector<std::size_t> PageBuilder::choose_held_keys(std::size_t most) {
    std::vector<std::size_t> numbers;
    for (const FetchedLog& log : fetch_->held)
        if (!log.records.empty() && numbers.size() < most) add(log.records.front().key, numbers);
    return numbers;
}

std::vector<std::size_t> PageBuilder::choose(std::size_t most) {
    std::vector<std::size_t> numbers;
    if (bytes_ >= bounds_.bytes) return numbers;
    const std::size_t fitting = read_ == 0 ? first_keys_most : (bounds_.bytes - bytes_) / (bytes_ / read_) + 1;
    most = std::min({most, fitting, bounds_.keys - read_});
    if (read_ == 0) certain_ = keys_.size();
    if (!std::exchange(has_tried_held_, true)) numbers = choose_held_keys(most);
    if (!numbers.empty()) return numbers;

    // Stop choosing records as soon as one log has no fetched records left but more to fetch. This keeps the logs in
    // step, so that the replicas' records of one write usually fall into the same page and the key is delivered only
    // once.
    bool takes_records = true;
    using Head = std::pair<Instant, std::size_t>;
    std::priority_queue<Head, std::vector<Head>, std::greater<>> heads;
    const auto offer = [&](std::size_t place) {
        const FetchedLog& log = *lanes_[place].log;
        const std::size_t chosen = lanes_[place].progress.chosen;
        if (chosen < log.records.size())
            heads.emplace(log.records[chosen].at, place);
        else if (!log.records.empty() && log.next != log.end)
            takes_records = false;
    };
    for (std::size_t place = 0; place < lanes_.size(); ++place) {
        Lane& lane = lanes_[place];
        const bool is_held = place >= fetch_->logs.size();
        if (is_open(lane.log->records, lane.progress, lane.passes) && (!is_held || lane.progress.read != 0))
            offer(place);
    }
    const std::size_t listed = listing_ && is_open(listing_->keys, listed_) ? listing_->keys.size() : 0;

    for (; numbers.size() < most; is_snapshots_turn_ = !is_snapshots_turn_) {
        const bool has_record = takes_records && !heads.empty();
        if (listed_.chosen < listed && (is_snapshots_turn_ || !has_record)) {
            add(listing_->keys[listed_.chosen++].key, numbers);
        } else if (has_record) {
            const std::size_t place = heads.top().second;
            heads.pop();
            add(lanes_[place].log->records[lanes_[place].progress.chosen++].key, numbers);
            offer(place);
        } else {
            break;
        }
    }
    return numbers;
}

void PageBuilder::found(std::size_t number, const port::ReplyItem& item) {
    Key& key = keys_[number];
    if (bytes_ >= bounds_.bytes && number != certain_) {
        key.state = Key::State::unread;
        return;
    }
    key.state = Key::State::read;
    key.context = item.context;
    key.versions.assign(item.values.begin(), item.values.end());
    key.values.reserve(key.versions.size());
    for (port::ReplyVersion& version : key.versions) {
        const View both = key.values.emplace_back(Bytes(version.value).append(version.kind));
        version.kind = both.substr(version.value.size());
        version.value = both.substr(0, version.value.size());
        bytes_ += changed_version_overhead + both.size();
    }
    bytes_ += change_overhead + key.key.size() + key.context.size();
    ++read_;
}

void PageBuilder::failed(std::size_t number, const Error& error) {
    // A key is not skipped if the node is overloaded, because the following keys would fail as well.
    keys_[number].state = error.code == Code::overloaded ? Key::State::unread : Key::State::passed;
    if (!failure_) failure_ = error;
}

void PageBuilder::finish_snapshot(Position& position, Page& page) {
    const std::vector<request::ScanPlace>& keys = listing_->keys;
    (void)is_open(keys, listed_);
    // A snapshot omits keys without a value. When it ends, the follower knows that all omitted keys are absent.
    for (std::size_t i = 0; i < listed_.read; ++i)
        if (Key& key = *find(keys[i].key); !key.versions.empty()) key.is_delivered = true;
    const bool is_whole = listed_.read == keys.size();
    page.snapshot_ends = is_whole && !listing_->next;
    page.has_moved = page.has_moved || is_whole || listed_.read != 0;
    if (page.snapshot_ends)
        position.snapshot.reset();
    else if (is_whole || listed_.read != 0)
        position.snapshot->after = is_whole ? *listing_->next : keys[listed_.read - 1];
    position.snapshot_first = position.snapshot && !position.snapshot_first;
}

/// Marks the keys read for one log's records as delivered, and returns the cursor at which that log continues.
std::uint64_t PageBuilder::finish_lane(Lane& lane, Page& page) {
    const FetchedLog& log = *lane.log;
    (void)is_open(log.records, lane.progress, lane.passes);
    const std::size_t read = lane.progress.read;
    for (std::size_t i = 0; i < read; ++i)
        if (Key& key = *find(log.records[i].key); key.state == Key::State::read) key.is_delivered = true;
    const bool is_whole = read == log.records.size();
    page.has_moved = page.has_moved || read != 0 || (is_whole && log.next != log.end);
    if (is_whole && log.next == log.end) return log.end;
    const Instant at = is_whole ? log.next_at : log.records[read].at;
    page.oldest = std::min(page.oldest.value_or(at), at);
    return is_whole ? log.next : log.records[read].number;
}

void PageBuilder::finish_log(std::size_t place, LogCursor& cursor, Page& page) {
    if (cursor.held != 0 && !fetch_->held.empty() && fetch_->held[place].is_fetched()) {
        cursor.held = finish_lane(lanes_[fetch_->logs.size() + place], page);
        if (cursor.held >= cursor.next) cursor.held = 0;
    }
    const FetchedLog& log = fetch_->logs[place];
    cursor.next = finish_lane(lanes_[place], page);
    for (std::size_t i = 0; i < lanes_[place].progress.read && cursor.held == 0; ++i) {
        const FetchedLog::Record& record = log.records[i];
        if (find(record.key)->state != Key::State::passed) continue;
        cursor.held = record.number;
        page.oldest = std::min(page.oldest.value_or(record.at), record.at);
    }
    page.is_held = page.is_held || cursor.held != 0;
    if (cursor.held == 0 && cursor.next == log.end)
        cursor.epoch = log.epoch;
    else
        page.is_at_end = false;
}

PageBuilder::Page PageBuilder::finish(Position& position) {
    Page page;
    for (std::size_t place = 0; place < fetch_->logs.size(); ++place)
        if (fetch_->logs[place].is_fetched()) finish_log(place, position.logs[place], page);
    if (listing_) finish_snapshot(position, page);
    for (const Key& key : keys_)
        if (key.is_delivered) page.changes.push_back({key.key, key.versions, key.context, {}});
    return page;
}

}  // namespace ashlar::feed
