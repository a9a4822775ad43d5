// Tests that a file yields the same records, or a clear error, with every compression, encoding and line ending.
#include "import/source_text.h"

#include <gtest/gtest.h>

#include <fstream>
#include <functional>
#include <map>

#include <iconv.h>
#include <zlib.h>
#include <zstd.h>

#include "import/decode.h"
#include "test_folder.h"
#include "text_input.h"

namespace ashlar::cli::import {
namespace {

/// Returns the records of a file. An error message appears with the prefix "?".
Texts records(const std::string& file, Import wanted = {}) {
    wanted.file = file;
    auto text = SourceText::open(wanted);
    if (!text) return {"?" + text.failure().sentence};
    if (auto opened = (*text)->open_reader(10'000, ""); !opened) return {"?" + opened.failure().sentence};
    Texts out = all_found((*text)->reader());
    if (!(*text)->lines().trouble().empty()) out.push_back("?" + (*text)->lines().trouble());
    return out;
}

std::string converted(const std::string& text, const char* to) {
    const iconv_t table = ::iconv_open(to, "UTF-8");
    std::string from = text, out(text.size() * 4 + 8, '\0');
    char* in = from.data();
    char* at = out.data();
    std::size_t left = from.size(), room = out.size();
    EXPECT_EQ(::iconv(table, &in, &left, &at, &room), 0u) << to;
    ::iconv_close(table);
    out.resize(out.size() - room);
    return out;
}

std::string gzipped(const std::string& text) {
    z_stream stream{};
    EXPECT_EQ(::deflateInit2(&stream, 6, Z_DEFLATED, 15 + 16, 8, Z_DEFAULT_STRATEGY), Z_OK);
    std::string from = text, out(::deflateBound(&stream, text.size()) + 32, '\0');
    stream.next_in = reinterpret_cast<Bytef*>(from.data());
    stream.avail_in = static_cast<uInt>(from.size());
    stream.next_out = reinterpret_cast<Bytef*>(out.data());
    stream.avail_out = static_cast<uInt>(out.size());
    EXPECT_EQ(::deflate(&stream, Z_FINISH), Z_STREAM_END);
    out.resize(stream.total_out);
    ::deflateEnd(&stream);
    return out;
}

std::string zstd_packed(const std::string& text) {
    std::string out(::ZSTD_compressBound(text.size()), '\0');
    out.resize(::ZSTD_compress(out.data(), out.size(), text.data(), text.size(), 3));
    return out;
}

std::string replaced(std::string text, const std::string& what, const std::string& by) {
    for (std::size_t at = 0; (at = text.find(what, at)) != std::string::npos; at += by.size())
        text.replace(at, what.size(), by);
    return text;
}

using Change = std::function<std::string(const std::string&)>;

/// The ways in which programs may save the same text. UTF-16 without a byte order mark is recognised by its zero bytes.
const std::map<std::string, Change>& savings() {
    static const std::map<std::string, Change> all = {
        {"as it is", [](const std::string& text) { return text; }},
        {"mark", [](const std::string& text) { return "\xEF\xBB\xBF" + text; }},
        {"UTF-16LE", [](const std::string& text) { return "\xFF\xFE" + converted(text, "UTF-16LE"); }},
        {"UTF-16BE", [](const std::string& text) { return "\xFE\xFF" + converted(text, "UTF-16BE"); }},
        {"UTF-16LE without a mark", [](const std::string& text) { return converted(text, "UTF-16LE"); }},
        {"UTF-16BE without a mark", [](const std::string& text) { return converted(text, "UTF-16BE"); }},
        {"UTF-32LE", [](const std::string& text) { return converted("\xEF\xBB\xBF" + text, "UTF-32LE"); }},
        {"Windows line ends", [](const std::string& text) { return replaced(text, "\n", "\r\n"); }},
        {"old Macintosh line ends", [](const std::string& text) { return replaced(text, "\n", "\r"); }},
        {"no last line end", [](const std::string& text) { return text.substr(0, text.size() - 1); }},
    };
    return all;
}

const std::map<std::string, Change>& packings() {
    static const std::map<std::string, Change> all = {
        {"", [](const std::string& text) { return text; }},
        {" gzip", gzipped},
        {" gzip in two members",
         [](const std::string& text) { return gzipped(text.substr(0, 5)) + gzipped(text.substr(5)); }},
        {" zstd", zstd_packed},
        {" zstd in two frames",
         [](const std::string& text) { return zstd_packed(text.substr(0, 5)) + zstd_packed(text.substr(5)); }},
    };
    return all;
}

void expect_same(const std::string& name, const std::string& text, const Texts& expected) {
    TestFolder folder;
    for (const auto& [saving, save] : savings()) {
        for (const auto& [packing, pack] : packings()) {
            const std::string file = folder / name.c_str();
            std::ofstream(file, std::ios::binary) << pack(save(text));
            EXPECT_EQ(records(file), expected) << name << ", " << saving << packing;
        }
    }
}

TEST(SourceText, ACsvFileYieldsTheSameRecordsInEveryEncodingAndCompression) {
    const Texts expected{"{\"id\":\"1\",\"name\":\"Zürich\",\"note\":\"5\\\" nail\"}",
                         "{\"id\":\"2\",\"name\":\"\",\"note\":\"a, b; c\"}"};
    const Texts keyed{"1=" + expected[0], "2=" + expected[1]};
    for (const char delimiter : {',', ';', '\t', '|'}) {
        const std::string text =
            replaced("id~name~note\n1~Zürich~5\" nail\n2~~\"a, b; c\"\n", "~", std::string(1, delimiter));
        expect_same("places.csv", text, keyed);
        expect_same("PLACES.CSV", "sep=" + std::string(1, delimiter) + "\n" + text, keyed);
        expect_same("places.csv", "Our places in 2024\n\n" + text, keyed);
    }
}

TEST(SourceText, JsonAndDebianControlFilesYieldTheSameRecordsHoweverTheyAreEncoded) {
    expect_same("a.jsonl", "{\"key\":\"a\",\"value\":\"Zürich\"}\n{\"key\":\"b\",\"value\":2.50}\n",
                {"a=Zürich", "b=2.50"});
    expect_same("export", "[{\"key\":\"a\",\"value\":\"Zürich\"},\n{\"key\":\"b\",\"value\":2.50}]\n",
                {"a=Zürich", "b=2.50"});
    TestFolder folder;
    std::ofstream(folder / "list", std::ios::binary) << "\xEF\xBB\xBFPackage: a\nDescription: Zürich\n";
    EXPECT_EQ(records(folder / "list"), (Texts{"a=Package: a\nDescription: Zürich\n"}));
}

TEST(SourceText, AFileInALegacyEncodingIsRejectedUnlessTheEncodingIsSpecified) {
    TestFolder folder;
    const std::string file = folder / "places.csv";
    for (const char* page : {"ISO-8859-1", "WINDOWS-1252", "CP850"}) {
        std::ofstream(file, std::ios::binary) << converted("id,name\n1,café\n2,tea\n", page);
        ASSERT_EQ(records(file).size(), 1u);
        EXPECT_NE(records(file)[0].find("line 2 is not UTF-8. Specify the file's encoding"), std::string::npos);
        Import named;
        named.encoding = page;
        EXPECT_EQ(records(file, named),
                  (Texts{"1={\"id\":\"1\",\"name\":\"café\"}", "2={\"id\":\"2\",\"name\":\"tea\"}"}));
    }
    std::ofstream(file, std::ios::binary) << "id,name\n1,caf\xe9\n2,café\n";
    EXPECT_EQ(records(file), (Texts{"!not UTF-8: specify the file's encoding, for example --encoding windows-1252",
                                    "2={\"id\":\"2\",\"name\":\"café\"}"}))
        << "the flaw of one line";
    Import unknown;
    unknown.encoding = "klingon";
    EXPECT_EQ(records(file, unknown),
              (Texts{"?--encoding klingon is not supported on this system: see iconv -l for the available encodings"}));
}

TEST(SourceText, ALegacyEncodingIsDetectedEvenLateInTheFile) {
    TestFolder folder;
    std::string rows = "id,name\n";
    for (int i = 0; i < 200'000; ++i) rows += std::to_string(i) + ",tea\n";
    for (const auto& pack : {Change([](const std::string& text) { return text; }), Change(gzipped)}) {
        std::ofstream(folder / "late.csv", std::ios::binary) << pack(rows + "x,Z\xfcrich\n");
        ASSERT_EQ(records(folder / "late.csv").size(), 1u);
        EXPECT_NE(records(folder / "late.csv")[0].find("line 200002 is not UTF-8. Specify the file's encoding"),
                  std::string::npos);
        std::ofstream(folder / "late.csv", std::ios::binary) << pack(rows + "x,Z\xfcrich\ny,Zürich\n");
        EXPECT_EQ(records(folder / "late.csv").size(), 200'002u) << "the flaw of one line";
    }
}

TEST(SourceText, AStreamInALegacyEncodingFailsAtItsFirstNonAsciiByteForAnyReadSize) {
    const auto read = [](const std::string& text, std::size_t piece) {
        std::size_t at = 0;
        ByteSource source = until_code_page([&](char* into, std::size_t size) {
            const std::size_t given = text.copy(into, std::min(size, piece), at);
            at += given;
            return static_cast<std::ptrdiff_t>(given);
        });
        std::string out;
        char block[7];
        std::ptrdiff_t got = 0;
        while ((got = source(block, sizeof block)) > 0) out.append(block, static_cast<std::size_t>(got));
        return got == 0 ? out : out + (errno == EUCLEAN ? "?" : "!");
    };
    for (const std::size_t piece : {1, 2, 3, 5, 100}) {
        EXPECT_EQ(read("1,tea\n2,Z\xfcrich\n3,cup\n", piece), "1,tea\n2,Z?");
        EXPECT_EQ(read("1,tea\n2,Z\xfc", piece), "1,tea\n2,Z?") << "the last letter of all";
        EXPECT_EQ(read("1,tea\n", piece), "1,tea\n");
        EXPECT_EQ(read("", piece), "");
        for (const std::string letter : {"ü", "€", "😀"}) {
            const std::string rest = "1,x" + letter + "\n2,Z\xfcrich\n";
            EXPECT_EQ(read(rest, piece), rest) << "one letter is UTF-8: then the other is a flaw of its line";
        }
    }
}

TEST(SourceText, OnlyZeroBytesMayFollowTheLastGzipMember) {
    TestFolder folder;
    const auto last_of = [&folder](const std::string& bytes) {
        std::ofstream(folder / "a.jsonl", std::ios::binary) << bytes;
        return records(folder / "a.jsonl").back();
    };
    const std::string a = "{\"key\":\"a\",\"value\":\"1\"}\n", b = "{\"key\":\"b\",\"value\":\"2\"}\n";
    const std::string zeros(70'000, '\0');
    EXPECT_EQ(last_of(gzipped(a) + zeros), "a=1");
    EXPECT_EQ(last_of(gzipped(a) + zeros + gzipped(b)), "b=2");
    for (const std::string& packed : {gzipped(a), zstd_packed(a)})
        for (const std::string& tail : {b, zeros + b, std::string("x"), '\0' + gzipped(b).substr(1)})
            EXPECT_NE(last_of(packed + tail).find("damaged or truncated"), std::string::npos);
    // These frames end exactly where a read buffer does.
    for (const std::size_t size : {1u << 16, 1u << 17, 1u << 20})
        EXPECT_EQ(last_of(zstd_packed(std::string(size - a.size(), '\n') + a)), "a=1");
}

TEST(SourceText, ZstdWithALeadingSkippableFrameIsRead) {
    TestFolder folder;
    const std::string skipped("\x50\x2a\x4d\x18\x04\0\0\0\x09\0\0\0", 12);
    std::ofstream(folder / "a.jsonl.zst", std::ios::binary)
        << skipped + zstd_packed("{\"key\":\"a\",\"value\":\"1\"}\n");
    EXPECT_EQ(records(folder / "a.jsonl.zst"), (Texts{"a=1"}));
}

TEST(SourceText, DamagedAndNonTextFilesAreReported) {
    TestFolder folder;
    std::string rows = "id,name\n";
    for (int i = 0; i < 50'000; ++i) rows += std::to_string(i) + ",name " + std::to_string(i * 7919 % 10'007) + "\n";
    for (const auto& packed : {gzipped(rows), zstd_packed(rows)}) {
        std::ofstream(folder / "cut.csv", std::ios::binary) << packed.substr(0, packed.size() / 2);
        EXPECT_EQ(records(folder / "cut.csv").back(), "?the compressed data is damaged or truncated");
        std::ofstream(folder / "whole.csv", std::ios::binary) << packed;
        EXPECT_EQ(records(folder / "whole.csv").size(), 50'000u);
    }
    std::ofstream(folder / "sheet.csv", std::ios::binary) << "PK\x03\x04 and more";
    EXPECT_NE(records(folder / "sheet.csv")[0].find("Save the sheet as CSV"), std::string::npos);
    std::ofstream(folder / "letter") << "dear reader\n";
    EXPECT_NE(records(folder / "letter")[0].find("--format"), std::string::npos);
}

}  // namespace
}  // namespace ashlar::cli::import
