// Tests the rules that keep a change of a table from harming a data centre by mistake.
#include "ring/table_rules.h"

#include <gtest/gtest.h>

#include "kit/replica_counts.h"
#include "kit/setting_text.h"
#include "test_cluster.h"

namespace ashlar::test {
namespace {

class TableRules : public testing::Test {
protected:
    TableRules() {
        for (std::uint64_t node = 1; node <= 6; ++node)
            ring_.members.push_back(Member{NodeId{node}, node <= 3 ? "east" : "west", "rack1", 1});
    }
    static Replication replication(View text) {
        Replication out;
        EXPECT_TRUE(kit::Form<Replication>::read(text, 0, out)) << text;
        return out;
    }
    static port::Table table(View replicas, Level level = Level::quorum) {
        port::Table out;
        out.replication = replication(replicas);
        out.read = out.write = {level, 0};
        return out;
    }
    bool omits(View now, View asked) const { return !ring::check_none_omitted(ring_, table(now), replication(asked)); }
    bool allows(const port::Table& now, const port::Table& then, bool force = false) const {
        return ring::check_levels(replicator_, ring_, now, then, force).has_value();
    }

    Ring ring_;
    datacentre_aware::DatacentreAware replicator_;
};

TEST_F(TableRules, ADataCentreWithCopiesMustBeListed) {
    EXPECT_TRUE(omits("east=3,west=2", "east=3"));
    EXPECT_TRUE(omits("east=3,west=2", "east=3,West=3"));
    EXPECT_TRUE(omits("east=3,west=2", "east=3,West=0"));
    EXPECT_TRUE(omits("3", "east=3"));
    EXPECT_FALSE(omits("east=3,west=2", "east=3,west=0"));
    EXPECT_FALSE(omits("east=3,west=2", "east=1,west=1,north=3"));
    EXPECT_FALSE(omits("east=3,west=2", "2"));
}

TEST_F(TableRules, ADataCentreWithoutCopiesMayBeOmitted) {
    EXPECT_FALSE(omits("east=3", "east=2"));
    EXPECT_FALSE(omits("east=3,gone=3", "east=3"));
    for (Member& member : ring_.members) member.capacity = member.datacentre == "west" ? 0 : 1;
    EXPECT_FALSE(omits("3", "east=3"));
}

TEST_F(TableRules, CountsOfZeroAreNotStored) {
    EXPECT_EQ(*kit::without_zero_counts(replication("west=0,east=3")), replication("east=3"));
    EXPECT_EQ(*kit::without_zero_counts(replication("3")), replication("3"));
    EXPECT_FALSE(kit::without_zero_counts(replication("east=0,west=0")));
    EXPECT_FALSE(kit::without_zero_counts(replication("east=3,west=0,west=3")));
}

TEST_F(TableRules, ALevelThatStopsWorkingInADataCentreNeedsForce) {
    const port::Table both = table("3", Level::local_quorum), east = table("east=3", Level::local_quorum);
    EXPECT_FALSE(allows(both, east));
    EXPECT_FALSE(allows(table("east=3"), east));
    EXPECT_TRUE(allows(both, east, true));
    EXPECT_TRUE(allows(both, table("east=3")));
    EXPECT_TRUE(allows(east, table("east=2", Level::local_one))) << "the west could not use the table before either";
}

TEST_F(TableRules, ALevelThatWorksNowhereCannotBeForced) {
    EXPECT_FALSE(allows(table("3"), table("east=3", Level::each_quorum), true));
    EXPECT_FALSE(allows(table("3"), table("north=3"), true));
}

TEST_F(TableRules, TheNotesCountTheCopiesThatTheRingCanHold) {
    const auto notes = ring::replication_notes(replicator_, ring_, replication("2"), replication("east=5,north=3"));
    ASSERT_EQ(notes.size(), 2u);
    EXPECT_EQ(notes[0], "copies of each key: 4 (east=2, west=2) before, 3 (east=3, west=0) after");
    EXPECT_NE(notes[1].find("'north'"), std::string::npos);
    EXPECT_EQ(ring::replication_notes(FirstMembers(), ring_, replication("3"), replication("4")),
              std::vector<std::string>{"copies of each key: 3 before, 4 after"});
}

}  // namespace
}  // namespace ashlar::test
