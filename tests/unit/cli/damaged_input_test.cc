// Generates CSV and JSON files with damaged records in random places, and checks that a reader accounts for all of
// them: each record is either read exactly, or refused on one of its own lines, and nothing else is read as a record.
#include <array>
#include <map>
#include <random>
#include <set>

#include <gtest/gtest.h>
#include <boost/json.hpp>

#include "import/csv.h"
#include "import/json_records.h"
#include "text_input.h"

namespace ashlar::cli::import {
namespace {

constexpr unsigned damaged_input_seeds = 300;

/// A generated file, and what it is meant to contain.
struct DamagedFile {
    struct Meant {
        std::string key, value;
        bool is_damaged = false;  ///< The reader may refuse the record.
        std::uint64_t first_line = 0, last_line = 0;
    };
    std::string text;
    std::vector<Meant> records;

    std::uint64_t line() const { return 1 + static_cast<std::uint64_t>(std::ranges::count(text, '\n')); }
    void add(Meant record, const std::string& spelled) {
        record.first_line = line();
        text += spelled;
        record.last_line = line();
        records.push_back(std::move(record));
    }
    /// Two damaged records in succession can look like one, so there is an intact one between them.
    bool may_damage_next() const { return records.empty() || !records.back().is_damaged; }
};

/// With `keeps_intact`, only damaged records may be refused. With `counts_exactly`, each is refused just once.
void expect_accounted_for(const DamagedFile& file, Reader& reader, bool keeps_intact, bool counts_exactly) {
    std::map<std::string, std::string> stored;
    std::multiset<std::uint64_t> refused;
    for (Found found; (found = reader.next()).kind != Found::Kind::end;) {
        if (found.kind == Found::Kind::refused) {
            refused.insert(found.line);
            continue;
        }
        ASSERT_TRUE(stored.emplace(found.record.key, found.record.values.at(0).bytes).second) << found.record.key;
    }
    for (const DamagedFile::Meant& record : file.records) {
        if (const auto read = stored.extract(record.key)) {
            ASSERT_EQ(read.mapped(), record.value);
            continue;
        }
        ASSERT_TRUE(record.is_damaged || !keeps_intact) << record.key << " is intact, but was not read";
        const auto line = refused.lower_bound(record.first_line);
        ASSERT_TRUE(line != refused.end() && *line <= record.last_line)
            << record.key << " was neither read nor refused";
        refused.erase(line);
    }
    ASSERT_TRUE(stored.empty()) << stored.begin()->first << " is not a record";
    ASSERT_TRUE(refused.empty() || !counts_exactly) << "a surplus refusal on line " << *refused.begin();
}

template <class Choices>
auto one_of(std::mt19937& chance, const Choices& choices) {
    return choices[chance() % std::size(choices)];
}

struct JsonLayout {
    const char *name, *before, *between, *after;
    int indent = -1;  ///< The spaces for each level, or -1 for a record on one line.
    std::size_t margin = 0;
    bool is_aligned = false;  ///< Each record is indented by a random amount.
    bool keeps_intact = true;
};

std::string spelled_json(const boost::json::value& value, const JsonLayout& layout, std::size_t level = 0) {
    if (layout.indent < 0 || value.is_primitive()) return boost::json::serialize(value);
    const auto line = [&layout](std::size_t depth) {
        return "\n" + std::string(layout.margin + depth * static_cast<std::size_t>(layout.indent), ' ');
    };
    std::string out;
    const auto add = [&](const std::string& name, const boost::json::value& inner) {
        out += (out.empty() ? "" : ",") + line(level + 1) + name + spelled_json(inner, layout, level + 1);
    };
    if (value.is_array()) {
        for (const auto& element : value.get_array()) add("", element);
        return "[" + out + line(level) + "]";
    }
    for (const auto& member : value.get_object()) add(boost::json::serialize(member.key()) + ": ", member.value());
    return "{" + out + line(level) + "}";
}

/// Nested objects have a key too, so that they would be stored if they were mistaken for records.
boost::json::value random_object(std::mt19937& chance, const std::string& key) {
    const char* texts[] = {"tea", "say \"hi\"", "C:\\new\\", "two\nlines", "{\"id\":\"text\"}",
                           "a{",  "b}, c",      "[d",        "e]"};
    boost::json::object out{{"id", key}, {"text", one_of(chance, texts)}};
    const boost::json::object nested{{"id", "nested"}};
    if (chance() % 3 == 0) out["inner"] = nested;
    if (chance() % 3 == 0) out["list"] = boost::json::array{nested, nested, nested};
    const boost::json::array row{nested, 7, nested};
    if (chance() % 6 == 0) out["grid"] = boost::json::array(2, row);
    if (chance() % 2 == 0) out["n"] = 7;
    return out;
}

/// Truncates the text, or removes or inserts one character, so that it is no longer JSON.
std::string damaged_json(std::mt19937& chance, const std::string& text, bool spares_indentation) {
    while (true) {
        std::string out = text;
        const std::size_t at = 1 + chance() % (text.size() - 1);
        const auto kind = chance() % 4;
        if (kind == 1 && spares_indentation && text[text.find_last_not_of(' ', at - 1)] == '\n') continue;
        if (kind == 0) out.resize(at);
        if (kind == 1) out.insert(at, 1, one_of(chance, std::string_view("\"\\{}[],:x")));
        if (kind == 2) out.erase(text.find_first_of("\"{}[],:", at), 1);
        if (kind == 3) out.erase(chance() % 2 == 0 ? 0 : text.size() - 1, 1);
        boost::system::error_code error;
        boost::json::parse(out, error);
        if (error) return out;
    }
}

TEST(DamagedInput, EveryJsonRecordIsReadExactlyOrRefusedWithItsLine) {
    const JsonLayout layouts[] = {
        {"lines", "", "\n", "\n"},
        {"lines from Windows", "", "\r\n", ""},
        {"aligned lines", "", "\n", "\n", -1, 0, true},
        {"an array of lines", "[\n", ",\n", "\n]\n"},
        {"an array of aligned lines", "[\n", ",\n", "\n]\n", -1, 0, true},
        {"an array on one line", "[", ",", "]\n", -1, 0, false, false},
        {"indented objects", "", "\n", "\n", 2},
        {"an indented array", "[\n  ", ",\n  ", "\n]\n", 2, 2},
        {"an array with joined braces", "[", ", ", "]\n", 2, 0, false, false},
        {"unindented objects", "", "\n", "\n", 0, 0, false, false},
        {"an unindented array", "[\n", ",\n", "\n]\n", 0, 0, false, false},
    };
    for (const JsonLayout& layout : layouts) {
        for (unsigned seed = 0; seed < damaged_input_seeds && !HasFailure(); ++seed) {
            std::mt19937 chance(seed);
            // A stray character in the indentation can make the records after it doubtful too.
            const bool spares_indentation = layout.indent < 0 || seed % 2 == 0;
            DamagedFile file{layout.before, {}};
            for (int i = 0; i < 12; ++i) {
                const std::string key = "k" + std::to_string(i);
                const boost::json::value object = random_object(chance, key);
                const bool is_damaged = file.may_damage_next() && chance() % 6 == 0;
                const std::string text = spelled_json(object, layout);
                file.text += (i == 0 ? "" : layout.between) + std::string(layout.is_aligned ? chance() % 9 : 0, ' ');
                file.add({key, boost::json::serialize(object), is_damaged},
                         is_damaged ? damaged_json(chance, text, spares_indentation) : text);
            }
            file.text += layout.after;
            SCOPED_TRACE(std::string(layout.name) + ", seed " + std::to_string(seed) + ":\n" + file.text);
            Lines lines(text_source(file.text, 200 + chance() % 800), 4096);
            JsonRecords reader(lines, "id");
            expect_accounted_for(file, reader, layout.keeps_intact && spares_indentation, false);
        }
    }
}

TEST(DamagedInput, NoNestedObjectIsStoredIfItsRecordHasLostItsBeginning) {
    const JsonLayout layouts[] = {
        {"lines", "", "\n", "\n"},
        {"an array of lines", "[\n", ",\n", "\n]\n", -1, 0, false, false},
        {"indented objects", "", "\n", "\n", 2, 0, false, false},
        {"an indented array", "[\n  ", ",\n  ", "\n]\n", 2, 2, false, false},
    };
    for (const JsonLayout& layout : layouts) {
        for (unsigned seed = 0; seed < damaged_input_seeds && !HasFailure(); ++seed) {
            std::mt19937 chance(seed);
            DamagedFile file{layout.before, {}};
            for (int i = 0; i < 12; ++i) {
                const std::string key = "k" + std::to_string(i);
                const boost::json::value object = random_object(chance, key);
                const std::string text = spelled_json(object, layout);
                // A file that begins with a list cannot be told from an array of records.
                const std::size_t cut = text.find_first_of(i == 0 ? "{" : "{[", 1 + chance() % text.size());
                const bool is_damaged = file.may_damage_next() && cut != text.npos && chance() % 4 == 0;
                file.text += i == 0 ? "" : layout.between;
                file.add({key, boost::json::serialize(object), is_damaged}, text.substr(is_damaged ? cut : 0));
            }
            file.text += layout.after;
            SCOPED_TRACE(std::string(layout.name) + ", seed " + std::to_string(seed) + ":\n" + file.text);
            Lines lines(text_source(file.text, 200 + chance() % 800), 4096);
            JsonRecords reader(lines, "id");
            expect_accounted_for(file, reader, layout.keeps_intact, false);
        }
    }
}

/// Writes a field as RFC 4180 says, as dsbulk does, or as Python's module csv does with an escape character.
std::string spelled_field(const std::string& text, CsvRow::Escapes escapes) {
    const bool is_quoted = text.find_first_of(escapes == CsvRow::Escapes::everywhere ? ",\n" : ",\n\"") != text.npos;
    const bool is_escaped =
        escapes == CsvRow::Escapes::everywhere || (escapes == CsvRow::Escapes::in_quotes && is_quoted);
    std::string out;
    for (const char c : text) {
        if (c == '"' || (c == '\\' && is_escaped)) out += is_escaped ? '\\' : '"';
        out += c;
    }
    return is_quoted ? '"' + out + '"' : out;
}

std::string damaged_row(std::mt19937& chance, const std::string& key, std::string field) {
    const bool is_quoted = field.starts_with('"');
    switch (chance() % 6) {
        case 0:
            return key;
        case 1:
            return key + "," + field + ",7,surplus";
        case 2:
            return key + "," + field + ",\xff";
        case 3:
            return key + "," + (is_quoted ? field.substr(0, field.size() - 1) : "\"tea") + ",7";
        case 4:
            return key + "," + (is_quoted ? field : "\"tea\"") + "x,7";
        default:
            return key + "," + (is_quoted ? field.insert(1, "a\"b") : "\"a\"b\"") + ",7";
    }
}

TEST(DamagedInput, EveryCsvRowIsReadExactlyOrRefusedWithItsLine) {
    const std::vector<std::string> on_one_line{"tea",           "",      "a, b",    "say \"hi\" now",
                                               "C:\\new\\temp", "dir\\", "a\\, b\\"};
    std::vector<std::string> any = on_one_line;
    any.insert(any.end(),
               {"two\nlines", "one\n\ntwo, three\nfour", "ends with a line break\n", ", begins with a comma"});
    for (const auto escapes : {CsvRow::Escapes::none, CsvRow::Escapes::in_quotes, CsvRow::Escapes::everywhere}) {
        for (unsigned seed = 0; seed < 2 * damaged_input_seeds && !HasFailure(); ++seed) {
            std::mt19937 chance(seed);
            const bool is_simple = seed % 2 == 0;
            const char* line_end = chance() % 2 == 0 ? "\n" : "\r\n";
            DamagedFile file{std::string("id,text,n") + line_end, {}};
            for (int i = 0; i < 20; ++i) {
                // The first row is intact, and shows whether unquoted fields have escapes.
                const std::string key = "k" + std::to_string(i);
                const std::string text = i == 0 ? "C:\\temp" : one_of(chance, is_simple ? on_one_line : any);
                const std::string field = spelled_field(text, escapes);
                const bool is_damaged = i > 0 && file.may_damage_next() && chance() % 6 == 0;
                file.add({key, text, is_damaged},
                         is_damaged ? damaged_row(chance, key, field) : key + "," + field + ",7");
                file.text += line_end;
            }
            SCOPED_TRACE("escapes " + std::to_string(static_cast<int>(escapes)) + ", seed " + std::to_string(seed) +
                         ":\n" + file.text);
            Lines lines(text_source(file.text, 200 + chance() % 800), 4096);
            CsvRows reader(lines, {"id", "text", ',', 1, false, escapes != CsvRow::Escapes::none});
            ASSERT_EQ(reader.open(), std::nullopt);
            expect_accounted_for(file, reader, is_simple, is_simple);
        }
    }
}

CsvColumns::Doubtful doubtful_rows(bool is_strict) {
    return is_strict ? CsvColumns::Doubtful::refused : CsvColumns::Doubtful::judged;
}

/// Removes a delimiter, or everything from a delimiter on.
std::string damaged_short_row(std::mt19937& chance, std::string row) {
    const std::size_t delimiter = row.find(',', chance() % row.rfind(','));
    return row.erase(delimiter, chance() % 2 == 0 ? 1 : row.size());
}

TEST(DamagedInput, ACsvRowThatHasLostADelimiterOrItsEndIsRefused) {
    for (unsigned seed = 0; seed < damaged_input_seeds && !HasFailure(); ++seed) {
        std::mt19937 chance(seed);
        // Unless the import is strict, short rows that lie close together are taken to be the style of the file.
        const bool is_strict = seed % 2 == 0;
        DamagedFile file{"id,text,n,unit\n", {}};
        for (int i = 0, last_damaged = -200; i < 400; ++i) {
            const std::string key = "k" + std::to_string(i);
            // A strict import also refuses a row whose unquoted first or last field may continue in the damaged one.
            std::string row = is_strict ? '"' + key + "\",tea,7,\"cups\"" : key + ",tea,7,cups";
            const bool is_damaged = i - last_damaged > (is_strict ? 1 : 101) && chance() % 20 == 0;
            if (is_damaged) last_damaged = i;
            if (is_damaged) row = damaged_short_row(chance, key + ",tea,7,cups");
            file.add({key, "tea", is_damaged}, row);
            file.text += "\n";
        }
        SCOPED_TRACE("seed " + std::to_string(seed) + ":\n" + file.text);
        Lines lines(text_source(file.text, 200 + chance() % 800), 4096);
        CsvRows reader(lines, {.key = "id", .value = "text", .doubtful = doubtful_rows(is_strict)});
        ASSERT_EQ(reader.open(), std::nullopt);
        expect_accounted_for(file, reader, true, true);
    }
}

TEST(DamagedInput, ACsvRowThatALineBreakHasSplitIsRefused) {
    for (unsigned seed = 0; seed < damaged_input_seeds && !HasFailure(); ++seed) {
        std::mt19937 chance(seed);
        DamagedFile file{"id,text,n,unit\n", {}};
        for (int i = 0; i < 200; ++i) {
            const std::string key = "k" + std::to_string(i);
            const char* split[] = {",green\ntea,7,cups", ",green\n\nor black\ntea,7,cups", ",a\nb,c\nd,e"};
            const bool is_damaged = file.may_damage_next() && chance() % 10 == 0;
            file.add({key, "tea", is_damaged}, key + (is_damaged ? one_of(chance, split) : ",tea,7,cups"));
            file.text += "\n";
        }
        SCOPED_TRACE("seed " + std::to_string(seed) + ":\n" + file.text);
        Lines lines(text_source(file.text, 200 + chance() % 800), 4096);
        CsvRows reader(lines, {.key = "id", .value = "text"});
        ASSERT_EQ(reader.open(), std::nullopt);
        expect_accounted_for(file, reader, true, false);
    }
}

TEST(DamagedInput, ACsvRowWithALineBreakInItsLastFieldIsListedOrWithStrictRefused) {
    for (unsigned seed = 0; seed < damaged_input_seeds && !HasFailure(); ++seed) {
        std::mt19937 chance(seed);
        const bool is_strict = seed % 2 == 0;
        const char* texts[] = {"green\ntea", "green\r\n\r\ntea", "green\nor\nblack", "\n12",
                               "a\n \nb",    "green\ntea, hot",  "a\nb, c, d, e",    "a\n\"b, c, d\""};
        DamagedFile file{"id,n,text\n", {}};
        std::set<std::uint64_t> cut_lines, listed;
        bool follows_damage = false, follows_lone_field = false;
        for (std::uint64_t rows = 1 + chance() % 200; rows > 0; --rows) {
            const bool is_damaged = chance() % 10 == 0;
            if (is_damaged || follows_lone_field) cut_lines.insert(file.line());
            const std::string key = std::to_string(rows), text = is_damaged ? one_of(chance, texts) : "tea";
            // The row below a damaged one could be its rest, so the reader may refuse it too.
            file.add({key, text, is_damaged || follows_damage}, key + ",7," + text);
            follows_damage = is_damaged;
            follows_lone_field = is_damaged && !text.contains(',');
            file.text += "\n";
        }
        SCOPED_TRACE("seed " + std::to_string(seed) + ":\n" + file.text);
        Lines lines(text_source(file.text, 200 + chance() % 800), 4096);
        CsvRows reader(
            lines,
            {.key = "id", .value = "text", .delimiter = ',', .header_line = 1, .doubtful = doubtful_rows(is_strict)});
        ASSERT_EQ(reader.open(), std::nullopt);
        if (is_strict) {
            expect_accounted_for(file, reader, true, false);
            continue;
        }
        for (Found found; (found = reader.next()).kind != Found::Kind::end;)
            if (found.may_be_cut) listed.insert(found.line);
        EXPECT_EQ(listed, cut_lines);
    }
}

/// Returns a file in which line breaks have split the words of random fields. Its rows end with `ending`, and so
/// does its header if `has_regular_header` is set.
DamagedFile file_with_split_fields(std::mt19937& chance, const std::string& ending, bool has_regular_header) {
    const std::size_t columns = 2 + chance() % 3;
    const bool has_ids = chance() % 2 == 0;
    DamagedFile file{std::string("id,text,a,b").substr(0, 3 + 2 * columns) +
                         (chance() % 2 == 0 || has_regular_header ? ending : "") + "\n",
                     {}};
    const auto word = [](std::size_t n) {
        return std::string{'w', static_cast<char>('a' + n / 26), static_cast<char>('a' + n % 26)};
    };
    for (std::size_t row = 0, rows = 20 + chance() % 200; row < rows; ++row) {
        std::vector<std::string> fields(columns, "tea");
        fields[0] = has_ids ? std::to_string(row) : word(row);
        const bool is_damaged = (!ending.empty() || file.may_damage_next()) && chance() % 10 == 0;
        if (is_damaged) {
            const std::size_t field = chance() % columns;
            // The rest of a split ID looks like a whole row.
            const std::string rest = field == 0 && has_ids ? "7" : "x" + word(row);
            fields[field] += one_of(chance, std::array{"\n", "\n\n", "\nor\n"}) + rest;
        }
        std::string text = fields[0];
        for (std::size_t i = 1; i < columns; ++i) text += "," + fields[i];
        file.add({fields[0], fields[1], is_damaged}, text + ending);
        file.text += "\n";
    }
    return file;
}

TEST(DamagedInput, NoPartOfACsvRowIsStoredSilentlyWhereverALineBreakHasSplitIt) {
    for (unsigned seed = 0; seed < 4 * damaged_input_seeds && !HasFailure(); ++seed) {
        std::mt19937 chance(seed);
        const bool is_strict = seed % 2 == 0;
        const DamagedFile file = file_with_split_fields(chance, one_of(chance, std::array{"", ",", ",,,"}), is_strict);
        SCOPED_TRACE("seed " + std::to_string(seed) + ":\n" + file.text);
        Lines lines(text_source(file.text, 200 + chance() % 800), 4096);
        CsvRows reader(lines, {.key = "id", .value = "text", .doubtful = doubtful_rows(is_strict)});
        ASSERT_EQ(reader.open(), std::nullopt);
        if (is_strict) {
            expect_accounted_for(file, reader, false, false);
            continue;
        }
        for (Found found; (found = reader.next()).kind != Found::Kind::end;) {
            const auto& meant = *std::ranges::lower_bound(file.records, found.line, {}, &DamagedFile::Meant::last_line);
            if (!meant.is_damaged) {
                ASSERT_EQ(found.kind, Found::Kind::record) << "line " << found.line;
            } else if (found.kind == Found::Kind::record) {
                ASSERT_TRUE(found.is_short || found.may_be_cut) << "line " << found.line;
            }
        }
    }
}

TEST(DamagedInput, WithStrictNoPartOfASplitCsvRowIsStoredWhateverItsFieldsLookLike) {
    for (unsigned seed = 0; seed < 4 * damaged_input_seeds && !HasFailure(); ++seed) {
        std::mt19937 chance(seed);
        const std::size_t columns = 2 + chance() % 3, one_in = 1 + chance() % 30;
        const std::string ending(chance() % 8, ',');
        DamagedFile file{std::string("id,text,a,b").substr(0, 3 + 2 * columns) + ending + "\n", {}};
        std::vector<bool> is_split(3 + chance() % 200);
        for (std::size_t row = 1; row + 1 < is_split.size(); ++row) is_split[row] = chance() % one_in == 0;
        for (std::size_t row = 1; row + 1 < is_split.size(); ++row) {
            std::vector<std::string> fields(columns, std::to_string(row));
            if (is_split[row])
                fields[chance() % columns] += one_of(chance, std::array{"\n999", "\n\n999", "\n998\n999"});
            std::string text = fields[0];
            for (std::size_t i = 1; i < columns; ++i) text += "," + fields[i];
            file.add({fields[0], fields[1], is_split[row - 1] || is_split[row] || is_split[row + 1]}, text + ending);
            file.text += "\n";
        }
        SCOPED_TRACE("seed " + std::to_string(seed) + ":\n" + file.text);
        Lines lines(text_source(file.text, 200 + chance() % 800), 4096);
        CsvRows reader(lines, {.key = "id", .value = "text", .header_line = 1, .doubtful = doubtful_rows(true)});
        ASSERT_EQ(reader.open(), std::nullopt);
        expect_accounted_for(file, reader, true, false);
    }
}

TEST(DamagedInput, EveryShortCsvRowIsRefusedOrMarkedInAFileOfAnySize) {
    for (unsigned seed = 0; seed < damaged_input_seeds && !HasFailure(); ++seed) {
        std::mt19937 chance(seed);
        const std::uint64_t last_line = 2 + chance() % 300, rarity = 1 + chance() % 60;
        std::string text = "id,text,n,unit\n";
        std::set<std::uint64_t> short_lines, reported;
        for (std::uint64_t line = 2; line <= last_line; ++line) {
            std::string row = "k,tea,7,cups";
            if (chance() % rarity == 0) {
                row = damaged_short_row(chance, row);
                short_lines.insert(line);
            }
            text += row + "\n";
        }
        Lines lines(text_source(text, 200 + chance() % 800), 4096);
        CsvRows reader(lines, {.key = "id", .value = "text", .delimiter = ',', .header_line = 1});
        ASSERT_EQ(reader.open(), std::nullopt);
        for (Found found; (found = reader.next()).kind != Found::Kind::end;)
            if (found.kind == Found::Kind::refused || found.is_short) reported.insert(found.line);
        EXPECT_EQ(reported, short_lines) << "seed " << seed;
    }
}

}  // namespace
}  // namespace ashlar::cli::import
