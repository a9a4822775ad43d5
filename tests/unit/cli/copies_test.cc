// How many replicas of a table there are nodes for.
#include "settings/replica_count.h"

#include <gtest/gtest.h>

namespace ashlar::cli {
namespace {

thrift::TableDescription asks(std::int32_t replicas, std::map<std::string, std::int32_t> per_datacentre = {}) {
    thrift::TableDescription out;
    out.replicas = replicas;
    for (const auto& [name, count] : per_datacentre) {
        thrift::ReplicationEntry& entry = out.per_datacentre.emplace_back();
        entry.datacentre = name;
        entry.replicas = count;
    }
    return out;
}

std::string told(const thrift::TableDescription& table, const std::optional<RingNodes>& nodes) {
    return text_of(copies_of(table, nodes));
}

TEST(Copies, ATableThatAsksForMoreThanThereAreNodesSaysSo) {
    const RingNodes three{{{"dc1", 3}}};
    EXPECT_EQ(told(asks(3), three), "3");
    EXPECT_EQ(told(asks(4), three), "3 of 4");
    EXPECT_EQ(told(asks(4), std::nullopt), "4") << "nobody says how many there are";
}

TEST(Copies, DataCentresAreCountedApartWhereTheReplicatorDoes) {
    const RingNodes together{{{"dc1", 3}, {"dc2", 2}}, false};
    const RingNodes apart{{{"dc1", 3}, {"dc2", 2}}, true};
    EXPECT_EQ(told(asks(4), together), "4");
    EXPECT_EQ(told(asks(3), apart), "dc1=3,dc2=2 of 3");
    EXPECT_EQ(told(asks(0, {{"dc1", 2}, {"dc3", 1}}), apart), "dc1=2,dc3=0 of 1");
}

}  // namespace
}  // namespace ashlar::cli
