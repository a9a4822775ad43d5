// Tests the choice of the local address that has a route to the seeds, with simulated DNS and routes.
#include "host/net/own_address.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>

namespace ashlar::host {
namespace {

using Names = std::map<std::string, std::vector<std::string>>;

/// Simulates the routes of two networks: 10.0.0.0/24 for clients, and 10.1.0.0/24 with fd01::/16 between the nodes.
std::string route_to(const std::string& address) {
    for (const auto& [net, own] :
         std::map<std::string, std::string>{{"10.0.0.", "10.0.0.1"}, {"10.1.0.", "10.1.0.1"}, {"fd01::", "fd01::1"}})
        if (address.starts_with(net)) return own;
    return {};
}

SeedRoutes routes(Names names) {
    return SeedRoutes(
        {"10.0.0.1", "10.1.0.1", "fd01::1"},
        [names = std::move(names)](const std::string& name) -> Result<std::vector<std::string>> {
            const auto found = names.find(name);
            if (found == names.end()) return fail(Code::unavailable, "no such name");
            return found->second;
        },
        route_to);
}

TEST(SeedRoutes, ChoosesTheLocalAddressWithARouteToAnotherSeed) {
    SeedRoutes all = routes({{"n1", {"10.0.0.1", "10.1.0.1"}}, {"n2", {"10.1.0.2"}}});
    EXPECT_TRUE(all.find({"n1:7314", "n2:7314"}));
    EXPECT_EQ(all.best(), "10.1.0.1");
    EXPECT_TRUE(all.missing().empty());
}

TEST(SeedRoutes, WithoutARouteToAnySeedChoosesItsOwnSeedAddressOrElseItsFirstAddress) {
    SeedRoutes all = routes({{"n1", {"10.1.0.1"}}});
    EXPECT_FALSE(all.find({"n1:7314", "n2:7314"}));
    EXPECT_EQ(all.missing(), std::vector<std::string>{"n2:7314"});
    EXPECT_EQ(all.best(), "10.1.0.1") << "that of the seed which is this node";
    SeedRoutes none = routes({});
    EXPECT_FALSE(none.find({"n2:7314"}));
    EXPECT_EQ(none.best(), "10.0.0.1");
}

TEST(SeedRoutes, ChoosesIpv4OrIpv6ByWhichReachesMoreSeeds) {
    SeedRoutes all = routes({{"n2", {"fd01::2", "10.1.0.2"}}, {"n3", {"10.1.0.3"}}});
    EXPECT_TRUE(all.find({"n2:7314", "n3:7314"}));
    EXPECT_EQ(all.best(), "10.1.0.1");
    SeedRoutes six = routes({{"fd01::2", {"fd01::2"}}});
    EXPECT_TRUE(six.find({"[fd01::2]:7314"}));
    EXPECT_EQ(six.best(), "fd01::1");
}

TEST(SeedRoutes, ALoopbackSeedIsNotReportedAsUnreachable) {
    SeedRoutes all = routes({{"127.0.0.1", {"127.0.0.1"}}});
    EXPECT_FALSE(all.find({"127.0.0.1:7314"}));
    EXPECT_TRUE(all.missing().empty());
}

TEST(OwnAddress, TheSourceAddressForReachingALocalAddressIsThatSameAddress) {
    EXPECT_EQ(address_towards("127.0.0.1"), "127.0.0.1");
    EXPECT_EQ(address_towards("no address"), "");
    for (const std::string& own : machine_addresses()) {
        EXPECT_FALSE(own.starts_with("127.") || own == "::1" || own.starts_with("fe80:")) << own;
        EXPECT_EQ(address_towards(own), own);
    }
}

}  // namespace
}  // namespace ashlar::host
