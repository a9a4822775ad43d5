// The calls of a table that wait for changes: watches and the change feed.
#include <algorithm>
#include <deque>

#include "client/call.h"
#include "client/feed_reader.h"
#include "client/watcher.h"

namespace ashlar::client {
namespace {

PatientChannel own_channel(const Pool& pool, const TableOptions& options, std::stop_token stop) {
    Channel channel = pool.prototype;
    // The extra time lets the node's own timeout error arrive.
    channel.timeout = {options.timeout.count() + 250};
    return {std::move(channel), {[stop] { return stop.stop_requested(); }}};
}

thrift::RequestOptions read_options(const TableOptions& options) {
    thrift::RequestOptions out;
    out.__set_timeout_ms(static_cast<std::int32_t>(options.timeout.count()));
    set_consistency(out, options, true);
    return out;
}

/// Merges siblings if the table can, but never throws, because a watch or a feed could then not get past the key.
void merge_if_possible(const TableOptions& options, Entry& entry) {
    const auto differ = [](const Version& a, const Version& b) { return a.value != b.value; };
    const bool has_siblings = std::ranges::adjacent_find(entry.versions, differ) != entry.versions.end();
    if (!has_siblings || options.merge || options.take_latest) merge_siblings(options, entry);
}

template <class Step>
auto with_public_errors(Step step) {
    try {
        return step();
    } catch (const Fault& fault) {
        raise_unapplied(fault);
    }
}

std::optional<std::vector<Entry>> next_entries(Watcher& watcher, const std::string& origin,
                                               const TableOptions& options) {
    auto found = with_public_errors([&] { return watcher.next(); });
    if (!found) return std::nullopt;
    std::vector<Entry> out;
    for (thrift::ScanEntry& one : *found) {
        out.push_back(make_entry(origin, std::move(one.key), one.values, std::move(one.context)));
        merge_if_possible(options, out.back());
    }
    return out;
}

/// Converts a page of the feed into events. Only the last event carries the page's new position, and the others carry
/// the position `before` the page. Resuming from any event's position therefore skips nothing.
std::deque<Change> events_of(thrift::ChangesResponse& page, const std::optional<std::string>& before,
                             const std::string& origin) {
    std::deque<Change> out;
    if (page.snapshot_begins) out.push_back({Change::Kind::snapshot_begin, {}, before});
    for (thrift::ScanEntry& one : page.changes)
        out.push_back(
            {Change::Kind::change, make_entry(origin, std::move(one.key), one.values, std::move(one.context)), before});
    if (page.snapshot_ends) out.push_back({Change::Kind::snapshot_end, {}, before});
    if (out.empty() && page.position != before) out.push_back({Change::Kind::progress, {}, before});
    if (!out.empty()) out.back().position = page.position;
    return out;
}

}  // namespace

Stream<Entry> Table::watch(const std::string& key, std::stop_token stop) const {
    auto watcher = std::make_shared<Watcher>(own_channel(*pool_, options_, std::move(stop)),
                                             Watcher::Subject{name_, key, false, read_options(options_)});
    return Stream<Entry>([table = *this, watcher] {
        auto entries = next_entries(*watcher, table.pool_->id + table.name_, table.options_);
        return entries ? std::optional(std::move(entries->front())) : std::nullopt;
    });
}

Stream<std::vector<Entry>> Table::watch_group(const std::string& prefix, std::stop_token stop) const {
    auto watcher = std::make_shared<Watcher>(own_channel(*pool_, options_, std::move(stop)),
                                             Watcher::Subject{name_, prefix, true, read_options(options_)});
    return Stream<std::vector<Entry>>(
        [table = *this, watcher] { return next_entries(*watcher, table.pool_->id + table.name_, table.options_); });
}

Stream<Change> Table::changes(const ChangesOptions& options) const {
    if (options.since && options.since->empty())
        throw Rejected("the position is empty: to begin with a snapshot, leave `since` unset",
                       api.ERROR_INVALID_REQUEST);
    if (options.share < 1 || options.share > options.shares || options.shares > 65'536)
        throw Rejected("the share must be between 1 and the number of shares, which is at most 65,536",
                       api.ERROR_INVALID_REQUEST);
    // A feed supports only the two quorum levels. For any other level, the node chooses one of them.
    thrift::RequestOptions request = read_options(options_);
    request.__isset.consistency = options_.consistency == Level::quorum || options_.consistency == Level::local_quorum;
    struct Follower {
        FeedReader reader;
        std::optional<std::string> position;
        std::deque<Change> events = {};
        bool has_ended = false;
    };
    auto at = std::make_shared<Follower>(
        Follower{{own_channel(*pool_, options_, options.stop), name_, options, request}, options.since});
    return Stream<Change>([table = *this, at, follow = options.follow, stop = options.stop]() -> std::optional<Change> {
        while (at->events.empty() && !at->has_ended) {
            auto page = with_public_errors([&] { return at->reader.next(follow ? usual_wait_ms : 0); });
            if (!page) return std::nullopt;
            at->events = events_of(*page, at->position, table.pool_->id + table.name_);
            at->position = page->position;
            at->has_ended = !follow && page->caught_up;
        }
        if (at->events.empty() || stop.stop_requested()) return std::nullopt;
        Change event = std::move(at->events.front());
        at->events.pop_front();
        merge_if_possible(table.options_, event.entry);
        return event;
    });
}

}  // namespace ashlar::client
