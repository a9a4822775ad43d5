// Tests reading JSON records: the export format, whole objects, objects over several lines, and malformed input.
#include "import/json_records.h"

#include <algorithm>

#include <gtest/gtest.h>

#include "text_input.h"

namespace ashlar::cli::import {
namespace {

Texts read_json(const std::string& text, const std::string& key_field = "", std::size_t bound = 4096) {
    Lines lines(text_source(text), bound);
    JsonRecords reader(lines, key_field);
    return all_found(reader);
}

TEST(JsonRecords, ReadsWhatExportWrites) {
    EXPECT_EQ(
        read_json("{\"key\":\"a\",\"value\":\"1\"}\n\n  {\"key_base64\":\"/w==\",\"value_base64\":\"AAE=\"}  \r\n"),
        (Texts{"a=1", std::string("\xff=\0\x01", 4)}));
}

TEST(JsonRecords, ReadsALargeArrayWhoseRecordsAreIndentedDifferently) {
    std::string text = "[\n";
    for (int i = 0; i < 10'000; ++i) text += "  {\"id\": \"a\"},\n  {\n    \"id\": \"b\"\n  },\n";
    const Texts found = read_json(text + "  {\"id\": \"c\"}\n]\n", "id");
    ASSERT_EQ(found.size(), 20'001u);
    EXPECT_EQ(std::ranges::count(found, R"(b={"id":"b"})"), 10'000);
}

TEST(JsonRecords, ReadsOneLongArrayOnEachLine) {
    for (const int records : {100, 5000}) {
        std::string line = "[";
        for (int i = 0; i < records; ++i) line += R"({"id":"a"},)";
        line.back() = ']';
        std::string text;
        for (int i = 0; i < 50'000 / records; ++i) text += line + "\n";
        Lines lines(text_source(text, 3000), 4096);
        JsonRecords reader(lines, "id");
        EXPECT_EQ(std::ranges::count(all_found(reader), R"(a={"id":"a"})"), 50'000) << records;
    }
}

TEST(JsonRecords, RefusesEachObjectOfALargeIndentedListThatLacksTheKey) {
    std::string text;
    for (int i = 0; i < 20'000; ++i) text += "  {\n    \"n\": 7\n  },\n";
    const Texts found = read_json(text, "id");
    EXPECT_EQ(found.size(), 20'000u);
    EXPECT_EQ(std::ranges::count(found, "!no member named id"), 20'000);
}

TEST(JsonRecords, RefusesTheObjectsOfALongLineThatHasLostItsBeginning) {
    std::string text = "{\"id\":\"a\"}\n";
    for (int i = 0; i < 10'000; ++i) text += R"({"id":"in"},)";
    const Texts found = read_json(text + "7]}\n{\"id\":\"b\"}\n", "id");
    EXPECT_EQ(found.front(), R"(a={"id":"a"})");
    EXPECT_EQ(found.back(), R"(b={"id":"b"})");
    EXPECT_EQ(std::ranges::count(found, R"(in={"id":"in"})"), 0);
}

TEST(JsonRecords, ALineBeyondTheLookAheadIsRefusedOnlyIfItListsObjectsOutsideAnArray) {
    const std::string object = R"({"id":"in","text":")" + std::string(3000, 'x') + "\"}";
    const auto count_stored = [&](const std::string& before, const char* between, const char* after) {
        std::string text = before + object;
        for (int i = 1; i < 6000; ++i) text += between + object;
        Lines lines(text_source(text + after, 65'536), 4096);
        JsonRecords reader(lines, "id");
        return std::ranges::count(all_found(reader), "in=" + object);
    };
    EXPECT_EQ(count_stored("", ",", "]}\n"), 0);
    EXPECT_EQ(count_stored("", "", "\n"), 6000);
    EXPECT_EQ(count_stored("[", ",", "]\n"), 6000);
    EXPECT_EQ(count_stored("[\n", ",", "\n]\n"), 6000);
}

TEST(JsonRecords, TheImportFailsAtItsEndIfRecordsTurnOutToHaveBeenNested) {
    const auto trouble_with = [](const std::string& text) {
        Lines lines(text_source(text), 4096);
        JsonRecords reader(lines, "id");
        EXPECT_EQ(std::ranges::count(all_found(reader), R"(z={"id":"z"})"), 1) << text;
        return lines.trouble();
    };
    for (const char* text :
         {R"([{"id":"a"} {"id":"in"}],"n":7},{"id":"z"}])", R"([{"id":"a"} {"id":"in"},7]},{"id":"z"}])",
          "[\n  {\n    \"id\": \"in\"\n  }\n]\n}\n{\"id\":\"z\"}\n",
          "[\n{\n\"id\":\"a\"\n},\n{\n\"id\":\"in\"\n}\n]\n},\n{\n\"id\":\"z\"\n}\n]\n"})
        EXPECT_TRUE(trouble_with(text).contains("may have been stored as records")) << text;
    for (const char* text :
         {R"([{"id":"a"}],[{"id":"z"}])", "[{\"id\":\"a\"}]\n{\"id\":\"z\"}\n", "{\"id\":\"a\"}\n]}\n{\"id\":\"z\"}\n",
          "{\"id\":\"a\"}\n{\"id\":\"in\"}]}\n{\"id\":\"z\"}\n"})
        EXPECT_EQ(trouble_with(text), "") << text;
}

TEST(JsonRecords, NeitherAScalarNorABracketInAStringHidesThatAnObjectIsNested) {
    for (const char* text : {"{\n\"id\":\"in\"\n},\nnull\n]\n}\n", "{\n\"id\":\"in\"\n}\n ,\nnull\n]\n}\n",
                             "{\n\"id\":\"a\"\n}\n{\n\"id\":\"in\"\n}\n]\n}\n{\n\"id\":\"z\"\n}\n",
                             R"([{"id":"a"},{"id":"b","l":["a]b",{"id":"in"},{"id,{"id":"c"}])"})
        EXPECT_EQ(std::ranges::count(read_json(text, "id"), R"(in={"id":"in"})"), 0) << text;
}

TEST(JsonRecords, ARefusalNamesWhatIsNotJson) {
    for (const auto& [text, cause] : {std::pair{R"({"a": NaN})", "NaN"},
                                      {R"({"a": -Infinity})", "Infinity"},
                                      {"// remark", "comments"},
                                      {R"({"a": 1 /* remark */})", "comments"},
                                      {"```json", "code fence"},
                                      {R"({"a": 1, })", "trailing comma"},
                                      {"{\"a\": [1,\n]}", "trailing comma"},
                                      {R"({"a": None})", "at None"}}) {
        Lines lines(text_source(std::string(text) + "\n"), 4096);
        const std::string detail = JsonRecords(lines, "a").next().refusal.detail;
        EXPECT_NE(detail.find(cause), std::string::npos) << text << ": " << detail;
    }
}

TEST(JsonRecords, AFieldNameMatchesCaseInsensitivelyIfThereIsNoExactMatch) {
    EXPECT_EQ(read_json(R"({"ID":7})", "id"), (Texts{R"(7={"ID":7})"}));
    EXPECT_EQ(read_json(R"({"ID":7,"id":8})", "id"), (Texts{R"(8={"ID":7,"id":8})"}));
    EXPECT_NE(read_json(R"({"ID":7,"Id":8})", "id").front().find("only in case"), std::string::npos);
    for (const std::string option : {"ttl", "lifetime"}) {
        Lines lines(text_source(R"({"key":"k","value":"v","TTL":60})"), 4096);
        JsonRecords reader(lines, "", option);
        EXPECT_EQ(reader.next().record.values.at(0).expires_us.has_value(), option == "ttl");
        EXPECT_EQ(reader.remark().find("--ttl-field had no effect") == std::string::npos, option == "ttl");
    }
}

TEST(JsonRecords, ReadsSiblingsExpiryTimesAndCrdtKinds) {
    Lines lines(text_source(R"({"key":"k","siblings":[{"value":"x","dot":"d","expires":"never"},)"
                            R"({"value":"y","expires_us":5},{"value":"7","kind":"counter"}],"table":{"name":"t"}})"),
                4096);
    JsonRecords reader(lines, "");
    Found found = reader.next();
    ASSERT_EQ(found.kind, Found::Kind::record);
    ASSERT_EQ(found.record.values.size(), 3u);
    EXPECT_EQ(found.record.values[0].bytes, "x");
    EXPECT_FALSE(found.record.values[0].expires_us);
    EXPECT_TRUE(found.record.values[0].never_expires);
    EXPECT_EQ(found.record.values[1].expires_us, 5);
    EXPECT_FALSE(found.record.values[1].never_expires);
    EXPECT_EQ(found.record.values[2].kind, "counter");
    EXPECT_EQ(found.settings, "{\"name\":\"t\"}");
}

TEST(JsonRecords, ALineWithOnlyTableSettingsIsNotReadAsARecord) {
    Lines lines(text_source("{\"table\":{\"name\":\"t\"}}\n"), 4096);
    JsonRecords reader(lines, "");
    EXPECT_EQ(reader.next().kind, Found::Kind::settings);
    EXPECT_EQ(reader.next().kind, Found::Kind::end);
}

TEST(JsonRecords, NonStringValuesAreStoredAsTheirOriginalJsonText) {
    EXPECT_EQ(read_json(R"({"key":"a","value":1.50}{"key":"b","value":true}{"key":7,"value":null})"
                        R"({"key":"c","value": {"x": [1e3, "}"]} ,"more":1})"),
              (Texts{"a=1.50", "b=true", "7=null", "c={\"x\": [1e3, \"}\"]}"}));
    EXPECT_EQ(read_json(R"({"key":"a","siblings":[{"value":1.50},{"value":"x"}]})"), (Texts{"a=1.50|x"}));
}

TEST(JsonRecords, ReportsJsonFieldsThatWereNotStored) {
    auto remark = [](const std::string& text, const std::string& key_field, const std::string& ttl_field) {
        Lines lines(text_source(text), 4096);
        JsonRecords reader(lines, key_field, ttl_field);
        while (reader.next().kind != Found::Kind::end) continue;
        return reader.remark();
    };
    const std::string more =
        R"({"key":"a","value":"1","ttl":5,"owner":"x"}{"key":"b","siblings":[{"value":"1","dot":"d","age":1}]})";
    EXPECT_EQ(remark(more, "", "ttl"),
              "members other than the key and value were not stored: age, owner "
              "(use --key-field key to store whole objects)");
    EXPECT_TRUE(remark(more, "", "").starts_with("the member ttl was ignored: use --ttl-field ttl to apply it"));
    EXPECT_EQ(remark(R"({"key":"a","owner":"x"})", "key", ""), "");
    EXPECT_NE(remark(R"({"key":"a","value":"1","expires":60})", "", "").find("not stored: expires"), std::string::npos);
    EXPECT_EQ(remark(R"({"key":"a","value":"1","expires":"never","table":{"name":"t"}})", "", ""), "");
}

TEST(JsonRecords, WithAKeyFieldWholeObjectsAreStoredByteForByte) {
    EXPECT_EQ(read_json(" {\"id\": 7,  \"price\": 1.50, \"x\":1e3}\n{\"id\":\"b\"}\n", "id"),
              (Texts{"7={\"id\": 7,  \"price\": 1.50, \"x\":1e3}", "b={\"id\":\"b\"}"}));
    EXPECT_EQ(read_json("{\"id\": 18446744073709551615}\n", "id"),
              (Texts{"18446744073709551615={\"id\": 18446744073709551615}"}));
}

TEST(JsonRecords, ReadsObjectsThatSpanLinesOrAreInAnArray) {
    const std::string pretty = "{\"id\":1,\n \"v\":[2,\n 3]}";
    EXPECT_EQ(read_json(pretty + "\n{\"id\": 2}\n", "id"), (Texts{"1={\"id\":1,\"v\":[2,3]}", "2={\"id\": 2}"}));
    EXPECT_EQ(read_json("{\"id\":1,\n \"v\": \"a \\\" b\"}", "id"), (Texts{"1={\"id\":1,\"v\":\"a \\\" b\"}"}));
    EXPECT_EQ(read_json("{\"id\":1},\n{\"id\":2},\n", "id"), (Texts{"1={\"id\":1}", "2={\"id\":2}"}));
    EXPECT_EQ(read_json("[{\"id\":1},{\"id\":2}]", "id"), (Texts{"1={\"id\":1}", "2={\"id\":2}"}));
    EXPECT_EQ(read_json("[\n  {\n    \"id\": 1\n  },\n  {\n    \"id\": 2\n  }\n]\n", "id"),
              (Texts{"1={\"id\":1}", "2={\"id\":2}"}));
    EXPECT_EQ(
        read_json("[1,{\"id\":1},\"x\",[{\"id\":3}],{\"id\":2}]", "id"),
        (Texts{"!not a JSON object", "1={\"id\":1}", "!not a JSON object", "!not a JSON object", "2={\"id\":2}"}));
    EXPECT_EQ(read_json("[]"), Texts{});
}

TEST(JsonRecords, RefusesAnInvalidRecordWithAReasonAndContinues) {
    EXPECT_EQ(read_json("nonsense\n[1]\n{\"value\":\"1\"}\n{\"key\":\"a\"}\n{\"key\":\"a\",\"value_base64\":\"?\"}\n{"
                        "\"key\":\"ok\",\"value\":\"1\"}\n"),
              (Texts{"!not valid JSON", "!not a JSON object", "!no member named key: choose the key with --key-field",
                     "!no member named value: use --key-field key to store whole objects",
                     "!value_base64 is not base64", "ok=1"}));
    EXPECT_EQ(read_json("{\"key\":\"a\",\"siblings\":[]}\n"), (Texts{"!siblings is not a list of values"}));
    EXPECT_EQ(read_json("{\"key\":\"a\",\"value\":\"1\",\"kind\":\"tree\"}\n"), (Texts{"!unknown kind of value"}));
    EXPECT_EQ(read_json("{\"a\":1}\n{\"id\":1.5}\n", "id"),
              (Texts{"!no member named id", "!member id is not a string or an integer"}));
}

TEST(JsonRecords, AMalformedObjectDoesNotAffectLaterRecords) {
    const std::string ok = "{\"key\":\"ok\",\"value\":\"1\"}\n";
    for (const std::string broken :
         {"{\"key\":\"a\",\"value\":\"b\n", "{\"key\":\"a\",\n", "{\"key\":\"a\",\"value\":[1,\n", "{\"key\"\n", "{\n",
          "{\"key\":\"a\"]\n", "{\"key\":\"a\" \"b\"}\n"}) {
        EXPECT_EQ(read_json(broken + ok + ok), (Texts{"!not valid JSON", "ok=1", "ok=1"})) << broken;
        EXPECT_EQ(read_json(ok + broken), (Texts{"ok=1", "!not valid JSON"})) << broken;
    }
    // An object that is nested in a malformed object is not mistaken for a record.
    EXPECT_EQ(read_json("[\n  {\n    \"id\": 1,,\n    \"in\":\n    {\"id\": 9}\n  },\n  {\"id\": 2}\n]\n", "id"),
              (Texts{"!not valid JSON", "2={\"id\": 2}"}));
    EXPECT_EQ(read_json("[{\"id\":1},{\"id\":},{\"id\":3}]\n", "id"),
              (Texts{"1={\"id\":1}", "!not valid JSON", "3={\"id\":3}"}));
}

TEST(JsonRecords, AnObjectThatMayBePartOfAMalformedRecordIsRefused) {
    const std::string doubt = "!object that may be part of an earlier malformed record";
    // The program that appended the first record was killed.
    EXPECT_EQ(read_json("{\"id\":1,\"v\":\"a{\"id\":2}\n{\"id\":3}\n", "id"),
              (Texts{"!not valid JSON", doubt, "3={\"id\":3}"}));
    EXPECT_EQ(read_json(R"([{"id":1,"in":[{"id":8},{"id":2},{"id":3}])", "id"),
              (Texts{"!not valid JSON", doubt, doubt}));
}

TEST(JsonRecords, TheObjectsInAListOfAnUnindentedMalformedRecordAreNotStored) {
    const Texts found = read_json("{\n\"id\": 1,,\n\"in\": [\n{\n\"id\": 9\n}\n]\n}\n{\n\"id\": 2\n}\n", "id");
    EXPECT_EQ(found.back(), "2={\"id\":2}");
    EXPECT_EQ(std::ranges::count_if(found, [](const std::string& one) { return !one.starts_with('!'); }), 1);
}

TEST(JsonRecords, TextAroundAnObjectIsNotMistakenForFurtherRecords) {
    for (const std::string line : {R"(// {"id":1})", R"({"id":1,"v":"{"id":9}"})", R"({"id":1},"v":2})",
                                   R"({"id":1,,"in":[{"id":8},{"id":9}]})", R"({"id":1,"in":[{"id":8},{"id":9})"})
        EXPECT_EQ(read_json(line + "\n{\"id\":2}\n", "id"), (Texts{"!not valid JSON", "2={\"id\":2}"})) << line;
}

TEST(JsonRecords, ReadsFilesThatWereConcatenated) {
    EXPECT_EQ(read_json("[{\"id\":1}]\n\xEF\xBB\xBF[\n {\"id\":2}\n][{\"id\":3}]", "id"),
              (Texts{"1={\"id\":1}", "2={\"id\":2}", "3={\"id\":3}"}));
}

TEST(JsonRecords, AnArrayThatIsCutAnywhereIsAFailureOfTheInput) {
    const auto fails = [](const std::string& text) {
        Lines lines(text_source(text), 4096);
        JsonRecords reader(lines, "id");
        all_found(reader);
        return !lines.trouble().empty();
    };
    for (const std::string text : {R"([{"id":1},{"id":2,"l":[[1],{"t":"a]"}]},{"id":3}])",
                                   "[\n {\n  \"id\": 1,\n  \"l\": [\n   1\n  ]\n },\n {\n  \"id\": 2\n }\n]",
                                   "[\n{\"id\":1,,},\n{\"id\":2},\n{\"id\":3,,}\n]"})
        for (std::size_t size = 1; size <= text.size(); ++size)
            EXPECT_EQ(fails(text.substr(0, size)), size < text.size()) << text.substr(0, size);
    for (const char* text : {"[INFO] started\n{\"id\":1}\n", "{\"id\":1}\n{\"id\":", "[{\"id\":1},{\"id\":2]\n"})
        EXPECT_FALSE(fails(text)) << text;
}

TEST(JsonRecords, AnIntegerOfAnySizeCanBeTheKey) {
    const std::string digits = "-123456789012345678901234567890", object = "{\"id\":" + digits + "}";
    EXPECT_EQ(read_json(object, "id"), Texts{digits + "=" + object});
}

TEST(JsonRecords, ReadsADynamoDbItemWithAll32Levels) {
    std::string typed = R"({"SS":["x"]})", plain = R"(["x"])";
    for (int level = 0; level < 32; ++level) {
        typed = R"({"M":{"a":)" + typed + "}}";
        plain = R"({"a":)" + plain + "}";
    }
    EXPECT_EQ(read_json(R"({"Item":{"id":{"S":"k"},"a":)" + typed + "}}\n", "id"),
              Texts{R"(k={"id":"k","a":)" + plain + "}"});
}

TEST(JsonRecords, DeeplyNestedOversizedAndNonUtf8RecordsAreRejected) {
    const std::string ok = "{\"key\":\"ok\",\"value\":\"1\"}\n";
    EXPECT_EQ(read_json(std::string(100'000, '[') + "\n" + ok, "", 1'000'000), (Texts{"!not valid JSON", "ok=1"}));
    EXPECT_EQ(read_json("{\"key\":\"" + std::string(5000, 'x') + "\",\"value\":\"1\"}\n" + ok),
              (Texts{"!record over 4096 bytes", "ok=1"}));
    EXPECT_EQ(read_json("{\"key\":\"\xff\",\"value\":\"1\"}\n"),
              (Texts{"!not UTF-8: specify the file's encoding, for example --encoding windows-1252"}));
}

TEST(JsonRecords, ReportsTheLineAndEndOffsetOfEachRecord) {
    Lines lines(text_source("\n{\"key\":\"a\",\"value\":\"1\"}\n{"), 4096);
    JsonRecords reader(lines, "");
    Found found = reader.next();
    EXPECT_EQ(found.line, 2u);
    EXPECT_EQ(found.end_offset, 25u);
    found = reader.next();
    EXPECT_EQ(found.kind, Found::Kind::refused);
    EXPECT_EQ(found.end_offset, 26u);
    EXPECT_EQ(reader.next().kind, Found::Kind::end);
}

}  // namespace
}  // namespace ashlar::cli::import
