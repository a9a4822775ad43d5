// Bearer tokens: their stored form, authentication against a node's metadata, and the warnings before they expire.
#include <gtest/gtest.h>

#include "host/metrics/metrics.h"
#include "kit/setting_text.h"
#include "server/tokens/expiry_warnings.h"
#include "server/tokens/token_authenticator.h"
#include "test_cluster.h"

namespace ashlar::server {
namespace {

constexpr std::int64_t a_day_s = 86'400, some_time_s = 1'900'000'000;

std::string numbered_secret(std::uint64_t number) {
    return "ashlar_" + std::string(48, '0') + kit::hex16(number);
}

TokenEntry numbered_token(std::uint64_t number, std::string user, std::int64_t expires_s = some_time_s) {
    return {hash_of_token(numbered_secret(number)), expires_s, std::move(user)};
}

TEST(TokenEntry, SecretsAreRandomAndAreHashedWithSha256) {
    const std::string secret = *new_token_secret();
    EXPECT_TRUE(is_token_secret(secret));
    EXPECT_NE(secret, *new_token_secret());
    EXPECT_EQ(hash_of_token("abc"), "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
}

TEST(TokenEntry, OnlyWellFormedEntriesAreAccepted) {
    for (const std::string& user : {std::string("spiffe://shop/web:1"), std::string(180, 'u')}) {
        const std::string text = numbered_token(1, user).text();
        const auto parsed = TokenEntry::parse(text);
        ASSERT_TRUE(parsed) << text;
        EXPECT_EQ(parsed->user, user);
        EXPECT_EQ(parsed->text(), text);
        EXPECT_TRUE(kit::is_name(text));
        EXPECT_TRUE(check_token_edit("+" + text + ",-" + text));
    }
    const std::string hash(64, 'a'), secret = numbered_secret(1);
    for (const std::string& wrong :
         {secret, hash, hash + ":1900000000:", hash + ":190000000:shop", hash + ":0190000000:shop",
          hash + ":-190000000:shop", hash + ":19000000x0:shop", hash + ":1900000000:\xff",
          std::string(64, 'A') + ":1900000000:shop", hash + ":1900000000:" + std::string(181, 'u')}) {
        const auto checked = check_token_edit("+" + wrong);
        ASSERT_FALSE(checked) << wrong;
        EXPECT_EQ(checked.error().detail.find(secret), std::string::npos);
    }
}

TEST(TokenEntry, ARevocationMatchesAnIdWithLeadingZeros) {
    const TokenEntry token{"00ab" + std::string(60, 'c'), some_time_s, "shop"};
    const kit::Revocations revoked({token.revocation()});
    EXPECT_TRUE(revoked.has({"shop", token.id(), {}}));
    EXPECT_EQ(kit::Revocation::read(token.revocation())->ends_s, some_time_s);
}

class TokenAuthentication : public testing::Test {
protected:
    TokenAuthentication() {
        cluster_.run(seconds(1));
        alter({{"tokens", "+" + shop_.text() + ",+" + stats_.text()}});
    }
    void alter(kit::SettingTexts settings) {
        test::TestNode& node = cluster_.at(1);
        node.ask(
            {port::AlterCluster{std::move(settings), {}, true}, node.now.steady + seconds(10), {}, port::node_user()});
        cluster_.run(seconds(1));
    }
    /// Returns the first sentence of the error, or "accepted".
    std::string outcome(View secret, std::int64_t now_s = some_time_s - 1) {
        const auto done = tokens_.authenticate({cluster_.at(1).now.steady, WallTime{now_s * 1'000'000}}, secret, user_);
        return done ? "accepted" : done.error().detail.substr(0, done.error().detail.find(". "));
    }

    const TokenEntry shop_ = numbered_token(1, "shop"), stats_ = numbered_token(2, "stats");
    test::TestCluster cluster_{1, 1};
    access::Guard& guard_ = cluster_.at(1).node->guard();
    host::Metrics meter_;
    TokenAuthenticator tokens_{guard_, meter_};
    port::User user_{{}, "10.0.0.9"};
};

TEST_F(TokenAuthentication, AConnectionKeepsItsCachedPermissionsOnlyWhileTheTokenStaysTheSame) {
    ASSERT_EQ(outcome(numbered_secret(1)), "accepted");
    EXPECT_EQ(user_.name(), "shop");
    EXPECT_FALSE(user_.is_node);
    user_.known_in = 7;
    ASSERT_EQ(outcome(numbered_secret(1)), "accepted");
    EXPECT_EQ(user_.known_in, 7u);
    ASSERT_EQ(outcome(numbered_secret(2)), "accepted");
    EXPECT_EQ(user_.name(), "stats");
    EXPECT_EQ(user_.known_in, 0u);
    EXPECT_EQ(user_.address, "10.0.0.9");
}

TEST_F(TokenAuthentication, OnlyAcceptedRequestsCountForAToken) {
    EXPECT_EQ(outcome(numbered_secret(1)), "accepted");
    EXPECT_EQ(outcome(numbered_secret(1), some_time_s), "token " + shop_.id() + " has expired");
    EXPECT_EQ(outcome(numbered_secret(3)), "the token is not known");
    EXPECT_EQ(outcome(shop_.hash), "the token is malformed");
    EXPECT_EQ(outcome(""), "this request needs the header `Authorization: Bearer TOKEN`");
    EXPECT_EQ(meter_.counter("token_refusals").value, 4);
    const std::vector<TokenUse> uses = tokens_.uses();
    ASSERT_EQ(uses.size(), 2u);
    for (const TokenUse& use : uses) EXPECT_EQ(use.requests, use.token.user == "shop" ? 1u : 0u);
}

TEST_F(TokenAuthentication, EveryKindOfRevocationAppliesToTheNextRequest) {
    const std::string revoked = "token " + shop_.id() + " or its user has been revoked";
    for (const std::string& entry : {shop_.revocation(), std::string("name:shop")}) {
        ASSERT_EQ(outcome(numbered_secret(1)), "accepted");
        alter({{"revoked", entry}});
        EXPECT_EQ(outcome(numbered_secret(1)), revoked);
        alter({{"revoked", ""}});
        guard_.set_own({false, {}, {entry}});
        EXPECT_EQ(outcome(numbered_secret(1)), revoked);
        EXPECT_EQ(outcome(numbered_secret(2)), "accepted");
        guard_.set_own({});
    }
    alter({{"tokens", "-" + shop_.text()}});
    EXPECT_EQ(outcome(numbered_secret(1)), "the token is not known");
}

TEST_F(TokenAuthentication, TheNodeRejectsARequestWhoseTokenIsRevokedAfterItsHeader) {
    ASSERT_EQ(outcome(numbered_secret(1)), "accepted");
    alter({{"tokens", "-" + shop_.text()}, {"revoked", "+" + shop_.revocation()}});
    port::Request request = test::TestNode::order_of(port::Call::get, "key", "");
    request.user = &user_;
    const test::Answer answer = cluster_.call(1, request);
    ASSERT_TRUE(answer.failure);
    EXPECT_TRUE(answer.failure->error.detail.starts_with("token " + shop_.id())) << answer.failure->error.detail;
}

TEST_F(TokenAuthentication, TheMetadataNeedsTheNewFormatOnlyWhileItHasTokens) {
    EXPECT_EQ(ledger::format_of(guard_.agreed()), 1500u);
    EXPECT_TRUE(*ledger::decode_agreed(ledger::encode_agreed(guard_.agreed())) == guard_.agreed());
    alter({{"tokens", ""}, {"revoked", shop_.revocation()}});
    EXPECT_EQ(ledger::format_of(guard_.agreed()), 700u);
}

TEST(TokenExpiryWarnings, OnlyTheLastTokenOfAUserCountsUnlessItIsRevoked) {
    const TokenEntry sooner = numbered_token(1, "shop"), later = numbered_token(2, "shop", some_time_s + 100 * a_day_s);
    kit::ClusterSettings settings;
    settings.tokens = {sooner.text(), later.text()};
    const auto warning_at = [&settings](std::int64_t day) {
        const auto all = token_expiry_warnings(settings, WallTime{(some_time_s + day * a_day_s) * 1'000'000});
        return all.empty() ? "none" : all.front().substr(0, all.front().find(':'));
    };
    EXPECT_EQ(warning_at(0), "none");
    EXPECT_EQ(warning_at(69), "none");
    EXPECT_EQ(warning_at(70), "the last token of 'shop' expires within 30 days");
    EXPECT_EQ(warning_at(106), "the last token of 'shop' has expired");
    EXPECT_EQ(warning_at(107), "none");
    settings.revoked = {later.revocation()};
    EXPECT_EQ(warning_at(-1), "the last token of 'shop' expires within a day");
}

TEST(TokenExpiryWarnings, ManyUsersDoNotFloodTheStatus) {
    kit::ClusterSettings settings;
    for (int i = 0; i < 100; ++i)
        settings.tokens.push_back(numbered_token(0, kit::text("u", i), some_time_s - i).text());
    const auto warnings = token_expiry_warnings(settings, WallTime{(some_time_s - a_day_s) * 1'000'000});
    ASSERT_EQ(warnings.size(), 6u);
    EXPECT_TRUE(warnings.front().starts_with("the last token of 'u99'"));
    EXPECT_NE(warnings.back().find("100 users"), std::string::npos);
}

}  // namespace
}  // namespace ashlar::server
