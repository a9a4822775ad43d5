#include "client/feed_reader.h"

namespace ashlar::client {
namespace {

/// If a node cannot read the change logs of all other nodes, the reader switches to another node after this time.
constexpr std::chrono::seconds lacking_patience{10};

}  // namespace

FeedReader::FeedReader(PatientChannel channel, const std::string& table, const ChangesOptions& from,
                       const thrift::RequestOptions& options)
    : channel_(std::move(channel)) {
    request_.__set_table(table);
    request_.__set_options(options);
    if (from.since) request_.__set_position(*from.since);
    if (from.from_now && !from.since) request_.__set_from_now(true);
    if (from.share == 1 && from.shares == 1) return;
    request_.__set_share(from.share);
    request_.__set_shares(from.shares);
}

std::optional<thrift::ChangesResponse> FeedReader::next(std::int32_t wait_ms) {
    if (is_stalled_) channel_.pause(50);
    // Do not long-poll before we have a position. Such a call starts at the feed's current end, so if it failed after a
    // long wait, its retry would miss the changes made in between.
    request_.wait_ms = request_.__isset.position ? wait_ms : 0;
    auto page = channel_.ask(&thrift::AshlarClient::changes, request_, request_.wait_ms);
    if (!page) return page;
    if (page->position.empty()) throw Fault(Fault::Kind::failed, "the page of the change feed has no position");
    is_stalled_ = page->changes.empty() && !page->caught_up && page->position == request_.position;
    request_.__set_position(page->position);
    request_.__isset.from_now = false;
    judge_node(*page);
    return page;
}

void FeedReader::judge_node(const thrift::ChangesResponse& page) {
    if (page.caught_up || page.unreachable == 0) {
        lacking_since_.reset();
        return channel_.set_problem(std::nullopt);
    }
    if (is_stalled_)
        channel_.set_problem(Fault(Fault::Kind::failed, "the feed cannot catch up while the change logs of " +
                                                            std::to_string(page.unreachable) +
                                                            " of the nodes are unreachable"));
    if (!lacking_since_) lacking_since_ = Clock::now();
    const bool is_empty = page.changes.empty() && !page.snapshot_begins;
    if (!is_empty && Clock::now() < *lacking_since_ + lacking_patience) return;
    lacking_since_.reset();
    channel_.move_on();
}

}  // namespace ashlar::client
