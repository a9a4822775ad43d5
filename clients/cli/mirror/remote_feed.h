// The change feed of a mirror's source. Unlike the library's FeedReader, it returns after each failure, because the
// mirror must renew its lock and notice a promotion while the source is down.
#pragma once

#include "client/patient_channel.h"
#include "mirror/remote_table.h"

namespace ashlar::cli::mirror {

class RemoteFeed final : public Feed {
public:
    RemoteFeed(RemoteTable& source, Share share)
        : source_(source), share_(share), records_(source.session, source.name) {}

    /// Learns how the source assigns keys to shares. Call this after the source has been identified.
    Result<Done> open();
    /// Fails if the table has no feed.
    Result<Done> check();

    Result<thrift::ChangesResponse> next(const std::optional<std::string>& position, std::int32_t wait_ms) override;
    bool is_in_share(const std::string& key) const override;
    Result<std::vector<Entry>> source_records() override;

private:
    Result<thrift::ChangesResponse> ask(thrift::ChangesRequest request);
    /// Switches to another node if the current one cannot reach the change logs of enough nodes. Another node may be
    /// able to reach more of them.
    Result<Done> judge_node(const thrift::ChangesResponse& page, bool has_moved);

    RemoteTable& source_;
    const Share share_;
    RemoteRecords records_;
    std::string token_function_, group_by_;
    std::optional<client::PatientChannel> channel_;
    std::optional<Time> lacking_since_;
};

}  // namespace ashlar::cli::mirror
