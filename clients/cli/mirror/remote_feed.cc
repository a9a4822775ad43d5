#include "mirror/remote_feed.h"

#include "common/signals.h"
#include "mirror/link.h"
#include "output/byte_text.h"

namespace ashlar::cli::mirror {
namespace {

/// If a node cannot read the change logs of all other nodes, the mirror switches to another node after this time.
constexpr std::chrono::seconds lacking_node_patience(10);
constexpr std::int64_t stalled_pause_ms = 50;
/// How often a call that hits a rate limit is retried before the failure is reported.
constexpr int rate_limit_retries = 2;

}  // namespace

Result<Done> RemoteFeed::open() {
    channel_.emplace(source_.session.data.channel(), client::PatientChannel::Hooks{interrupted});
    if (share_.count == 1) return Done{};
    const auto ring = source_.session.data.ask(Repeat::elsewhere, &thrift::AshlarClient::ring);
    if (!ring) return ring.failure();
    token_function_ = ring->token_function;
    for (const thrift::RingTable& table : ring->tables)
        if (table.name == source_.name) group_by_ = table.group_by;
    if (follow::token_of("", token_function_, group_by_)) return Done{};
    return failed("a mirror cannot use --share with the partitioner " + escape(ring->partitioner));
}

Result<Done> RemoteFeed::check() {
    thrift::ChangesRequest request;
    request.__set_from_now(true);
    return without_value(ask(request));
}

bool RemoteFeed::is_in_share(const std::string& key) const {
    return share_.count == 1 || share_.contains(follow::token_of(key, token_function_, group_by_).value_or(0));
}

Result<std::vector<Entry>> RemoteFeed::source_records() {
    auto entries = records_.read();
    if (entries || may_pass(entries.failure()) || records_.table.id.empty()) return entries;
    // The table that holds the mirror records may have been dropped or recreated, so look it up again.
    records_.table.id.clear();
    return records_.read();
}

Result<thrift::ChangesResponse> RemoteFeed::ask(thrift::ChangesRequest request) try {
    request.__set_table(source_.name);
    request.__set_options(source_.options);
    if (share_.count != 1) {
        request.__set_share(share_.number);
        request.__set_shares(share_.count);
    }
    int retries = 0;
    const auto gives_up = [&retries](const Fault& fault) {
        return !fault.refusal.__isset.retry_after_ms || ++retries > rate_limit_retries;
    };
    auto page = channel_->ask(&thrift::AshlarClient::changes, request, request.wait_ms, gives_up);
    if (!page) return failed("interrupted");
    if (page->position.empty()) return failed("the page of the change feed has no position");
    return std::move(*page);
} catch (const Fault& fault) {
    if (!fault.is_unanswered()) channel_->move_on();
    return failure_of(fault);
}

Result<thrift::ChangesResponse> RemoteFeed::next(const std::optional<std::string>& position, std::int32_t wait_ms) {
    thrift::ChangesRequest request;
    if (position) request.__set_position(*position);
    request.wait_ms = wait_ms;
    auto page = ask(std::move(request));
    if (!page) return page;
    if (auto judged = judge_node(*page, page->position != position); !judged) return judged.failure();
    return page;
}

Result<Done> RemoteFeed::judge_node(const thrift::ChangesResponse& page, bool has_moved) {
    const bool is_empty = page.changes.empty() && !page.snapshot_begins && !page.snapshot_ends;
    if (is_empty && !page.caught_up && (!has_moved || page.unreachable > 0)) channel_->pause(stalled_pause_ms);
    if (page.caught_up || page.unreachable == 0) {
        lacking_since_.reset();
        return Done{};
    }
    const Time now = client::Clock::now();
    if (!lacking_since_) lacking_since_ = now;
    if (is_empty || now >= *lacking_since_ + lacking_node_patience) {
        lacking_since_.reset();
        channel_->move_on();
    }
    if (!is_empty || has_moved) return Done{};
    Failure stalled = failed("the feed cannot catch up while the change logs of " + std::to_string(page.unreachable) +
                             " of the nodes are unreachable");
    stalled.error_code = client::api.ERROR_UNAVAILABLE;
    return stalled;
}

}  // namespace ashlar::cli::mirror
