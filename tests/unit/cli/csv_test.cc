// CSV: how rows are cut, which columns count, and what a broken row costs.
#include "import/csv.h"

#include <set>

#include <gtest/gtest.h>

#include "text_input.h"

namespace ashlar::cli::import {
namespace {

Texts read_csv(const std::string& text, CsvColumns columns = {}, std::size_t bound = 4096) {
    Lines lines(text_source(text), bound);
    CsvRows reader(lines, std::move(columns));
    if (auto flaw = reader.open()) return {"?" + *flaw};
    return all_found(reader);
}

using Fields = std::vector<std::string>;

Fields cut(std::string_view text, char delimiter = ',') {
    CsvRow row(delimiter);
    row.consume_line(text);
    return row.open() || row.broken() ? Fields{"!"} : row.fields();
}

TEST(Csv, CutsRowsAsRfc4180Has) {
    EXPECT_EQ(cut("a,b,c\n"), (Fields{"a", "b", "c"}));
    EXPECT_EQ(cut(""), (Fields{""}));
    EXPECT_EQ(cut(",\r\n"), (Fields{"", ""}));
    EXPECT_EQ(cut("\"a,b\",\"c\"\"d\",\"\""), (Fields{"a,b", "c\"d", ""}));
    EXPECT_EQ(cut(" a ;b", ';'), (Fields{" a ", "b"})) << "blanks are part of a field";
    for (const char* bad : {"\"a", "\"a\"b", "\"a\" ,b", "\"a\"\""}) EXPECT_EQ(cut(bad), (Fields{"!"})) << bad;
    CsvRow two(',');
    two.consume_line("\"two\r\n");
    EXPECT_TRUE(two.open());
    two.consume_line("lines\",x\r\n");
    EXPECT_EQ(two.fields(), (Fields{"two\r\nlines", "x"}));
}

TEST(Csv, TheReportMentionsWhatMayNotBeMeantAsItWasRead) {
    const auto remark_on = [](const std::string& text) {
        Lines lines(text_source(text), 4096);
        CsvRows reader(lines, {.key = "id", .value = "id"});
        EXPECT_EQ(reader.open(), std::nullopt);
        (void)all_found(reader);
        return reader.remark();
    };
    EXPECT_EQ(
        remark_on("id,item,n\n1,\"Best pipe,1\n2,nut,2\n3,pipe 5\",3\n4,x,4\n"),
        "rows that stray quotes may have joined, because each of their lines looks like a row: 1, the first on line 2");
    EXPECT_EQ(remark_on("id,item,n\n1,\"Best pipe,\nreally\",3\n4,x,4\n"), "");
    EXPECT_EQ(remark_on("id, n\n1,   12\n"), "spaces after a delimiter were skipped, because the header has them too");
}

TEST(Csv, OnlyAQuoteThatBeginsAFieldOpensOne) {
    EXPECT_EQ(cut("5,5\" nail,1"), (Fields{"5", "5\" nail", "1"}));
    EXPECT_EQ(read_csv("id,item\n1,5\" nail\n2,say \"\"hi\"\"\n3,x\n", {"id", "item"}),
              (Texts{"1=5\" nail", "2=say \"\"hi\"\"", "3=x"}));
}

TEST(Csv, AColumnMayDifferInCaseIfNoOtherFits) {
    EXPECT_EQ(read_csv("Name,ID\nann,7\n", {"id", "NAME"}), (Texts{"7=ann"}));
    EXPECT_EQ(read_csv("Größe,SCHLÜSSEL\n3,a\n", {"schlüssel", "größe"}), (Texts{"a=3"}));
    EXPECT_EQ(read_csv("ID,id,v\n1,2,x\n", {"id", "v"}), (Texts{"2=x"}));
    EXPECT_EQ(read_csv("KEY,key,value\n1,2,x\n"), (Texts{"2=x"}));
    EXPECT_NE(read_csv("ID,Id,v\n1,2,x\n", {"id", "v"}).front().find("both ID and Id"), std::string::npos);
    EXPECT_NE(read_csv("key,Value,VALUE\n1,2,x\n").front().find("both Value and VALUE"), std::string::npos);
}

TEST(Csv, KeyAndValueColumnsAreTakenByName) {
    EXPECT_EQ(read_csv("key,value\r\na,1\r\nb,\"x,y\"\r\n"), (Texts{"a=1", "b=x,y"}));
    EXPECT_EQ(read_csv("value,key\n1,a\n"), (Texts{"a=1"}));
    EXPECT_EQ(read_csv("id,name,note\n7,\"Ann \"\"A\"\"\",\n"),
              (Texts{"7={\"id\":\"7\",\"name\":\"Ann \\\"A\\\"\",\"note\":\"\"}"}));
    EXPECT_EQ(read_csv("id;name\n7;Ann\n", {"name", "id", ';'}), (Texts{"Ann=7"}));
}

TEST(Csv, NamesAreMeantWhateverTheirCaseAndTheBlanksAroundThem) {
    EXPECT_EQ(read_csv("KEY ,Value\na,1\n"), (Texts{"a=1"}));
    EXPECT_EQ(read_csv("key, value\na, \"x, y\"\n"), (Texts{"a=x, y"}));
    EXPECT_EQ(read_csv("id, name\na, tea\n"), (Texts{"a={\"id\":\"a\",\"name\":\"tea\"}"}));
}

TEST(Csv, SaysWhichColumnItTookForTheKey) {
    Lines lines(text_source("Report\n\ncountry,city\nFR,Paris\n"), 4096);
    CsvRows reader(lines, {});
    ASSERT_FALSE(reader.open());
    EXPECT_EQ(reader.remark(),
              "the first column was used as the key: country (use --key-column to choose another); "
              "the header was read from line 3 (use --header-line to choose another)");
    Lines named(text_source("key,city\nFR,Paris\n"), 4096);
    CsvRows plain(named, {});
    ASSERT_FALSE(plain.open());
    EXPECT_EQ(plain.remark(), "");
    Lines more(text_source("key,owner,value\na,x,1\n"), 4096);
    CsvRows both(more, {});
    ASSERT_FALSE(both.open());
    EXPECT_EQ(both.remark(), "columns other than the key and value were not stored: owner");
}

TEST(Csv, QuotedFieldsSpanLines) {
    EXPECT_EQ(read_csv("key,value\na,\"one\n\ntwo\"\nb,2"), (Texts{"a=one\n\ntwo", "b=2"}));
}

TEST(Csv, RowsAndColumnsWithoutContentAreNothing) {
    EXPECT_EQ(read_csv("key,value,,\na,1,,\n,,,\n\n  \nb,2,,\n"), (Texts{"a=1", "b=2"}));
    EXPECT_EQ(read_csv("key,value,\na,1,x\n"), (Texts{"!row with a different number of fields than the header"}));
}

TEST(Csv, SpreadsheetsLeaveOutTheLastEmptyCells) {
    EXPECT_EQ(read_csv("id,town,remark\n1,Bern,x\n2,Basel\n3,Zug\nTotal\n", {"", "town"}),
              (Texts{"1=Bern", "2=Basel", "3=Zug", "!row with a different number of fields than the header"}));
    EXPECT_EQ(read_csv("id,town,remark\n2,Basel\n"), (Texts{"2={\"id\":\"2\",\"town\":\"Basel\",\"remark\":\"\"}"}));
}

TEST(Csv, ColumnsThatAreNotThereAreNamed) {
    EXPECT_EQ(read_csv("a,b\n1,2\n", {"c", ""}), (Texts{"?the CSV file has no column c; its columns are: a, b"}));
    EXPECT_EQ(read_csv("a,b\n1,2\n", {"a", "v"}), (Texts{"?the CSV file has no column v; its columns are: a, b"}));
    EXPECT_EQ(read_csv("a,a\n"),
              (Texts{"?the CSV header on line 1 contains column a twice (use --header-line to choose another line)"}));
    EXPECT_EQ(read_csv(""), (Texts{"?the CSV file is empty: it needs a header line"}));
}

TEST(Csv, ARecordIsNoHeader) {
    EXPECT_NE(read_csv("1,tea,2.50\n2,cup,3.00\n")[0].find("looks like data"), std::string::npos);
    EXPECT_NE(read_csv("ann,Ann Smith,31\nbob,Bob Jones,28\n")[0].find("looks like data"), std::string::npos);
    EXPECT_EQ(read_csv("key,2019\na,12\n"), (Texts{"a={\"key\":\"a\",\"2019\":\"12\"}"})) << "one is named key";
    EXPECT_EQ(read_csv("1,tea\n2,cup\n", {"", "tea", 0, 1}), (Texts{"2=cup"})) << "it was said";
    EXPECT_EQ(read_csv("country,2019\nFR,12\n", {"", "2019"}), (Texts{"FR=12"}));
}

TEST(Csv, BadRowsAreRefusedAndOthersGoOn) {
    EXPECT_EQ(read_csv("key,value\nok,1\na\na,1,2\na,\"b\"c\nok,2\n"),
              (Texts{"ok=1", "!row with a different number of fields than the header",
                     "!row with a different number of fields than the header", "!row with broken quotes", "ok=2"}));
    const std::string latin = "id,x\na,\xe9\n";
    EXPECT_EQ(read_csv(latin, {"", "x"}),
              (Texts{"!not UTF-8: specify the file's encoding, for example --encoding windows-1252"}));
    EXPECT_EQ(read_csv(latin, {"", "x", 0, 0, true}), (Texts{"a=\xe9"})) << "any bytes were asked for";
}

TEST(Csv, AQuoteThatIsNeverClosedCostsItsLine) {
    std::string text = "key,value\na,\"never closed\n";
    Texts expected{"!row with broken quotes"};
    for (int i = 0; i < 2000; ++i) {
        text += "b" + std::to_string(i) + ",2\n";
        expected.push_back("b" + std::to_string(i) + "=2");
    }
    EXPECT_EQ(read_csv(text, {}, 64), expected);
    EXPECT_EQ(read_csv("key,value\na,\"open\nb,\"two\"\nc,3\n"), (Texts{"!row with broken quotes", "b=two", "c=3"}));
}

TEST(Csv, TheOtherLinesOfABrokenRowAreNotMistakenForRows) {
    const std::string broken = "!row with broken quotes";
    const std::string doubt = "!line that may be part of an earlier damaged row";
    EXPECT_EQ(read_csv("key,value\na,\"say \"hi\nfirst, second\nthird, last\"\nb,2\n"),
              (Texts{broken, doubt, doubt, "b=2"}));
    // The stray quote is closed by one that opens a later field.
    EXPECT_EQ(read_csv("key,value\na,\"open\nb,2\nc,\",x\"\nd,4\n"), (Texts{broken, doubt, doubt, "d=4"}));
    // The delimiter before the opening quote is missing.
    EXPECT_EQ(read_csv("key,value,n\na\"two\nlines\",1\nb,2,\n"), (Texts{broken, doubt, "b=2"}));
}

TEST(Csv, AHeaderWithAnUnquotedCarriageReturnIsRefused) {
    EXPECT_NE(read_csv("key,value\ra,1\rb,2\n")[0].find("mixed line ends"), std::string::npos);
    EXPECT_EQ(read_csv("key,value,\"a\rb\"\na,1,\n"), Texts{"a=1"});
}

TEST(Csv, AnEscapeNeverDropsTheBackslashBeforeALetter) {
    const CsvColumns escaped{"", "", 0, 0, false, true};
    EXPECT_EQ(read_csv("key,value\na,C:\\new\nb,\"x,\\ty\"\n", escaped), (Texts{"a=C:\\new", "b=x,\\ty"}));
    EXPECT_EQ(read_csv("key,value\na,x\\\\y\nb,it\\'s\\, \\\"z\n", escaped), (Texts{"a=x\\y", "b=it's, \"z"}));
    // The second row shows that only quoted fields have escapes.
    EXPECT_EQ(read_csv("key,value\na,x\\\\y\nb\\,2\n", escaped), (Texts{"a=x\\\\y", "b\\=2"}));
}

TEST(Csv, AFewRowsWithEscapedQuotesCostOnlyTheRowsThatDependOnEscapes) {
    std::string text = "key,value\nboth,\"x\\\\y\"\nquote,\"a \\\"b\\\"\nc, d\"\npath,C:\\temp\n";
    for (int i = 0; i < 20; ++i) text += "k,v\n";
    const Texts found = read_csv(text);
    ASSERT_EQ(found.size(), 23u);
    EXPECT_NE(found[0].find("--escape backslash"), std::string::npos);
    EXPECT_EQ(found[1], found[0]);
    EXPECT_EQ(found[2], "path=C:\\temp");
    EXPECT_EQ(read_csv(text, {"", "", 0, 0, false, false})[0], "both=x\\\\y");
}

TEST(Csv, RepeatedHeadersAreReported) {
    Lines lines(text_source("key,value,n\na,1,\nkey,value,n\nb,2\n\xEF\xBB\xBFkey,value,n\nkey,3,\n"), 4096);
    CsvRows reader(lines, {"key", "value"});
    ASSERT_FALSE(reader.open());
    EXPECT_EQ(all_found(reader), (Texts{"a=1", "b=2", "key=3"}));
    EXPECT_EQ(reader.remark(), "repetitions of the header that were skipped: 2, the first on line 3");
}

TEST(Csv, AShortRowIsRefusedIfItStandsAloneAmongManyWholeOnes) {
    const auto count_refused = [](int rows, const std::set<int>& short_rows) {
        std::string text = "key,value,n\n";
        for (int i = 0; i < rows; ++i) text += short_rows.contains(i) ? "k,tea\n" : "k,\"two\nlines, of text\",7\n";
        return std::ranges::count(read_csv(text, {"key", "value", ',', 1}),
                                  "!row with fewer fields than all rows around it");
    };
    EXPECT_EQ(count_refused(400, {0, 200, 399}), 3);
    EXPECT_EQ(count_refused(400, {150, 183, 216}), 0);
    EXPECT_EQ(count_refused(400, {50, 51, 52, 300}), 1);
    // Each pair has the fields of one row, whose second line is refused for another reason.
    EXPECT_EQ(count_refused(400, {50, 51, 60, 61}), 2);
    EXPECT_EQ(count_refused(400, {50, 51, 60}), 0);
    EXPECT_EQ(count_refused(10, {5}), 0);
}

TEST(Csv, ShortRowsThatBeginWithAnIdAreNoPartsOfASplitRow) {
    const std::pair<const char*, const char*> forms[] = {{"", ""}, {"ORD-", "/x"}, {"ann", "@example.com"}};
    for (const auto& [before, after] : forms) {
        std::string text = "id,name,note\n";
        Texts expected;
        for (int i = 0; i < 300; ++i) {
            const std::string key = before + std::to_string(i) + after;
            text += key + (i % 10 == 3 || i % 10 == 4 ? ",Ann\n" : ",Ann,paid\n");
            expected.push_back(key + "=Ann");
        }
        EXPECT_EQ(read_csv(text, {"id", "name"}), expected);
    }
}

TEST(Csv, ASingleSplitRowIsRefusedEvenIfItsRestBeginsLikeARow) {
    std::string text = "id,name,street,city\n";
    for (int i = 0; i < 200; ++i)
        text += std::to_string(i) + (i == 150 ? ",Ann,Flat 2\n12,Leeds\n" : ",Bob,Main St,York\n");
    const Texts found = read_csv(text, {"id", "name"});
    EXPECT_EQ(std::ranges::count_if(found, [](const std::string& one) { return one.ends_with("=Bob"); }), 199);
    EXPECT_EQ(std::ranges::count_if(found, [](const std::string& one) { return one.starts_with('!'); }), 2);
}

TEST(Csv, AStrictImportRefusesTheRowAboveALineThatMayBeItsRest) {
    const CsvColumns strict{.key = "id", .value = "note", .doubtful = CsvColumns::Doubtful::refused};
    const std::string cut = "!row that may have been split by a line break";
    EXPECT_EQ(read_csv("id,note\n1,He said:\n\"never\" and left\n2,x\n", strict).front(), cut);
    EXPECT_EQ(read_csv("id,note\n1,x\n2,a,b\n", strict).front(), cut);
    EXPECT_EQ(read_csv("id,note\n1,\"x\"\n2,a,b\n", strict).front(), "1=x");
    for (const std::string line : {"sep=;", "SEP=;", "\"sep=;\""})
        EXPECT_EQ(read_csv(line + "\nid;n;note\n1;7;x\n" + line + "\nid;n;note\n2;7;y\n", strict),
                  (Texts{"1=x", "2=y"}));
}

TEST(Csv, ARowThatLacksTheDelimiterAtItsEndIsRefusedOnlyIfTheNextLineSuppliesIt) {
    const auto count_refused = [](const std::string& odd_lines) {
        std::string text = "key,value,\n";
        for (int i = 0; i < 200; ++i) text += i == 50 ? odd_lines : std::to_string(i) + ",x,\n";
        return std::ranges::count_if(read_csv(text), [](const std::string& one) { return one.starts_with('!'); });
    };
    EXPECT_EQ(count_refused("50,first\nsecond,\n"), 2);
    EXPECT_EQ(count_refused("50,first\n"), 0);
    EXPECT_EQ(count_refused("500,first\n501,second\n"), 0);
    EXPECT_EQ(count_refused("Ann,first\nBob,second\n"), 0);
    EXPECT_EQ(count_refused("50,first\nsecond,\n500,x,\n501,third\nfourth,\n"), 4);
}

TEST(Csv, FilesWithAndWithoutDelimitersAtTheirLineEndsCanBeConcatenated) {
    const std::string padded = "key,value,\nAnn,1,\nBob,,\n", plain = "key,value\nCy,2\nDi,\nEd,\nFay,3\n";
    const CsvColumns strict{.key = "key", .value = "value", .doubtful = CsvColumns::Doubtful::refused};
    EXPECT_EQ(read_csv(padded + plain, strict), (Texts{"Ann=1", "Bob=", "Cy=2", "Di=", "Ed=", "Fay=3"}));
    EXPECT_EQ(read_csv(plain + padded, strict), (Texts{"Cy=2", "Di=", "Ed=", "Fay=3", "Ann=1", "Bob="}));
    EXPECT_EQ(read_csv("key,value\nDi,2\nEd,\n" + padded, strict), (Texts{"Di=2", "Ed=", "Ann=1", "Bob="}));
    EXPECT_EQ(read_csv("key,value,\nAnn,1\nBob,\nCy,3\nDi,\n", {.key = "key", .value = "value"}),
              (Texts{"Ann=1", "Bob=", "Cy=3", "Di="}));
}

TEST(Csv, AStrictImportStoresNoRowNextToOneThatDiffersFromTheHeader) {
    const auto stored = [](const std::string& text) {
        Texts found = read_csv(text, {.key = "id", .value = "a", .doubtful = CsvColumns::Doubtful::refused});
        std::erase_if(found, [](const std::string& one) { return one.contains(' '); });  // These are refusals.
        return found;
    };
    EXPECT_EQ(stored("id,a,\n1,x,\n2,x,\n3,he\nllo,\n"), (Texts{"1=x"}));
    EXPECT_EQ(stored("id,a,b\n1,x,y\n2,x,y\n3,he\nllo,y,\n4,x,y\n"), (Texts{"1=x", "4=x"}));
    EXPECT_EQ(stored("id,a,b\n1,x,y\n2,x,No\n5, Leeds\n3,x,y\n4,x,y\n"), (Texts{"1=x", "4=x"}));
    EXPECT_EQ(stored("id,a\n1,x,\n2,x,\n"), Texts{});
}

TEST(Csv, TheRestOfAFirstFieldIsNoticedAlthoughItsBeginningHasAQuote) {
    const Texts found = read_csv("name,size,note\nA,1,x\nB,2,y\nMonitor 27\"\nblack,3,z\nC,4,x\n",
                                 {.key = "name", .value = "size", .doubtful = CsvColumns::Doubtful::refused});
    EXPECT_EQ(std::ranges::count(found, "black=3"), 0);
    EXPECT_EQ(found.back(), "C=4");
}

TEST(Csv, IfShortRowsAreAllowedEveryRowMayBeShortOrHaveOnlyItsKey) {
    const CsvColumns allowing{.key = "id", .value = "name", .doubtful = CsvColumns::Doubtful::accepted};
    EXPECT_EQ(read_csv("id,name\n1,a\n2\n3,c\n", allowing), (Texts{"1=a", "2=", "3=c"}));
    EXPECT_EQ(read_csv("id,name,city,note\n1,a,York\n2,b,Hull\n", allowing), (Texts{"1=a", "2=b"}));
    EXPECT_NE(read_csv("Sales,North,South,West\nid,name,2024\n1,a,b\n2,c,d\n", allowing).front().find("--header-line"),
              std::string::npos);
    Lines lines(text_source("id,name,\n1,a,\n2,b\nc,\n3,d,\n"), 4096);
    CsvRows reader(lines, allowing);
    ASSERT_EQ(reader.open(), std::nullopt);
    for (const bool is_split : {false, true, true, false}) EXPECT_EQ(reader.next().may_be_cut, is_split);
}

TEST(Csv, AFileWhoseLinesAreMostlyFragmentsIsNotTakenForOneColumn) {
    EXPECT_NE(read_csv("id;note\n1;a\nb\nc\n2;d\ne\nf\n").front().find("--delimiter"), std::string::npos);
    EXPECT_EQ(read_csv("host|alias\nh1\nh2|www\nh3\nh4\n", {"", "host|alias"}),
              (Texts{"h1=h1", "h2|www=h2|www", "h3=h3", "h4=h4"}));
    EXPECT_EQ(read_csv("id,a|b,note\n1,red|blue,x\n2,red\n3,red\n", {"id", "note"}), (Texts{"1=x", "2=", "3="}));
}

TEST(Csv, ARowOverTheBoundIsSkippedWhole) {
    const std::string long_text(40, 'x');
    EXPECT_EQ(read_csv("key,value\na,\"" + long_text + "\nb,2\n" + long_text + "\"\nc,3\n", {}, 64),
              (Texts{"!row over 64 bytes", "c=3"}));
    EXPECT_EQ(read_csv("key,value\na," + long_text + long_text + "\nc,3\n", {}, 64),
              (Texts{"!row over 64 bytes", "c=3"}));
}

}  // namespace
}  // namespace ashlar::cli::import
