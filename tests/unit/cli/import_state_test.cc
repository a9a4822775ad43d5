// What an import remembers, and its account.
#include "import/state.h"

#include <fstream>

#include <gtest/gtest.h>

#include "import/batch.h"
#include "import/input.h"
#include "import/seen_keys.h"
#include "test_folder.h"

namespace ashlar::cli::import {
namespace {

State example() {
    State out;
    out.identity = "file \"x\" size 7";
    out.offset = 5'000'000'000;
    out.line = 12;
    out.last_key = "k\xff";
    out.place = {"ring", "t", {"a1", "b2"}, 7};
    out.tally.stored = 10;
    out.tally.refuse("too large", "key \x01");
    out.tally.refuse("too large", "another", "entry_too_large", 7);
    return out;
}

TEST(ImportState, ComesBackAsItWas) {
    auto back = state_from(state_text(example()));
    ASSERT_TRUE(back);
    EXPECT_EQ(back->identity, example().identity);
    EXPECT_EQ(back->offset, 5'000'000'000u);
    EXPECT_EQ(back->line, 12u);
    EXPECT_EQ(back->last_key, "k\xff");
    EXPECT_EQ(back->place.same(example().place), Place::Same::yes);
    EXPECT_EQ(back->tally.stored, 10);
    EXPECT_EQ(back->tally.refused.at("too large").count, 2);
    EXPECT_EQ(back->tally.refused.at("too large").example, "key \x01");
    EXPECT_EQ(back->tally.refused.at("too large").lines, std::vector<std::uint64_t>{7});
}

TEST(ImportState, ADamagedOneIsNone) {
    std::string whole = state_text(example());
    for (std::size_t cut = 0; cut + 2 < whole.size(); ++cut) EXPECT_FALSE(state_from(whole.substr(0, cut))) << cut;
    EXPECT_FALSE(state_from("{\"ashlar_import\":1,\"offset\":1,\"line\":1,\"stored\":0}"));
    EXPECT_FALSE(state_from("{\"ashlar_import\":2,\"offset\":-1,\"line\":1,\"stored\":0}"));
}

TEST(ImportState, BelongsToOneClusterAndOneTable) {
    const Place here{"ring", "t", {"a1", "b2"}, 7};
    EXPECT_EQ(here.same({"ring", "t", {"b2", "c3"}, 7}), Place::Same::yes) << "a node was replaced";
    EXPECT_EQ(here.same({"ring", "t", {"c3"}, 7}), Place::Same::no) << "another cluster of that name";
    EXPECT_EQ(here.same({"ring", "t", {}, 7}), Place::Same::no);
    EXPECT_EQ(here.same({"ring", "t", {"a1"}, 8}), Place::Same::no) << "the table was made anew";
    EXPECT_EQ(here.same({"ring", "u", {"a1"}, 7}), Place::Same::no);
    EXPECT_EQ(here.same({"ring", "t", {"a1"}, {}}), Place::Same::open);
    EXPECT_EQ((Place{"stub", "t", {}, {}}.same({"stub", "t", {}, {}})), Place::Same::open);
}

TEST(ImportNote, IsReplacedAsAWholeAndRemoved) {
    TestFolder folder;
    auto note = NoteFile::open(folder / "state");
    ASSERT_TRUE(note);
    EXPECT_FALSE(note->noted());
    note->remove();
    State state = example();
    ASSERT_TRUE(note->save(state));
    state.offset = 9;
    ASSERT_TRUE(note->save(state));
    auto back = NoteFile::open(folder / "state");
    ASSERT_TRUE(back && back->noted());
    EXPECT_EQ(back->noted()->offset, 9u);
    EXPECT_EQ(folder.names(), (std::vector<std::string>{"state"}));
    back->remove();
    EXPECT_TRUE(folder.names().empty());
    auto nowhere = NoteFile::open(folder / "no/such/folder");
    ASSERT_TRUE(nowhere);
    EXPECT_FALSE(nowhere->save(state));
}

TEST(ImportNote, WhatIsNoNoteStaysAsItIs) {
    TestFolder folder;
    std::ofstream(folder / "letter") << "dear reader";
    EXPECT_FALSE(NoteFile::open(folder / "letter"));
    std::ofstream(folder / "empty") << "";
    auto unused = NoteFile::open(folder / "empty");
    ASSERT_TRUE(unused);
    unused->remove();
    EXPECT_EQ(folder.names(), (std::vector<std::string>{"empty", "letter"})) << "nothing was noted in it";
    auto device = NoteFile::open("/dev/null");
    ASSERT_TRUE(device);
    EXPECT_TRUE(device->save(example()));
    device->remove();
    EXPECT_FALSE(NoteFile::open("/dev/null")->noted());
    std::ofstream(folder / "older") << "{\"ashlar_import\":1,\"offset\":5}";
    auto older = NoteFile::open(folder / "older");
    ASSERT_TRUE(older) << "a note of an earlier release is one, and says nothing";
    EXPECT_FALSE(older->noted());
}

TEST(ImportInput, FormatByName) {
    EXPECT_EQ(guess_format("/var/lib/dpkg/status"), "control");
    EXPECT_EQ(guess_format("deb.debian.org_main_binary-amd64_Packages"), "control");
    EXPECT_EQ(guess_format("a/b.jsonl"), "json");
    EXPECT_EQ(guess_format("b.csv"), "csv");
    EXPECT_EQ(guess_format("B.CSV"), "csv");
    EXPECT_EQ(guess_format("b.JSONL.gz"), "json");
    EXPECT_EQ(guess_format("main_Packages.zst"), "control");
    EXPECT_EQ(guess_format("dir.csv/file"), "");
    EXPECT_EQ(guess_format("-"), "");
}

TEST(ImportInput, FormatByWhatItHolds) {
    EXPECT_EQ(format_of("\n {\"key\""), "json");
    EXPECT_EQ(format_of("[\n"), "json");
    EXPECT_EQ(format_of("# list\nPackage: a\n"), "control");
    EXPECT_EQ(format_of("id,name\n"), "");
    EXPECT_EQ(format_of(""), "");
}

TEST(ImportInput, AnotherFileIsAnotherIdentity) {
    TestFolder folder;
    std::ofstream(folder / "file") << "one";
    auto input = Input::open(folder / "file");
    ASSERT_TRUE(input);
    EXPECT_TRUE((*input)->regular());
    EXPECT_EQ((*input)->size(), 3u);
    auto first = (*input)->identity();
    std::ofstream(folder / "file") << "two";
    auto again = Input::open(folder / "file");
    ASSERT_TRUE(again && first);
    auto second = (*again)->identity();
    ASSERT_TRUE(second);
    EXPECT_NE(*first, *second);
    EXPECT_FALSE(Input::open(folder / "missing"));
    EXPECT_FALSE(Input::open(folder / "."));
}

TEST(ImportTally, ReasonsAreBounded) {
    Tally tally;
    for (int i = 0; i < 1000; ++i) tally.fail("reason " + std::to_string(i), "e");
    EXPECT_LE(tally.failed.size(), 51u);
    EXPECT_EQ(Tally::total(tally.failed), 1000);
    Tally sum;
    sum.merge(tally);
    sum.merge(tally);
    EXPECT_EQ(Tally::total(sum.failed), 2000);
    EXPECT_EQ(sum.records(), 2000);
}

TEST(ImportKeys, ThoseThatComeAgainAreCounted) {
    SeenKeys seen;
    for (int round = 0; round < 3; ++round) {
        for (int i = 0; i < 20'000; ++i) {
            const bool again = round > 0 && i % 2 == 0;
            if (round == 0 || again) {
                EXPECT_EQ(seen.add("key " + std::to_string(i)), again);
            }
        }
    }
    EXPECT_EQ(seen.repeated(), 10'000);
    EXPECT_EQ(seen.repeats(), 20'000);
    EXPECT_TRUE(seen.contains("key 7"));
    EXPECT_FALSE(seen.contains("key -7"));
}

TEST(ImportExpiry, IsRoundedUpAndNeverZero) {
    EXPECT_EQ(seconds_left(1'000'001, 0), 2);
    EXPECT_EQ(seconds_left(1'000'000, 0), 1);
    EXPECT_EQ(seconds_left(5, 10), 1);
}

}  // namespace
}  // namespace ashlar::cli::import
