// Tests the export and import of CRDT values.
#include "import/merging.h"

#include <gtest/gtest.h>

#include "connection/library.h"
#include "output/entry_line.h"

namespace ashlar::cli {
namespace {

using Bytes = std::vector<std::string>;

std::string operation(const std::function<void(CrdtOperation&)>& fill) {
    CrdtOperation out;
    fill(out);
    return out.bytes();
}

TEST(Merging, AnExportedCrdtIsConvertedToTheOperationsThatRecreateIt) {
    using import::operations_for;
    EXPECT_EQ(operations_for("counter", "-42", 1000), (Bytes{operation([](CrdtOperation& to) { to.increment(-42); })}));
    EXPECT_EQ(operations_for("register", "42", 1000), (Bytes{operation([](CrdtOperation& to) { to.assign("42"); })}));
    EXPECT_EQ(operations_for("set", "[\"a\",{\"base64\":\"/w==\"}]", 1000), (Bytes{operation([](CrdtOperation& to) {
                  to.add("a");
                  to.add("\xff");
              })}));
    EXPECT_EQ(operations_for("map",
                             "{\"counters\":{\"n/m\":3},\"maps\":{\"in\":{\"sets\":{\"s\":[\"x\"]}}},"
                             "\"registers\":{\"r\":\"v\"}}",
                             1000),
              (Bytes{operation([](CrdtOperation& to) {
                  to.at(std::vector<std::string>{"n/m"});
                  to.increment(3);
                  to.at({"in", "s"});
                  to.add("x");
                  to.at({"r"});
                  to.assign("v");
              })}));
    for (const auto& [kind, text] : std::vector<std::pair<std::string, std::string>>{{"counter", "x"},
                                                                                     {"counter", "1.5"},
                                                                                     {"set", "{}"},
                                                                                     {"set", "[1]"},
                                                                                     {"map", "[]"},
                                                                                     {"map", "{\"a\":{}}"},
                                                                                     {"tree", "1"}})
        EXPECT_FALSE(operations_for(kind, text, 1000)) << kind << " " << text;
}

TEST(Merging, ALargeSetIsImportedInSeveralOperationsWithinTheSizeLimits) {
    std::string text = "[";
    for (int i = 0; i < 250; ++i) text += (i > 0 ? ",\"" : "\"") + std::to_string(i) + "\"";
    EXPECT_EQ(import::operations_for("set", text + "]", 100'000)->size(), 3u) << "100 steps each";
    const auto small = import::operations_for("set", text + "]", 64);
    for (const std::string& one : *small) EXPECT_LE(one.size(), 64u);
}

TEST(Merging, AnExportedJsonLineContainsTheValueItsCrdtTypeExpiryAndSiblings) {
    thrift::ScanEntry entry;
    entry.key = "k";
    entry.values.resize(1);
    entry.values[0].value = "42";
    EXPECT_EQ(entry_line(entry), "{\"key\":\"k\",\"value\":\"42\",\"expires\":\"never\"}\n");
    entry.values[0].__set_kind("counter");
    EXPECT_EQ(entry_line(entry), "{\"key\":\"k\",\"value\":\"42\",\"kind\":\"counter\"}\n");
    entry.values[0].__set_kind("plain");
    entry.values[0].__set_expires_us(7);
    const boost::json::object settings = {{"name", "t"}};
    EXPECT_EQ(entry_line(entry, &settings),
              "{\"key\":\"k\",\"value\":\"42\",\"expires_us\":7,\"table\":{\"name\":\"t\"}}\n");
    entry.values.push_back(entry.values[0]);
    entry.values[0].dot = "a";
    entry.values[1].dot = "b";
    entry.values[1].value = "\xff";
    EXPECT_EQ(entry_line(entry),
              "{\"key\":\"k\",\"siblings\":[{\"value\":\"42\",\"expires_us\":7,\"dot\":\"a\"},"
              "{\"value_base64\":\"/w==\",\"expires_us\":7,\"dot\":\"b\"}]}\n");
}

}  // namespace
}  // namespace ashlar::cli
