// Tests that exports and backups record, compare and restore every table setting, and never drop one silently.
#include <gtest/gtest.h>

#include "ashlar_constants.h"
#include "setting_facts.h"
#include "settings/table_facts.h"

namespace ashlar::cli {
namespace {

namespace json = boost::json;

thrift::TableDescription table() {
    thrift::TableDescription out;
    out.name = "orders";
    out.replicas = 3;
    out.resolver = "crdt";
    out.read_level = out.write_level = thrift::g_ashlar_constants.LEVEL_QUORUM;
    out.__set_owners_only(false);
    out.__set_blind_puts(true);
    return out;
}

TEST(TableSettings, ComparingTwoTablesNamesEverySettingThatDiffers) {
    const thrift::TableDescription usual = table();
    EXPECT_EQ(differences(usual, json_settings(usual)), "");
    thrift::TableDescription strict = table();
    strict.owners_only = true;
    strict.blind_puts = false;
    thrift::ReplicationEntry east;
    east.datacentre = "east";
    east.replicas = 2;
    strict.per_datacentre = {east};
    EXPECT_EQ(differences(strict, json_settings(strict)), "");
    EXPECT_EQ(
        differences(usual, json_settings(strict)),
        "per_datacentre {} instead of {\"east\":2}, owners_only false instead of true, blind_puts true instead of "
        "false");
    EXPECT_EQ(
        differences(strict, json_settings(usual)),
        "per_datacentre {\"east\":2} instead of {}, owners_only true instead of false, blind_puts false instead of "
        "true");
}

TEST(TableSettings, AnUnknownSettingIsReported) {
    json::object later = json_settings(table());
    later["compression"] = "zstd";
    EXPECT_NE(differences(table(), later).find("without compression \"zstd\", which is unknown to ashlar"),
              std::string::npos);
    EXPECT_TRUE(request_from(later, "orders"));
}

TEST(TableSettings, ASettingOfTheWrongTypeIsRejected) {
    for (const char* name : {"owners_only", "blind_puts", "per_datacentre"}) {
        json::object odd = json_settings(table());
        odd[name] = "yes";
        auto request = request_from(odd, "orders");
        ASSERT_FALSE(request) << name;
        EXPECT_NE(request.failure().sentence.find(name), std::string::npos);
    }
}

TEST(TableSettings, AnExportRecordsThatATableIsRestrictedButOmitsItsGrants) {
    thrift::TableDescription closed = table();
    closed.settings = facts_of({{"named-only", "true"}, {"readers", "web"}, {"requests-a-second", "500"}});
    const json::object written = json_settings(closed);
    EXPECT_EQ(json::serialize(written),
              R"({"name":"orders","replicas":3,"resolver":"crdt","ttl_s":0,"read":"quorum","write":"quorum",)"
              R"("named_only":true,"requests_a_second":500})");
    const kit::SettingTexts again = request_from(written, "orders")->settings;
    EXPECT_EQ(again.at("named-only"), "true");
    EXPECT_EQ(again.at("requests-a-second"), "500");
    EXPECT_FALSE(again.contains("readers"));
}

}  // namespace
}  // namespace ashlar::cli
