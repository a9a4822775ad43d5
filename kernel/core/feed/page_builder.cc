#include "feed/page_builder.h"

#include <algorithm>
#include <queue>

namespace ashlar::feed {
namespace {

/// The first keys show how large the values are, and which logs are held back.
constexpr std::size_t first_keys_most = 32;
/// Upper bounds of what the client protocols add to a change, and to each of its versions.
constexpr std::size_t change_overhead = 32, changed_version_overhead = 96;

}  // namespace

PageBuilder::PageBuilder(std::shared_ptr<const Fetch> fetch, std::optional<Listing> listing, bool snapshot_first,
                         Bounds bounds)
    : fetch_(std::move(fetch)),
      listing_(std::move(listing)),
      is_snapshots_turn_(snapshot_first),
      bounds_(bounds),
      logs_(fetch_->logs.size()) {}

PageBuilder::Key* PageBuilder::find(View key) {
    const auto found = numbers_.find(key);
    return found == numbers_.end() ? nullptr : &keys_[found->second];
}

template <class Items>
bool PageBuilder::is_open(const Items& items, Progress& progress) {
    for (; progress.read < items.size(); ++progress.read) {
        const Key* key = find(items[progress.read].key);
        if (key == nullptr) break;
        if (key->state != Key::State::read) return false;
    }
    progress.chosen = progress.read;
    return true;
}

void PageBuilder::add(View key, std::vector<std::size_t>& numbers) {
    if (!numbers_.emplace(key, keys_.size()).second) return;
    numbers.push_back(keys_.size());
    keys_.push_back({key});
}

std::vector<std::size_t> PageBuilder::choose(std::size_t most) {
    std::vector<std::size_t> numbers;
    if (bytes_ >= bounds_.bytes) return numbers;
    const std::size_t fitting = read_ == 0 ? first_keys_most : (bounds_.bytes - bytes_) / (bytes_ / read_) + 1;
    most = std::min({most, fitting, bounds_.keys - read_});

    // Once the fetched records of a longer log are used up, newer ones of other logs wait for the next page. The
    // replicas' records of one write then tend to fall into the same page, which delivers the key only once.
    bool takes_records = true;
    const auto is_used_up = [this](std::size_t place) {
        const FetchedLog& log = fetch_->logs[place];
        return !log.records.empty() && logs_[place].chosen == log.records.size() && log.next != log.end;
    };
    using Head = std::pair<Instant, std::size_t>;
    std::priority_queue<Head, std::vector<Head>, std::greater<>> heads;
    const auto offer = [&](std::size_t place) {
        const auto& records = fetch_->logs[place].records;
        if (logs_[place].chosen < records.size()) heads.emplace(records[logs_[place].chosen].at, place);
        if (is_used_up(place)) takes_records = false;
    };
    for (std::size_t place = 0; place < logs_.size(); ++place)
        if (is_open(fetch_->logs[place].records, logs_[place])) offer(place);
    const std::size_t listed = listing_ && is_open(listing_->keys, listed_) ? listing_->keys.size() : 0;

    for (; numbers.size() < most; is_snapshots_turn_ = !is_snapshots_turn_) {
        const bool has_record = takes_records && !heads.empty();
        if (listed_.chosen < listed && (is_snapshots_turn_ || !has_record)) {
            add(listing_->keys[listed_.chosen++].key, numbers);
        } else if (has_record) {
            const std::size_t place = heads.top().second;
            heads.pop();
            add(fetch_->logs[place].records[logs_[place].chosen++].key, numbers);
            offer(place);
        } else {
            break;
        }
    }
    return numbers;
}

void PageBuilder::found(std::size_t number, const port::ReplyItem& item) {
    Key& key = keys_[number];
    // The first key is always kept, because it is the one that is certain to advance a cursor.
    if (bytes_ >= bounds_.bytes && number != 0) {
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
    keys_[number].state = Key::State::unread;
    if (!failure_) failure_ = error;
}

void PageBuilder::finish_snapshot(Position& position, Page& page) {
    const std::vector<tables::ScanPlace>& keys = listing_->keys;
    (void)is_open(keys, listed_);
    // The end of the snapshot tells the follower which keys do not exist.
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

PageBuilder::Page PageBuilder::finish(Position& position) {
    Page page;
    for (std::size_t place = 0; place < logs_.size(); ++place) {
        const FetchedLog& log = fetch_->logs[place];
        if (log.state != FetchedLog::State::fetched) continue;
        (void)is_open(log.records, logs_[place]);
        const std::size_t read = logs_[place].read;
        for (std::size_t i = 0; i < read; ++i) find(log.records[i].key)->is_delivered = true;
        const bool is_whole = read == log.records.size();
        LogCursor& cursor = position.logs[place];
        cursor.next = is_whole ? log.next : log.records[read].number;
        page.has_moved = page.has_moved || read != 0 || (is_whole && log.next != log.end);
        if (is_whole && log.next == log.end) {
            cursor.epoch = log.epoch;
            continue;
        }
        page.is_at_end = false;
        const Instant at = is_whole ? log.next_at : log.records[read].at;
        page.oldest = std::min(page.oldest.value_or(at), at);
    }
    if (listing_) finish_snapshot(position, page);
    for (const Key& key : keys_)
        if (key.is_delivered) page.changes.push_back({key.key, key.versions, key.context, {}});
    return page;
}

}  // namespace ashlar::feed
