// The opaque values that clients receive and pass back: contexts and page tokens.
#include <gtest/gtest.h>

#include "kit/bytes.h"
#include "kit/context.h"
#include "kit/hash.h"
#include "request/scan/page_token.h"
#include "request/versions/client_context.h"

namespace ashlar::request {
namespace {

Bytes causal() {
    kit::CausalContext context;
    context.raise(Actor{NodeId{5}, 1, 0}, 9);
    context.add(Dot{Actor{NodeId{5}, 1, 0}, 12});
    Bytes out;
    kit::Writer writer(out);
    context.encode(writer);
    return out;
}

const ContextOf cup{TableId{3}, 77, "cup"};

/// Without `names_key`, the context has the format of release 0.1.0, which a client may still hold.
void wrap_cup(const Given& given, bool names_key, Bytes& out) {
    wrap_context(cup, given, out);
    if (names_key) return;
    out[0] = static_cast<char>(out[0] - 2);
    out.erase(9, 8);
    out.resize(out.size() - 8);
    kit::Writer(out).u64(kit::hash64(out));
}

TEST(ClientContext, SurvivesARoundTripInBothFormats) {
    for (bool names_key : {false, true}) {
        Bytes plain, stamped;
        wrap_cup(Given{causal()}, names_key, plain);
        auto opened = open_context(plain, cup);
        ASSERT_TRUE(opened) << opened.error().detail;
        EXPECT_EQ(opened->causal, causal());
        EXPECT_EQ(opened->stamp.us, 0);
        wrap_cup(Given{causal(), WallTime{-5}}, names_key, stamped);
        EXPECT_EQ(stamped.size(), plain.size() + 8);
        opened = open_context(stamped, cup);
        ASSERT_TRUE(opened) << opened.error().detail;
        EXPECT_EQ(opened->causal, causal());
        EXPECT_EQ(opened->stamp.us, -5);
    }
}

TEST(ClientContext, OfAnEmptyReadCoversNothingButDiffersFromNoContext) {
    Bytes wrapped;
    wrap_context(cup, {}, wrapped);
    auto opened = open_context(wrapped, cup);
    ASSERT_TRUE(opened) << opened.error().detail;
    EXPECT_FALSE(opened->causal.empty());
    EXPECT_TRUE(saw_nothing(opened->causal));
    EXPECT_FALSE(saw_nothing(causal()));
    EXPECT_TRUE(open_context({}, cup)->causal.empty()) << "none was given";
}

TEST(ClientContext, IsRejectedIfDamagedOrForAnotherKeyTableOrResolver) {
    for (bool names_key : {false, true}) {
        Bytes wrapped;
        wrap_cup(Given{causal()}, names_key, wrapped);
        EXPECT_FALSE(open_context(wrapped, ContextOf{TableId{4}, 77, "cup"}));
        EXPECT_FALSE(open_context(wrapped, ContextOf{TableId{3}, 78, "cup"}));
        auto other = open_context(wrapped, ContextOf{TableId{3}, 77, "mug"});
        EXPECT_EQ(other.has_value(), !names_key) << "the older form is taken unchecked";
        EXPECT_EQ(!other && other.error().detail.find("belongs to a different key") != std::string::npos, names_key);
        for (std::size_t i = 0; i < wrapped.size(); ++i) {
            Bytes bad = wrapped;
            bad[i] = static_cast<char>(bad[i] ^ 1);
            EXPECT_FALSE(open_context(bad, cup)) << i;
            EXPECT_FALSE(open_context(View(wrapped).substr(0, i == 0 ? 1 : i), cup)) << i;
        }
        Bytes garbage;
        wrap_cup(Given{"no causal context at all"}, names_key, garbage);
        auto opened = open_context(garbage, cup);
        ASSERT_FALSE(opened) << "a right checksum does not make wrong bytes right";
        EXPECT_EQ(opened.error().code, Code::invalid_request);
    }
}

TEST(Page, SurvivesARoundTripAndIsRejectedIfDamagedOrForAnotherScan) {
    Page page{TableId{3}, true, 99, "key"};
    Bytes bytes = encode_page(page);
    auto decoded = decode_page(bytes, TableId{3}, true);
    ASSERT_TRUE(decoded);
    EXPECT_EQ(decoded->token, 99u);
    EXPECT_EQ(decoded->key, "key");
    EXPECT_FALSE(decode_page(bytes, TableId{2}, true));
    EXPECT_FALSE(decode_page(bytes, TableId{3}, false));
    for (std::size_t i = 0; i < bytes.size(); ++i) {
        Bytes bad = bytes;
        bad[i] = static_cast<char>(bad[i] ^ 4);
        EXPECT_FALSE(decode_page(bad, TableId{3}, true)) << i;
        EXPECT_FALSE(decode_page(View(bytes).substr(0, i), TableId{3}, true)) << i;
    }
}

}  // namespace
}  // namespace ashlar::request
