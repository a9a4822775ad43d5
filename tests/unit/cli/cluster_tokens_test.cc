// Tests which expired tokens `ashlar token create` removes.
#include "settings/cluster_tokens.h"

#include <gtest/gtest.h>

namespace ashlar::cli {
namespace {

TEST(ClusterTokens, OneFastClockDoesNotRemoveATokenThatIsStillValid) {
    constexpr std::int64_t expiry_s = 1'900'000'000, before_s = expiry_s - 1, long_after_s = expiry_s + 30 * 86'400;
    const server::TokenEntry old{std::string(64, 'a'), expiry_s, "old"},
        added{std::string(64, 'b'), 2 * expiry_s, "new"};
    kit::ClusterSettings settings;
    settings.tokens = {old.text()};
    const auto edit = [&](std::int64_t node_now_s, std::int64_t local_now_s) {
        return *edit_adding_token({settings, node_now_s}, added, local_now_s);
    };
    EXPECT_EQ(edit(long_after_s, before_s), "+" + added.text());
    EXPECT_EQ(edit(before_s, long_after_s), "+" + added.text());
    EXPECT_EQ(edit(long_after_s, long_after_s), "+" + added.text() + ",-" + old.text());
}

}  // namespace
}  // namespace ashlar::cli
