// A test cluster with helpers for watching keys and for following change feeds.
#pragma once

#include <gtest/gtest.h>

#include "test_cluster.h"

namespace ashlar::test {

class FeedCluster : public TestCluster {
public:
    using TestCluster::TestCluster;

    Answer alter(kit::SettingTexts settings) {
        const port::Ticket ticket =
            at(1).ask({port::AlterTable{"default", std::move(settings)}, at(1).now.steady + seconds(10)});
        run(seconds(2));
        return at(1).take(ticket).value();
    }
    void write(View key, View value, std::uint32_t node = 1) {
        port::Request request = TestNode::put_request(key, value);
        request.item.overwrite = true;
        const Answer answer = call(node, request);
        EXPECT_TRUE(answer.ok()) << answer.value();
    }
    void remove(View key) {
        const Bytes context = get(1, key).item.context;
        EXPECT_TRUE(call(1, TestNode::order_of(port::Call::remove, key, {}, context)).ok());
    }
    /// Sends `changes`, or `wait_for_write` if `key` is given. An empty `position` means that the client has none.
    port::Ticket begin(std::uint32_t node, View position, Duration wait, View key = {}) {
        port::Following following;
        if (!position.empty()) following.position = position;
        following.wait = wait;
        port::Request request = TestNode::order_of(key.empty() ? port::Call::changes : port::Call::wait_for_write, key);
        request.following = &following;
        return at(node).send(request);
    }
    /// Runs the cluster until the call is answered. Returns nothing if it is still waiting after `patience`.
    std::optional<Answer> finish(std::uint32_t node, port::Ticket ticket, Duration patience = seconds(6)) {
        for (Duration passed{0}; passed < patience; passed = passed + milliseconds(10)) {
            run(milliseconds(10));
            if (auto answer = at(node).take(ticket)) return answer;
        }
        return std::nullopt;
    }
    std::uint64_t feed_messages() const {
        return said("log_request") + said("log_response") + said("watch_request") + said("watch_response") +
               said("write_notice");
    }
};

}  // namespace ashlar::test
