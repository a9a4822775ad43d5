// The parts of a command line: endpoints, times, levels, tables.
#include <gtest/gtest.h>

#include <limits>
#include <optional>

#include "arguments/argument_values.h"
#include "arguments/duration.h"
#include "ashlar_constants.h"
#include "connection/library.h"
#include "import/options.h"
#include "kit/nearest.h"
#include "settings/calls.h"

namespace ashlar::cli {
namespace {

TEST(Endpoints, ReadsHostsNamesAndVersionSix) {
    auto all = parse_endpoints("127.0.0.1:7000,[::1]:7001,node", 7311);
    ASSERT_TRUE(all);
    EXPECT_EQ(*all, (std::vector<Endpoint>{{"127.0.0.1", 7000}, {"::1", 7001}, {"node", 7311}}));
    EXPECT_EQ((*all)[1].text(), "[::1]:7001");
}

TEST(Endpoints, MayHaveBlanksBetween) {
    auto all = parse_endpoints(" a:1, b:2 ,\tc ", 7311);
    ASSERT_TRUE(all);
    EXPECT_EQ(*all, (std::vector<Endpoint>{{"a", 1}, {"b", 2}, {"c", 7311}}));
}

TEST(Endpoints, RefusesWhatIsUnclear) {
    for (const char* bad :
         {"", ",", "a,", ":7000", "a:", "a:0", "a:65536", "a:7x", "::1", "[::1", "[::1]x", "[]:1", "[::1]:"}) {
        EXPECT_FALSE(parse_endpoints(bad, 7311)) << bad;
    }
}

TEST(Durations, HaveUnitsAndBounds) {
    EXPECT_EQ(parse_milliseconds("250"), 250);
    EXPECT_EQ(parse_milliseconds("2s"), 2000);
    EXPECT_EQ(kit::read_seconds("90"), 90);
    EXPECT_EQ(kit::read_seconds("7d"), 7 * 86'400);
    EXPECT_EQ(kit::read_seconds("2000ms"), 2);
    EXPECT_FALSE(kit::read_seconds("1500ms")) << "a part of a second would be lost";
    EXPECT_EQ(kit::read_seconds("1h30m"), 5400);
    EXPECT_EQ(kit::read_seconds("1 h 30 min"), 5400) << "as the configuration writes it";
    EXPECT_EQ(parse_milliseconds("010"), 10);
    for (const char* bad : {"", "s", "-1", "1.5s", "1y", "1h30", "30m1h", "1h1h", "1h-1m", "99999999999999999999",
                            "9223372036854775807d", "100000000000d9223372036854775807ms"}) {
        EXPECT_FALSE(parse_milliseconds(bad)) << bad;
    }
}

TEST(Durations, AreWrittenAsTheyAreRead) {
    EXPECT_EQ(kit::written_seconds(5400), "1h30m");
    for (std::int64_t seconds : {0, 1, 59, 60, 3601, 86'400, 694'861}) {
        EXPECT_EQ(kit::read_seconds(kit::written_seconds(seconds)), seconds);
    }
}

TEST(Sizes, HaveUnitsOf1024) {
    for (auto [text, bytes] : std::initializer_list<std::pair<const char*, std::int64_t>>{
             {"500", 500}, {"64k", 65536}, {"64K", 65536}, {"64 KiB", 65536}, {"4M", 4 << 20}, {"1G", 1 << 30}}) {
        EXPECT_EQ(parse_bytes(text), bytes) << text;
    }
    for (const char* bad : {"", "k", "-1", "64m", "1.5M", "0x10", "9223372036854775807k"})
        EXPECT_FALSE(parse_bytes(bad)) << bad;
}

TEST(Numbers, AreDecimalAndInBounds) {
    EXPECT_EQ(parse_number("010"), 10) << "no octal";
    EXPECT_EQ(parse_number("+7"), 7);
    EXPECT_EQ(parse_number("-9223372036854775808", std::numeric_limits<std::int64_t>::min()),
              std::numeric_limits<std::int64_t>::min());
    EXPECT_EQ(parse_number("32", 1, 32), 32);
    for (const char* bad : {"", "-1", "0x10", "1e3", "1 ", " 1", "+-1", "++1", "9223372036854775808", "ten"})
        EXPECT_FALSE(parse_number(bad)) << bad;
    EXPECT_FALSE(parse_number("33", 1, 32));
}

TEST(Slips, AreNamedByTheNearestWord) {
    const std::vector<std::string> verbs = {"get", "put", "remove", "status", "table"};
    EXPECT_EQ(kit::nearest("gte", verbs, 1), "get");
    EXPECT_EQ(kit::nearest("stauts", verbs, 1), "status");
    EXPECT_EQ(kit::nearest("tables", verbs, 2), "table");
    for (const char* far : {"", "x", "frobnicate", "snapshot"}) EXPECT_EQ(kit::nearest(far, verbs, 2), "") << far;
    EXPECT_EQ(kit::nearest(std::string(100'000, 'g'), verbs), "");
}

TEST(Options, LevelByNameOrNumber) {
    const auto& is = thrift::g_ashlar_constants;
    for (const char* name :
         {"one", "two", "three", "quorum", "all", "local_one", "local_quorum", "each_quorum", "any"}) {
        auto level = level_of(name);
        ASSERT_TRUE(level) << name;
        EXPECT_EQ(level_name(*level, 0), name);
    }
    EXPECT_EQ(level_of("quorum"), is.LEVEL_QUORUM);
    EXPECT_EQ(level_of("any"), is.LEVEL_ANY);
    EXPECT_EQ(level_of("one"), is.LEVEL_ONE);
    EXPECT_FALSE(level_of("most"));
    EXPECT_FALSE(level_of(""));
    thrift::RequestOptions out;
    EXPECT_FALSE(finish_consistency({"2", "", {}, false}, out));
    EXPECT_EQ(out.consistency.level, is.LEVEL_COUNT);
    EXPECT_EQ(out.consistency.replicas, 2);
}

TEST(Options, NothingAskedLeavesTheTableItsDefaults) {
    thrift::RequestOptions out;
    EXPECT_FALSE(finish_consistency({}, out));
    EXPECT_FALSE(out.__isset.consistency);
    EXPECT_FALSE(out.__isset.sync);
}

TEST(Options, ContradictionsAreUsageErrors) {
    thrift::RequestOptions out;
    EXPECT_TRUE(finish_consistency({"quorum", "", 2, false}, out));
    EXPECT_TRUE(finish_consistency({"most", "", {}, false}, out));
    EXPECT_TRUE(finish_consistency({"", "sometimes", 0, false}, out));
    EXPECT_TRUE(finish_consistency({"", "", 0, false}, out)) << "it must not pass for the table's default";
    EXPECT_TRUE(finish_consistency({"", "", -1, false}, out));
    std::string context;
    EXPECT_TRUE(finish_context("not base64!", context));
}

TEST(Options, ARequestIdIsSixteenBytes) {
    TypedOptions typed;
    typed.request_id = "00112233445566778899AABBccddeeff";
    thrift::RequestOptions out;
    EXPECT_FALSE(finish_consistency(typed, out));
    EXPECT_EQ(out.request_id.size(), 16u);
    for (const char* bad : {"00", "00112233445566778899aabbccddeefg", "00112233445566778899aabbccddeeff00"}) {
        typed.request_id = bad;
        EXPECT_TRUE(finish_consistency(typed, out)) << bad;
    }
}

TEST(Common, EndpointsAndTimeoutAreChecked) {
    Common out;
    TypedCommon typed;
    EXPECT_FALSE(finish_common(typed, out));
    EXPECT_EQ(out.clients.endpoints, (std::vector<Endpoint>{{"127.0.0.1", 7311}}));
    EXPECT_EQ(out.admin.endpoints, (std::vector<Endpoint>{{"127.0.0.1", 7312}}));
    typed.timeout = "2s";
    EXPECT_FALSE(finish_common(typed, out));
    EXPECT_EQ(out.clients.timeout_ms, 2000);
    for (const char* bad : {"0", "2d", "soon"}) {
        typed.timeout = bad;
        EXPECT_TRUE(finish_common(typed, out)) << bad;
    }
}

TEST(Tables, ReplicasAreANumberOrPerDataCentre) {
    const thrift::CreateTableRequest out =
        with_fields({"t", {{"replicas", "east=3, west=2"}, {"ttl", "1d"}, {"read", "one"}, {"write", "quorum"}}})
            .value();
    ASSERT_EQ(out.per_datacentre.size(), 2u);
    EXPECT_EQ(out.per_datacentre[1].datacentre, "west");
    EXPECT_EQ(out.per_datacentre[1].replicas, 2);
    EXPECT_EQ(out.ttl_s, 86'400);
    EXPECT_EQ(out.write_consistency.level, thrift::g_ashlar_constants.LEVEL_QUORUM);
    for (const char* bad : {"x", "east", "east=", "=3", "east=3;west=2"})
        EXPECT_FALSE(with_fields({"t", {{"replicas", bad}}})) << bad;
    EXPECT_FALSE(with_fields({"t", {{"named-only", "true"}}, true})) << "an older node would pass over it";
}

TEST(Imports, DelimiterAndFormatAreChecked) {
    Import import;
    EXPECT_FALSE(finish_import(import, "", ""));
    EXPECT_EQ(import.delimiter, 0) << "seen from the file";
    import.file = "x.tsv";
    EXPECT_FALSE(finish_import(import, "", ""));
    EXPECT_EQ(import.delimiter, '\t');
    EXPECT_FALSE(finish_import(import, ";", ""));
    EXPECT_EQ(import.delimiter, ';');
    EXPECT_TRUE(finish_import(import, "\"", ""));
    EXPECT_TRUE(finish_import(import, "ab", ""));
    import.format = "xml";
    EXPECT_TRUE(finish_import(import, "", ""));
}

}  // namespace
}  // namespace ashlar::cli
