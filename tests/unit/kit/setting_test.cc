// Tests the text form of settings. The cluster metadata stores these texts, so each value must have exactly one text.
#include <gtest/gtest.h>

#include "kit/revocation.h"
#include "kit/rights.h"
#include "kit/setting_text.h"

namespace ashlar::kit {
namespace {

std::string after(const SettingTexts& texts, TableSettings table = {}) {
    const auto applied = apply_texts(table_settings, texts, table, "--");
    return applied ? text_of(*setting_named(table_settings, texts.begin()->first), table) : applied.error().detail;
}

TEST(SettingText, EachValueHasOneCanonicalText) {
    for (const auto& [name, typed, written] :
         std::initializer_list<std::array<const char*, 3>>{{"replicas", "+03", "3"},
                                                           {"replicas", "west=2, east=3", "east=3,west=2"},
                                                           {"ttl", "90 min", "1h30m"},
                                                           {"ttl", "1w", "7d"},
                                                           {"ttl", "0", "0s"},
                                                           {"read", "2", "2"},
                                                           {"write", "each_quorum", "each_quorum"},
                                                           {"named-only", "true", "true"},
                                                           {"requests-a-second", "500", "500"},
                                                           {"readers", "bob, ann,bob", "ann,bob"},
                                                           {"readers", "spiffe://shop/web", "spiffe://shop/web"},
                                                           {"readers", "", ""}}) {
        EXPECT_EQ(after({{name, typed}}), written) << name << " " << typed;
        EXPECT_EQ(after({{name, written}}), written);
    }
}

TEST(SettingText, EverySettingParsesTheTextOfItsDefault) {
    for (const auto& row : table_settings) {
        TableSettings table;
        EXPECT_TRUE(apply_texts(table_settings, {{std::string(row.name), text_of(row, {})}}, table)) << row.name;
        EXPECT_EQ(table, TableSettings{}) << row.name;
    }
    for (const NamedRight& right : named_rights) {
        ClusterSettings cluster;
        ASSERT_TRUE(apply_texts(cluster_settings, {{std::string(right.setting), "+ann"}}, cluster));
        EXPECT_EQ(cluster.*right.in_cluster, Names{"ann"}) << right.name;
    }
}

TEST(SettingText, PlusAndMinusPrefixesEditAListAndInvalidValuesGetAClearError) {
    TableSettings table;
    table.readers = {"ann", "bob"};
    EXPECT_EQ(after({{"readers", "+cid,-ann,-nobody,+bob"}}, table), "bob,cid");
    for (const char* wrong : {"+cid,dora", "cid,+dora", "a,,b", "+-x", "a\nb"})
        EXPECT_TRUE(after({{"readers", wrong}}, table).starts_with("--readers ")) << wrong;
    EXPECT_TRUE(after({{"ttl", "500ms"}}).starts_with("--ttl 500ms is not a duration in whole seconds"));
    EXPECT_EQ(after({{"requests-a-second", "-1"}}), "--requests-a-second -1 is not a whole number from 0 to 10000000");
    EXPECT_EQ(after({{"colour", "red"}}), "this version has no setting 'colour'");
}

TEST(Revocations, ASerialNumberMatchesInAnyNotationButOnlyForItsIssuer) {
    const Revocations list({"serial:00ab", Revocation{{}, "1", 0, Revocation::hash_of("first")}.entry(), "name:web"});
    EXPECT_TRUE(list.has({"any", "AB", "any"}));
    EXPECT_FALSE(list.has({"any", "AB0", "any"}));
    EXPECT_TRUE(list.has({"any", "01", "first"}));
    EXPECT_FALSE(list.has({"any", "01", "second"}));
    EXPECT_TRUE(list.has({"web", "77", "any"}));
    EXPECT_FALSE(list.has({}));
    for (const char* wrong : {"web", "name:", "serial:", "serial:xyz", "serial:AB:12:34"})
        EXPECT_FALSE(Revocation::read(wrong)) << wrong;
}

TEST(GrantCommand, QuotesTheUserNameForTheShell) {
    EXPECT_EQ(grant_command("Ann O'Neil", right::read | right::write, "carts"),
              R"(ashlar table grant carts 'Ann O'\''Neil' read,write)");
}

}  // namespace
}  // namespace ashlar::kit
