// Tests who may write to a mirror's target table, and how the table's lag is computed from the progress records.
#include <gtest/gtest.h>

#include "clients/cli/connection/context.h"
#include "kit/copy_id.h"
#include "request/admin/mirror_role.h"
#include "request/versions/client_context.h"
#include "server/mirrors/table_lag.h"
#include "test_cluster.h"

namespace ashlar::server {
namespace {

using test::Answer, test::TestNode;

class MirrorTarget : public testing::Test {
protected:
    port::Table alter(kit::SettingTexts settings) {
        const Answer answer = node_.administer({port::AlterTable{"default", std::move(settings)}});
        EXPECT_TRUE(answer.ok()) << answer.value();
        return answer.table.value_or(port::Table{});
    }
    std::optional<Code> refusal(const port::Mirroring& mirroring, port::Call call = port::Call::put) {
        port::Request request = TestNode::order_of(call, "key", "value");
        request.mirroring = mirroring;
        const Answer answer = node_.call(request);
        return answer.failure ? std::optional(answer.failure->error.code) : std::nullopt;
    }
    static port::Mirroring mirror(std::uint32_t term, WallTime until = {}) { return {until, term, true, false, false}; }

    TestNode node_;
};

TEST_F(MirrorTarget, AcceptsWritesOnlyFromAMirrorWithAnUnexpiredLease) {
    alter({{"mirror-target", "true"}});
    EXPECT_EQ(refusal({}), Code::invalid_request);
    EXPECT_EQ(refusal({}, port::Call::remove), Code::invalid_request);
    EXPECT_EQ(refusal({}, port::Call::get), std::nullopt);
    EXPECT_EQ(refusal(mirror(0, node_.now.wall + seconds(5))), std::nullopt);
    EXPECT_EQ(refusal(mirror(0, WallTime{node_.now.wall.us - 1})), Code::conflict);
}

TEST_F(MirrorTarget, RejectsWritesFromAPreFailoverMirrorEvenAfterTheTableBecomesATargetAgain) {
    alter({{"mirror-target", "true"}});
    const port::Table promoted = alter({{"promoted", "true"}});
    EXPECT_FALSE(promoted.mirror_target);
    node_.restart();
    EXPECT_EQ(refusal({}), std::nullopt);
    EXPECT_EQ(refusal(mirror(0)), Code::conflict);
    EXPECT_EQ(refusal(mirror(promoted.mirror_term)), Code::conflict);
    EXPECT_EQ(alter({{"promoted", "true"}}).mirror_term, promoted.mirror_term);

    alter({{"mirror-target", "true"}, {"promoted", "false"}});
    EXPECT_EQ(refusal(mirror(0)), Code::conflict);
    EXPECT_EQ(refusal(mirror(promoted.mirror_term)), std::nullopt);
    EXPECT_EQ(alter({{"mirror-target", "false"}}).mirror_term, 0u) << "a downgrade must be possible again";
}

/// Three nodes whose serial table `default` is a mirror target.
class RecordRemoval : public testing::Test {
protected:
    void SetUp() override {
        port::CreateTable records = test::new_table(std::string(kit::mirror_records_table));
        records.table.resolver = "serial";
        ASSERT_TRUE(is_done_after(seconds(1), 1, cluster_.at(1).ask({records})));
        const port::AlterTable alter{"default", {{"mirror-target", "true"}}};
        ASSERT_TRUE(is_done_after(seconds(1), 1, cluster_.at(1).ask({alter})));
    }
    port::Ticket remove(std::uint32_t node, bool is_mirror = false) {
        port::Request request = TestNode::order_of(port::Call::remove, "default/1/1");
        request.table = kit::mirror_records_table;
        request.mirroring.is_mirror = is_mirror;
        request.deadline = cluster_.at(node).now.steady + seconds(5);
        return cluster_.at(node).send(request);
    }
    bool is_done_after(Duration time, std::uint32_t node, port::Ticket ticket) {
        cluster_.run(time);
        const auto answer = cluster_.at(node).take(ticket);
        return answer && answer->ok();
    }

    test::TestCluster cluster_{test::ClusterOptions{.resolver = "serial"}};
};

TEST_F(RecordRemoval, ReturnsOnlyWhenTheLastCopiesAreNoLongerInTheFutureEvenIfItIsRetriedElsewhere) {
    const port::Ticket first = remove(1);
    cluster_.run(milliseconds(200));
    const port::Ticket retry = remove(2);
    EXPECT_TRUE(is_done_after(milliseconds(200), 3, remove(3, true))) << "the clean-up after a promotion must not wait";
    EXPECT_FALSE(is_done_after(Duration{kit::mirror_lead.us - 500'000}, 1, first));
    EXPECT_FALSE(cluster_.at(2).take(retry));
    EXPECT_TRUE(is_done_after(milliseconds(400), 1, first));
    EXPECT_TRUE(is_done_after(milliseconds(100), 2, retry));
    EXPECT_TRUE(cluster_.put(3, "key", "value").ok());
}

TEST_F(RecordRemoval, InTheNameOfAMirrorDoesNotPromoteTheTable) {
    EXPECT_TRUE(is_done_after(milliseconds(500), 1, remove(1, true)));
    EXPECT_FALSE(cluster_.put(1, "key", "value").ok());
}

TEST(MirrorRole, ACallerCannotSetTheTermThatFencesOffOldMirrors) {
    port::Table table;
    table.mirror_target = true;
    table.mirror_term = 7;
    ASSERT_TRUE(request::update_mirror_role({}, Epoch{3}, table));
    EXPECT_EQ(table.mirror_term, 0u);
}

ShareProgress share_at(View share, int synced_s, int generation = 1, View more = "") {
    const std::string record = std::string("{\"share\":\"") + std::string(share) +
                               "\",\"synced_us\":" + std::to_string(synced_s * 1'000'000) +
                               ",\"generation\":" + std::to_string(generation) + std::string(more) + "}";
    return parse_progress(record).value();
}

/// Returns the lag in seconds when the wall clock reads 100 s, or -1 if the lag is unknown.
std::int64_t lag_s_at_100(const std::vector<ShareProgress>& shares, int steady_s = 0) {
    const auto lag = lag_of_shares(shares, WallTime{100'000'000}, Instant{steady_s * 1'000'000}).lag;
    return lag ? lag->us / 1'000'000 : -1;
}

TEST(MirrorLag, EqualsTheLagOfTheSlowestKeyRangeAndIsUnknownUntilEveryRangeReportsProgress) {
    EXPECT_EQ(lag_s_at_100({}), -1);
    EXPECT_EQ(lag_s_at_100({share_at("1/2", 98)}), -1);
    EXPECT_EQ(lag_s_at_100({share_at("1/2", 98), share_at("2/2", 0)}), -1);
    EXPECT_EQ(lag_s_at_100({share_at("1/2", 98), share_at("3/4", 90), share_at("4/4", 95)}), 10);
    EXPECT_EQ(lag_s_at_100({share_at("1/1", 98, 1, ",\"incomplete\":true")}), -1);
}

TEST(MirrorLag, IgnoresAProgressRecordOnceNewerRecordsCoverAllItsKeys) {
    EXPECT_EQ(lag_s_at_100({share_at("1/1", 10), share_at("1/2", 98, 2)}), 90);
    EXPECT_EQ(lag_s_at_100({share_at("1/1", 10), share_at("1/2", 98, 2), share_at("2/2", 97, 3)}), 3);
}

TEST(MirrorLag, GrowsEvenIfTheProgressRecordHasAFutureTimestamp) {
    EXPECT_EQ(lag_s_at_100({share_at("1/1", 2000, 1, ",\"lag_us\":2000000")}, 30), 32);
}

TEST(MirrorLag, IncludesTheLagOfUpstreamMirrors) {
    EXPECT_EQ(lag_s_at_100({share_at("1/1", 98, 1, ",\"upstream_lag_us\":15000000")}), 17);
    EXPECT_EQ(lag_s_at_100({share_at("1/1", 2000, 1, ",\"upstream_lag_us\":15000000")}, 30), 45);
    EXPECT_EQ(lag_s_at_100({share_at("1/1", 98, 1, ",\"upstream_unknown\":true")}), -1);
}

TEST(MirrorContext, TheCommandDecodesTheCausalContextsThatANodeEncodes) {
    const Dot dot{{NodeId{7}, 1, 0}, 5};
    kit::CausalContext written;
    written.add(dot);
    for (const Bytes& causal : {Bytes(), kit::CausalContext().encoded(), written.encoded()}) {
        for (const std::int64_t stamp_us : {0, 99}) {
            Bytes context;
            request::wrap_context({TableId{0x64636261}, 0x68676665, "key"}, {causal, WallTime{stamp_us}}, context);
            const auto opened = cli::opened_context(context);
            ASSERT_TRUE(opened);
            const bool is_written = !request::saw_nothing(causal);
            EXPECT_EQ(opened->has_history(), is_written || stamp_us != 0);
            EXPECT_EQ(opened->last_dots(), is_written ? std::vector{dot} : std::vector<Dot>());
            EXPECT_EQ(opened->table_id, "abcd");
            EXPECT_EQ(opened->resolver_tag, "efgh");
            EXPECT_EQ(opened->stamp_us, stamp_us);
        }
    }
    for (const View damaged : {"", "\3short", "-a context of an unknown format-"})
        EXPECT_FALSE(cli::opened_context(damaged));
}

TEST(MirrorLag, AMirrorThatIsFarBehindOrIncompleteIsAProblem) {
    EXPECT_EQ(mirror_problem({"t", seconds(60)}), "");
    EXPECT_NE(mirror_problem({"t", seconds(70)}).find("behind"), std::string::npos);
    EXPECT_NE(mirror_problem({"t", {}}).find("not completed"), std::string::npos);
}

TEST(MirrorLag, ReportsAStoppedMirrorAndRejectsMalformedProgressRecords) {
    EXPECT_TRUE(lag_of_shares(std::vector{share_at("1/1", 98, 1, ",\"stop\":\"why\"")}, {}, {}).is_stopped);
    EXPECT_FALSE(lag_of_shares(std::vector{share_at("1/1", 98, 1, ",\"stop\":\"\"")}, {}, {}).is_stopped);
    for (const View text : {"", "{}", "{\"share\":\"3/2\"}", "{\"share\":\"1/0\"}", "{\"share\":\"1/99999999999\"}"})
        EXPECT_FALSE(parse_progress(text)) << text;
}

}  // namespace
}  // namespace ashlar::server
