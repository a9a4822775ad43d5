// Tests permissions, certificate revocations and rate limits in a cluster: which requests are admitted, and what is
// logged.
#include <gtest/gtest.h>

#include "access/guard.h"
#include "server/slow_log/calls.h"
#include "test_cluster.h"

namespace ashlar::test {
namespace {

port::User user_of(std::string name, std::string serial = "0A") {
    return {{std::move(name), std::move(serial), "authority"}, "10.0.0.9"};
}

class AccessControl : public testing::Test {
protected:
    explicit AccessControl(const ClusterOptions& options = {}) : cluster_(options) {
        for (std::uint32_t node = 1; node <= 3; ++node) secure(node, true);
        cluster_.run(seconds(1));
        EXPECT_TRUE(administer(new_table("carts")).ok());
    }
    void secure(std::uint32_t node, bool requires_tls) {
        cluster_.at(node).node->guard().set_own({requires_tls, {cluster_.at(node).name(), kit::text("B", node), ""}});
    }
    Answer administer(port::AdminCall call, const port::User& by = port::node_user(), std::uint32_t node = 1) {
        TestNode& at = cluster_.at(node);
        const port::Ticket ticket = at.ask({std::move(call), at.now.steady + seconds(10), {}, by});
        for (int i = 0; i < 1100; ++i) {
            if (auto answer = at.take(ticket)) return *answer;
            cluster_.run(milliseconds(10));
        }
        ADD_FAILURE() << "no answer";
        return {};
    }
    Answer alter(kit::SettingTexts settings, bool anyway = false) {
        return administer(port::AlterTable{"carts", std::move(settings), anyway});
    }
    Answer alter_cluster(kit::SettingTexts settings, bool anyway = false) {
        return administer(port::AlterCluster{std::move(settings), {}, anyway});
    }
    /// Returns the same User object every time for this user and node, as an open connection would. That matters
    /// because a node caches permissions in the object.
    const port::User& connection(const port::User& user, std::uint32_t node) {
        const std::string name =
            kit::text(node, ' ', user.name(), ' ', user.certificate.serial, user.is_node ? "!" : "");
        return connections_.try_emplace(name, port::User{user.certificate, user.address, user.is_node}).first->second;
    }
    Answer ask(const port::User& user, port::Call call, std::uint32_t node = 1, View table = "carts") {
        port::Request request = TestNode::order_of(call, "key", "value");
        request.table = table;
        request.user = &connection(user, node);
        if (call == port::Call::multi_get || call == port::Call::multi_put) request.items = {&item_, 1};
        return cluster_.call(node, request);
    }
    static bool is_refused(const Answer& answer) {
        return answer.failure && answer.failure->error.code == Code::not_authorized;
    }
    std::size_t logged(std::uint32_t node, View words) {
        const auto lines = cluster_.at(node).host->log().lines();
        return static_cast<std::size_t>(
            std::ranges::count_if(lines, [&](const auto& line) { return line.second.find(words) != View::npos; }));
    }
    const ledger::Agreed& agreed(std::uint32_t node = 1) { return cluster_.at(node).ledger->state().agreed; }

    std::map<std::string, port::User> connections_;
    TestCluster cluster_;
    const port::Item item_{"key", "value", {}};
};

TEST_F(AccessControl, AFastClockDoesNotDropTheRevocationOfACertificateThatIsStillValid) {
    constexpr std::int64_t day_s = 86'400;
    const std::string revocation = kit::text("serial:AB12:", cluster_.at(1).now.wall.us / 1'000'000 + 10 * day_s);
    ASSERT_TRUE(alter_cluster({{"revoked", "+" + revocation}}).ok());
    cluster_.at(1).now.wall = cluster_.at(1).now.wall + seconds(100 * day_s);
    cluster_.run(seconds(2));
    ASSERT_TRUE(alter({{"readers", "web"}}).ok());
    EXPECT_EQ(agreed().settings.revoked, kit::Names{revocation});
}

TEST_F(AccessControl, EachKindOfRequestIsRejectedWithoutItsReadOrWritePermission) {
    ASSERT_TRUE(alter({{"readers", "both,reader"}, {"writers", "both,writer"}, {"named-only", "true"}}).ok());
    using enum port::Call;
    for (const port::Call call : {get, put, remove, exists, multi_get, multi_put, scan, put_if}) {
        const bool writes = call == put || call == remove || call == multi_put || call == put_if;
        const bool reads = !writes || call == put_if;
        for (std::uint32_t node = 1; node <= 3; ++node) {
            EXPECT_TRUE(ask(user_of("both"), call, node).ok());
            EXPECT_EQ(is_refused(ask(user_of("reader"), call, node)), writes) << static_cast<int>(call);
            EXPECT_EQ(is_refused(ask(user_of("writer"), call, node)), reads) << static_cast<int>(call);
            EXPECT_TRUE(is_refused(ask(user_of("other"), call, node)));
            EXPECT_TRUE(is_refused(ask(port::User{}, call, node)));
            EXPECT_TRUE(ask(port::node_user(), call, node).ok());
            EXPECT_TRUE(ask(user_of("other"), call, node, "default").ok()) << "that one is open";
        }
    }
    EXPECT_EQ(ask(user_of("reader"), put).value(),
              "refused: 'reader' may not write to 'carts'. An administrator can grant access with: ashlar table grant "
              "carts reader "
              "write");
}

TEST_F(AccessControl, AGetThatExtendsTheTtlNeedsReadAndWritePermission) {
    ASSERT_TRUE(alter({{"readers", "both,reader"}, {"writers", "both,writer"}, {"named-only", "true"}}).ok());
    for (const std::string name : {"both", "reader", "writer"}) {
        const port::User user = user_of(name);
        port::Request request = TestNode::order_of(port::Call::get, "key");
        request.table = "carts";
        request.user = &user;
        request.item.touch = seconds(60);
        // The second request uses the cached permissions.
        for (int i = 0; i < 2; ++i) EXPECT_EQ(is_refused(cluster_.call(1, request)), name != "both") << name;
    }
}

TEST_F(AccessControl, GrantsStayWithATableThatIsRenamed) {
    ASSERT_TRUE(alter({{"readers", "web"}, {"named-only", "true"}}).ok());
    ASSERT_TRUE(ask(user_of("web"), port::Call::get).ok());
    ASSERT_TRUE(administer(port::RenameTable{"carts", "zebras"}).ok());
    for (std::uint32_t node = 1; node <= 3; ++node) {
        EXPECT_TRUE(ask(user_of("web"), port::Call::get, node, "zebras").ok());
        EXPECT_TRUE(is_refused(ask(user_of("other"), port::Call::get, node, "zebras")));
        EXPECT_TRUE(ask(user_of("other"), port::Call::get, node, "default").ok());
        EXPECT_EQ(logged(node, ": rename table 'carts' to 'zebras'"), 1u);
    }
    EXPECT_EQ(agreed().history.back().what, "rename table 'carts' to 'zebras'");

    ASSERT_TRUE(administer(new_table("open")).ok());
    EXPECT_NE(administer(port::RenameTable{"open", "zebras", "old"}).value().find("differ in --readers, --restricted"),
              std::string::npos);
    ASSERT_TRUE(administer(port::RenameTable{"open", "zebras", "old", true}).ok());
    EXPECT_EQ(agreed().history.back().what, "rename table 'open' to 'zebras'; rename table 'zebras' to 'old'");
    EXPECT_TRUE(ask(user_of("other"), port::Call::get, 2, "zebras").ok());
    EXPECT_TRUE(is_refused(ask(user_of("other"), port::Call::get, 2, "old")));
}

TEST_F(AccessControl, EachAdminCallNeedsItsPermission) {
    ASSERT_TRUE(alter_cluster({{"status", "status"},
                               {"operate", "operate"},
                               {"backup", "backup"},
                               {"administrators", "admin"},
                               {"readers", "read"},
                               {"named-only", "true"},
                               {"tables-named-only", "true"}})
                    .ok());
    server::ChangeRing pause;
    pause.ring.action = server::RingRequest::Action::pause;
    const std::pair<port::AdminCall, std::set<std::string>> calls[] = {
        {new_table("more"), {}},
        {port::AlterTable{"more", {{"ttl", "1h"}}}, {}},
        {port::RenameTable{"more", "most"}, {}},
        {port::DropTable{"more"}, {}},
        {port::AlterCluster{{{"status", "+more"}}}, {}},
        {server::ExplainKey{"carts", "key"}, {"read"}},
        {server::Scrub{}, {"operate"}},
        {server::Repair{"carts"}, {"operate"}},
        {server::CancelJob{1}, {"operate"}},
        {pause, {"operate"}},
        {server::ChangeRing{}, {"status", "operate", "backup"}},
        {server::CheckStop{}, {"status", "operate", "backup"}},
        {server::AskSlow{}, {"status", "operate", "backup"}},
        {port::AskUnnamed{}, {"status", "operate", "backup"}},
        {server::AskCheckpoint{7}, {"backup"}},
        {server::ReadCheckpoint{7, "file"}, {"backup"}}};
    for (const auto& [call, allowed] : calls) {
        for (const std::string name : {"nobody", "read", "status", "operate", "backup", "admin"})
            EXPECT_EQ(is_refused(administer(call, user_of(name))), name != "admin" && !allowed.contains(name))
                << name << " asks to " << call.need().what;
    }
}

TEST_F(AccessControl, RestrictingATableFailsAndNamesTheUsersThatWouldLoseAccess) {
    const port::User report = user_of("report");
    cluster_.at(2).node->guard().connected(cluster_.at(2).now, report);
    EXPECT_TRUE(alter({{"named-only", "true"}})
                    .value()
                    .starts_with("refused: this might deny access to report: access is tracked"));
    const Answer granted = alter({{"readers", "+wbe"}});
    EXPECT_EQ(granted.confirmation->members, 3u);
    EXPECT_EQ(granted.confirmation->notes,
              std::vector<std::string>{"granted, but no user named 'wbe' has connected recently. Known users: report"});
    for (const std::uint32_t node : {2u, 3u, 3u}) EXPECT_TRUE(ask(report, port::Call::get, node).ok());
    const port::UnnamedUses found = administer(port::AskUnnamed{}).unnamed.value();
    ASSERT_EQ(found.uses.size(), 1u);
    EXPECT_EQ(kit::text(found.uses[0].user, " ", found.uses[0].table, " ", found.uses[0].times), "report carts 3");
    EXPECT_EQ(logged(3, "'report' from 10.0.0.9 used the read permission on table carts"), 1u);
    EXPECT_EQ(alter({{"named-only", "true"}}).value(),
              "refused: this would deny access to report (read carts, 0s ago). Grant the permission first (ashlar "
              "table grant carts report "
              "read), or add --force");
    EXPECT_TRUE(ask(report, port::Call::get).ok());
    ASSERT_TRUE(alter({{"readers", "+report,-wbe"}}).ok());
    EXPECT_TRUE(administer(port::AskUnnamed{}).unnamed->uses.empty());
    ASSERT_TRUE(alter({{"named-only", "true"}}).ok());
    EXPECT_TRUE(ask(report, port::Call::get, 3).ok());
    EXPECT_TRUE(is_refused(ask(report, port::Call::put, 3)));
    ASSERT_TRUE(alter({{"named-only", "false"}}).ok());
    EXPECT_TRUE(ask(report, port::Call::put, 3).ok());
}

TEST_F(AccessControl, RestrictingAccessNeedsAllNodesReachableAndOnTlsAndAnAdminGrantForTheCaller) {
    secure(3, false);
    EXPECT_TRUE(
        alter({{"named-only", "true"}}, true).value().starts_with("refused: security.mode is off or both on node 3"));
    secure(3, true);
    const port::AlterCluster close{{{"named-only", "true"}}};
    EXPECT_EQ(administer(close, user_of("ann")).value(),
              "refused: you (ann) would no longer be an administrator: first run `ashlar cluster grant ann admin`, or "
              "add --force");
    cluster_.isolate(3);
    EXPECT_TRUE(
        administer(close).value().starts_with("refused: node 3 did not report which clients would lose access"));
    const Answer closed = alter_cluster(close.settings, true);
    EXPECT_EQ(closed.confirmation.value().unconfirmed, std::vector<std::string>{"node 3"});
    cluster_.isolate(3, false);
    cluster_.run(seconds(10));
    EXPECT_TRUE(is_refused(administer(port::DropTable{"carts"}, user_of("ann"), 3)));
    EXPECT_TRUE(administer(port::DropTable{"carts"}, port::node_user(), 3).ok());
}

TEST_F(AccessControl, GrantsLeaveTheRingUnchangedAndRevokingAllRestoresTheOlderMetadataFormat) {
    const Ring* const ring = &cluster_.at(2).node->ring();
    const Epoch epoch = ring->epoch;
    const std::uint64_t format = ledger::format_of(agreed());
    ASSERT_TRUE(alter({{"readers", "+web"}}).ok());
    ASSERT_TRUE(alter_cluster({{"status", "+prometheus"}}).ok());
    EXPECT_EQ(agreed(2).epoch().value, epoch.value + 2);
    EXPECT_EQ(&cluster_.at(2).node->ring(), ring);
    cluster_.at(3).restart();
    EXPECT_EQ(cluster_.at(3).node->ring().epoch, epoch);
    cluster_.run(seconds(3));
    EXPECT_TRUE(cluster_.put(3, "key", "value", all).ok());
    ASSERT_TRUE(administer(port::AlterCluster{{{"status", ""}}, {{"carts", {{"readers", "-web"}}}}}).ok());
    EXPECT_EQ(ledger::format_of(agreed()), format);
    EXPECT_TRUE(agreed().history.empty());
    EXPECT_EQ(cluster_.get(2, "key", all).value(), "value");
}

TEST_F(AccessControl, ARecreatedTableInheritsNoGrantsAndTheHistoryNamesWhoDroppedIt) {
    ASSERT_TRUE(alter({{"readers", "web"}}).ok());
    ASSERT_TRUE(alter_cluster({{"tables-named-only", "true"}}).ok());
    const port::User web = user_of("web");
    EXPECT_TRUE(ask(web, port::Call::get, 2).ok());
    ASSERT_TRUE(administer(port::DropTable{"carts"}, user_of("ann")).ok());
    EXPECT_EQ(administer(new_table("carts")).confirmation->notes,
              std::vector<std::string>{
                  "no user has access to 'carts' yet. To grant it: ashlar table grant carts USER read,write"});
    cluster_.run(seconds(1));
    EXPECT_TRUE(is_refused(ask(web, port::Call::get, 2)));
    const ledger::NotedChange& drop = agreed(3).history.at(agreed(3).history.size() - 2);
    EXPECT_EQ(drop.who + ": " + drop.what, "'ann' from 10.0.0.9: drop table 'carts'");
    EXPECT_EQ(logged(1, ": drop table 'carts'"), 1u);
}

TEST_F(AccessControl, ARevokedCertificateIsRejectedButItsRenewalIsAccepted) {
    const port::User stolen = user_of("web", "00AB12"), renewed = user_of("web", "AB13");
    EXPECT_TRUE(ask(stolen, port::Call::get, 2).ok());
    ASSERT_TRUE(alter_cluster({{"revoked", "+serial:ab12,+serial:CC:1000000000"}}).ok());
    EXPECT_EQ(agreed().settings.revoked, kit::Names{"serial:ab12"}) << "the other one has long ended";
    for (int again = 0; again < 2; ++again)
        EXPECT_EQ(
            ask(stolen, port::Call::get, 2).value(),
            "refused: this certificate of 'web' has been revoked: use the new files from `ashlar cert renew web`");
    EXPECT_TRUE(is_refused(administer(port::DropTable{"carts"}, stolen)));
    EXPECT_TRUE(ask(renewed, port::Call::get, 2).ok());
    cluster_.at(2).node->guard().set_own({true, {}, {"name:web"}});
    EXPECT_TRUE(is_refused(ask(renewed, port::Call::get, 2)));
    EXPECT_TRUE(ask(renewed, port::Call::get, 1).ok());
    EXPECT_EQ(alter_cluster({{"revoked", "+web"}}).failure->error.code, Code::invalid_request);
}

TEST_F(AccessControl, RevokingANodesCertificateNeedsForceAndFailsIfNoMajorityWouldRemain) {
    EXPECT_TRUE(alter_cluster({{"revoked", "+serial:B2"}})
                    .value()
                    .starts_with("refused: node 2 would be cut off from the cluster"));
    EXPECT_FALSE(alter_cluster({{"revoked", "+serial:B2,+name:node 3"}}, true).ok());
    EXPECT_TRUE(alter_cluster({{"revoked", "+serial:B2"}}, true).ok());
    EXPECT_FALSE(alter_cluster({{"revoked", "+serial:B3"}}, true).ok()) << "one after the other";
}

TEST_F(AccessControl, ARateLimitAppliesOnlyToItsTable) {
    ASSERT_TRUE(alter({{"requests-a-second", "20"}}).ok());
    TestNode& node = cluster_.at(1);
    const port::User loop = user_of("loop");
    const auto refused_of = [&](int requests, View table) {
        int refused = 0;
        for (int i = 0; i < requests; ++i) {
            port::Request request = TestNode::order_of(port::Call::get, "key");
            request.table = table;
            request.user = &loop;
            const auto answer = node.take(node.send(request));
            if (!answer || answer->ok()) continue;
            EXPECT_EQ(answer->failure->error.code, Code::overloaded);
            EXPECT_TRUE(answer->failure->retry_safe);
            EXPECT_EQ(answer->failure->retry_after, milliseconds(51));
            ++refused;
        }
        return refused;
    };
    EXPECT_EQ(refused_of(50, "carts"), 30);
    EXPECT_EQ(refused_of(50, "default"), 0);
    node.pass(milliseconds(500));
    EXPECT_EQ(refused_of(50, "carts"), 40);
}

TEST_F(AccessControl, AFloodOfRefusalsIsLoggedAsOneLinePerMinute) {
    ASSERT_TRUE(alter({{"named-only", "true"}}).ok());
    for (int i = 0; i < 500; ++i) ask(user_of("web"), port::Call::get);
    for (int i = 0; i < 500; ++i) ask(user_of(kit::text("user", i)), port::Call::get);
    EXPECT_EQ(logged(1, "may not read"), access::Audit::kinds_max);
    cluster_.run(seconds(61));
    EXPECT_EQ(logged(1, "refused 'web' from 10.0.0.9: may not read 'carts' (499 more in the last minute)"), 1u);
    EXPECT_EQ(logged(1, "401 more refusals"), 1u);
    cluster_.run(seconds(61));
    EXPECT_EQ(cluster_.at(1).node->guard().audit().due(), port::never) << "nothing is left to do";
}

TEST_F(AccessControl, ThrottlingAfterALargeBatchOutlastsAGrantButEndsWhenTheRateLimitChanges) {
    ASSERT_TRUE(alter({{"requests-a-second", "1"}}).ok());
    const port::User job = user_of("job");
    const std::vector<port::Item> items(100, item_);
    port::Request batch = TestNode::order_of(port::Call::multi_get, "key");
    batch.table = "carts";
    batch.items = items;
    batch.user = &job;
    ASSERT_TRUE(cluster_.call(1, batch).ok());
    ASSERT_TRUE(alter({{"readers", "+web"}}).ok());
    EXPECT_EQ(ask(job, port::Call::get).failure.value().retry_after, seconds(3)) << "not the whole debt of 99 s";
    ASSERT_TRUE(alter({{"requests-a-second", "1000"}}).ok());
    EXPECT_TRUE(ask(job, port::Call::get).ok());
}

TEST_F(AccessControl, TheChangeHistoryRecordsOnlySettingsWhoseValuesChanged) {
    ASSERT_TRUE(alter({{"readers", "old,web"}}).ok());
    ASSERT_TRUE(alter({{"readers", "new,web"}, {"ttl", "1h"}, {"read-only", "false"}}).ok());
    EXPECT_EQ(agreed().history.back().what, "alter table 'carts': ttl 1h (was 0s), readers +new,-old");
    ASSERT_TRUE(alter_cluster({{"status", "+x'; drop table 'carts"}}).ok());
    EXPECT_EQ(agreed().history.back().what, R"(alter the cluster: status +'x\'; drop table \'carts')");
    const std::vector<ledger::NotedChange> before = agreed().history;
    EXPECT_EQ(alter({{"readers", "+web"}}).confirmation.value().members, 3u);
    EXPECT_EQ(agreed().history, before);
    EXPECT_EQ(logged(1, "(nothing to change): alter table 'carts': readers +web"), 1u);
}

TEST_F(AccessControl, AChangeThatIsTooLongForTheChangeHistoryIsLoggedInFullOnEveryNode) {
    std::string readers = "first";
    for (int i = 100; i < 300; ++i) readers += kit::text(",service-", i);
    ASSERT_TRUE(administer(port::AlterTable{"carts", {{"readers", readers}}}, user_of("ann")).ok());
    cluster_.run(seconds(1));
    EXPECT_TRUE(agreed().history.back().what.ends_with(" (and 3 more lines in the audit log)"))
        << agreed().history.back().what;
    for (std::uint32_t node = 1; node <= 3; ++node) {
        EXPECT_EQ(logged(node, "changed by 'ann' from 10.0.0.9"), 4u);
        EXPECT_EQ(logged(node, ": alter table 'carts': readers +"), 4u);
        for (int i = 100; i < 300; ++i) EXPECT_EQ(logged(node, kit::text("+service-", i)), 1u) << i;
    }
}

TEST_F(AccessControl, RemovingTheLastGrantClearsTheChangeHistoryButIsLoggedOnEveryNode) {
    ASSERT_TRUE(alter({{"readers", "web"}}).ok());
    ASSERT_TRUE(alter({{"readers", "-web"}}).ok());
    ASSERT_TRUE(agreed().history.empty());
    for (std::uint32_t node = 1; node <= 3; ++node) EXPECT_EQ(logged(node, "alter table 'carts': readers -web"), 1u);
}

TEST_F(AccessControl, MembersWarnIfATableIsRestrictedWhileAMemberAcceptsPlaintextConnections) {
    const auto warned = [this] { return cluster_.at(1).node->guard().warnings().current(cluster_.at(1).now.steady); };
    secure(3, false);
    cluster_.run(seconds(6));
    EXPECT_TRUE(warned().empty()) << "nothing is restricted";
    secure(3, true);
    ASSERT_TRUE(alter({{"named-only", "true"}}).ok());
    secure(3, false);
    cluster_.run(seconds(30));
    ASSERT_EQ(warned().size(), 1u);
    EXPECT_EQ(warned()[0].node, "node 3");
    EXPECT_EQ(logged(1, "node 3 has security.mode set to both or off"), 1u);
    EXPECT_EQ(logged(3, "this node has security.mode set to both or off"), 1u);
    secure(3, true);
    cluster_.run(seconds(2));
    EXPECT_TRUE(warned().empty());
}

TEST(QuotedName, EscapesQuotesAndUnicodeControlCharactersAndCanBeUnquoted) {
    const std::string name = "a' from \\u202e\xe2\x80\xae\xc2\x9b\xc3\xa4";
    EXPECT_EQ(kit::quoted_name(name), "'a\\' from \\\\u202e\\u202e\\u009b\xc3\xa4'");
    EXPECT_EQ(kit::unquoted_name(access::user_words(user_of(name))), name);
    EXPECT_EQ(kit::unquoted_name("'CORP\\ann O'Neil' from 10.0.0.9"), "CORP\\ann O'Neil") << "of an earlier release";
    EXPECT_EQ(kit::unquoted_name("an anonymous client from 10.0.0.9"), "");
}

}  // namespace
}  // namespace ashlar::test
