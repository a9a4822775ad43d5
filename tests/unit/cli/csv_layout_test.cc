// Tests the detection of a CSV file's delimiter and header line.
#include "import/csv_layout.h"

#include <gtest/gtest.h>

namespace ashlar::cli::import {
namespace {

std::string layout(std::string_view text, char delimiter = 0) {
    const CsvLayout out = csv_layout(text, true, delimiter);
    return out.flaw.empty() ? std::string(1, out.delimiter) + " " + std::to_string(out.header_at) : out.flaw;
}

TEST(CsvLayout, ChoosesTheDelimiterThatFitsAllRows) {
    EXPECT_EQ(layout("id,name\n1,tea\n"), ", 0");
    EXPECT_EQ(layout("id;name;price\n1;tea;2,50\n2;cup;3,00\n"), "; 0") << "decimal commas";
    EXPECT_EQ(layout("id\tname\n1\ttea, green\n"), "\t 0");
    EXPECT_EQ(layout("id|name\n1|tea\n"), "| 0");
    EXPECT_EQ(layout("id\n1\n2\n"), ", 0") << "one column";
    EXPECT_EQ(layout("id,note\n1,\"a;b\"\n2,c;d\n"), ", 0");
    EXPECT_EQ(layout("id,note\n1,\n2,\n"), ", 0") << "empty cells count";
    EXPECT_EQ(layout(""), ", 0");
}

TEST(CsvLayout, FindsTheDelimiterIfMostRowsOmitOrAddEmptyLastFields) {
    EXPECT_EQ(layout("id;name;note\n1;Ann\n2;Bob\n3;Cy;vip\n"), "; 0");
    EXPECT_EQ(layout("id\tname\tnote\n1\tAnn\n2\tBob\n"), "\t 0");
    EXPECT_EQ(layout("id;name\n1;Ann;\n2;Bob;\n"), "; 0");
    EXPECT_EQ(layout("id,name,note\n1,Ann\n2,Bob\n3,Cy,vip\n4,Di,vip\n"), ", 0");
    EXPECT_EQ(layout("name|alias\nAnn\nBob\n"), ", 0") << "one column";
}

TEST(CsvLayout, AHeaderThatNoRowConfirmsMustBeChosenButStillShowsTheDelimiter) {
    for (const char* text : {"id;name\n1;Ann;x\n2;Bob;y\n", "Sales;2024;all;towns\nid;name;n\n1;tea;2\n2;cup;3\n"}) {
        EXPECT_NE(layout(text).find("--header-line"), std::string::npos) << text;
        EXPECT_EQ(csv_layout(text, true, 0, true).delimiter, ';') << text;
    }
}

TEST(CsvLayout, AnAmbiguousDelimiterIsAnErrorThatSuggestsTheDelimiterOption) {
    EXPECT_EQ(layout("a,b;c\n1,2;3\n"), "the delimiter could be \",\" or \";\": choose one with --delimiter");
    EXPECT_EQ(layout("a,b;c\n1,2;3\n", ';'), "; 0");
    EXPECT_EQ(layout("a,b;c\n1,2\n", 0), ", 0") << "one of them does not fit the second row";
}

TEST(CsvLayout, AnExcelSepLineSetsTheDelimiterAndIsSkipped) {
    EXPECT_EQ(layout("sep=;\r\nid;name\r\n1;tea\r\n"), "; 7");
    EXPECT_EQ(layout("\"sep=,\"\nid,name\n"), ", 8");
    EXPECT_EQ(layout("sep=,\nid;name\n", ';'), "; 6");
}

TEST(CsvLayout, SkipsATitleAboveTheHeader) {
    EXPECT_EQ(layout("Sales report 2024\n\nid,name\n1,tea\n2,cup\n"), ", 19");
    EXPECT_EQ(layout("Sales report 2024,,\n,,\nid,name,price\n1,tea,2\n2,cup,3\n"), ", 23");
    EXPECT_EQ(layout("Preise\n\nid;name;price\n1;tea;2,50\n2;cup;3,00\n"), "; 8");
    EXPECT_EQ(layout("Report,,\nid,name,price\n1,tea,2\n2,cup,3\nTotal\n"), ", 9");
    EXPECT_EQ(layout("# Source: shop\n# Written: today\nid,name\n1,tea\n"), ", 32");
    EXPECT_EQ(layout("id\n\n1,2\n3,4\n"), ", 0") << "numbers name no columns";
    EXPECT_EQ(layout("name\nSmith, Ann\nLee, Bob\n"), ", 0") << "the only column may have commas in it";
}

TEST(CsvLayout, ATitleThatLooksLikeAHeaderIsReportedAsAmbiguous) {
    EXPECT_NE(layout("Sales, 2024\n\nid,name\n1,tea\n2,cup\n").find("--header-line"), std::string::npos);
    EXPECT_EQ(csv_layout("Sales, 2024\n\nid,name\n1,tea\n", true, 0, true).flaw, "") << "it was said";
    EXPECT_EQ(layout("id,name\n\n1,tea\n2,cup\n"), ", 0");
    EXPECT_EQ(layout("name,city\n\nAnn,Paris\nBob,Ulm\n"), ", 0");
}

TEST(CsvLayout, ATitleOfSeveralLinesOrCellsIsNotMistakenForTheHeader) {
    EXPECT_EQ(layout("Report;;\nDate;2024-05-01;\n;;\ntown;people;area\nBern;134;51\nBasel;177;24\n"), "; 29");
    EXPECT_NE(layout("Sales, all towns\ntown,people\nBern,134\n").find("--header-line"), std::string::npos);
    EXPECT_EQ(layout("name,value\ncolour,red\nsize,134\n"), ", 0");
    EXPECT_EQ(layout("id, name\n1,tea\n2,cup\n"), ", 0");
    EXPECT_NE(layout("Report;;\nDate;2024-05-01;\ntown;people;area\nBern;134;51\nBasel;177;24\nZug;31;22\n")
                  .find("--header-line"),
              std::string::npos);
}

TEST(CsvLayout, DistinguishesValuesFromColumnNames) {
    for (const char* value : {"31", "2024-05-01", "2024-05-01T10:00:00Z", "1.5.2024", "ann@example.org",
                              "6ba7b810-9dad-11d1-80b4-00c04fd430c8", "-2,50"})
        EXPECT_TRUE(is_value(value)) << value;
    for (const char* name : {"name", "q1", "e-mail", "id", "", "@home", "address 2", "col_2024"})
        EXPECT_FALSE(is_value(name)) << name;
}

TEST(CsvLayout, DetectsASpaceAfterEachDelimiter) {
    EXPECT_TRUE(csv_layout("id, name, note\n1, tea, x\n", true, 0).blanks_between);
    EXPECT_FALSE(csv_layout("id, name,note\n1, tea,x\n", true, 0).blanks_between);
}

TEST(CsvLayout, DetectsTheDelimiterEvenIfTheSampleEndsInTheMiddleOfARow) {
    EXPECT_EQ(csv_layout("id;name\n1;tea\n2", false, 0).delimiter, ';');
}

}  // namespace
}  // namespace ashlar::cli::import
