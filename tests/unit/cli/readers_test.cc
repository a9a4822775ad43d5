// What every reader of import promises, on generated inputs: it ends, stays within its bound, counts every byte, and
// finds the same however the input comes in pieces.
#include <functional>
#include <memory>
#include <random>

#include <gtest/gtest.h>

#include "import/control.h"
#include "import/csv.h"
#include "import/json_records.h"
#include "text_input.h"

namespace ashlar::cli::import {
namespace {

constexpr std::size_t bound = 200;

struct Form {
    const char* name;
    std::vector<std::string> pieces;  ///< texts are made of these, so that they are often nearly right
    std::function<std::unique_ptr<Reader>(Lines&)> open;
};

std::vector<Form> forms() {
    return {
        {"json",
         {"{\"key\":\"a\",\"value\":\"b\"}", "{\"key\":\"", "\"}", "\n", "\r\n", "\\u0000", "[[[[", "\xff",
          "{\"key_base64\":\"/w==\",", "\"value\":1}", " ", "[", "]", ",", "{", "}"},
         [](Lines& lines) { return std::make_unique<JsonRecords>(lines, ""); }},
        {"control",
         {"Package: a\n", "Architecture: all\n", " more\n", "\n", "\n\n", "no field\n", "# comment\n", "Package:\n",
          "\xff\n", std::string(150, 'x')},
         [](Lines& lines) { return std::make_unique<ControlParagraphs>(lines); }},
        {"csv",
         {"a,b\n", "a,\"b\n", "\"\"", "\"", ",", "\n", "\r\n", "key", "\"x,y\",z\n", "\xff", std::string(150, 'x')},
         [](Lines& lines) -> std::unique_ptr<Reader> {
             auto reader = std::make_unique<CsvRows>(lines, CsvColumns{"", "", ','});
             if (reader->open()) return nullptr;
             return reader;
         }},
    };
}

std::string text_of(const Found& found) {
    const std::string place = " line " + std::to_string(found.line) + " to " + std::to_string(found.end_offset);
    if (found.kind == Found::Kind::refused) return "!" + found.refusal.reason + place;
    return found.record.key + "=" + found.record.values.front().bytes + place;
}

Texts read_all(const Form& form, const std::string& text, std::size_t piece) {
    Lines lines(text_source(text, piece), bound);
    auto reader = form.open(lines);
    Texts out;
    std::uint64_t offset = 0;
    while (reader) {
        Found found = reader->next();
        if (found.kind == Found::Kind::end) break;
        if (found.kind == Found::Kind::record) {
            EXPECT_LE(found.record.values.front().bytes.size(), bound);
        }
        // Only a missing bracket at the end is refused without taking anything.
        EXPECT_TRUE(found.end_offset > offset || offset == text.size()) << form.name << ": " << text;
        EXPECT_EQ(found.end_offset, lines.offset());
        offset = found.end_offset;
        out.push_back(text_of(found));
        if (out.size() > text.size()) return out;
    }
    if (reader) {
        EXPECT_EQ(lines.offset(), text.size()) << form.name << ": " << text;
    }
    return out;
}

TEST(Readers, FindTheSameHoweverTheInputIsCut) {
    std::mt19937 chance(11);
    for (const Form& form : forms()) {
        for (int round = 0; round < 500; ++round) {
            std::string text = form.name == std::string("csv") ? "key,value\n" : "";
            for (int i = 0; i < 30; ++i) text += form.pieces[chance() % form.pieces.size()];
            ASSERT_EQ(read_all(form, text, 7), read_all(form, text, 1 + chance() % 400)) << form.name << ": " << text;
        }
    }
}

TEST(Readers, EndOnAnyBytes) {
    std::mt19937 chance(12);
    for (const Form& form : forms()) {
        for (int round = 0; round < 200; ++round) {
            std::string text(chance() % 2000, '\0');
            for (char& c : text) c = static_cast<char>(chance() % 8 == 0 ? '\n' : chance());
            read_all(form, text, 64);
        }
    }
}

}  // namespace
}  // namespace ashlar::cli::import
