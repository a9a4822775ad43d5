// The memory that the engine needs for large entries.
#include <malloc.h>

#include <algorithm>
#include <map>

#include "lsm_stage.h"
#include "rewrite.h"

namespace ashlar::lsm {
namespace {

constexpr std::size_t mebibyte = 1 << 20;

std::size_t allocated_bytes() {
    const auto info = ::mallinfo2();
    return info.uordblks + info.hblkhd;
}

/// Level 0 has 20 SSTables, each with one block in which two small entries precede a large one. The large entries of
/// the last two SSTables have the same key.
class LargeEntries : public LsmTest {
protected:
    void SetUp() override {
        tuning.memtable_bytes = tuning.table_bytes = 8 * mebibyte;
        tuning.compress = false;
        ASSERT_TRUE(fine(open()));
        for (Token file = 0; file < 20; ++file) {
            const char letter = static_cast<char>('a' + file);
            const Token large = 200 + std::min<Token>(file, 18);
            written[file] = written[100 + file] = Bytes(1, letter);
            written[large] = Bytes(mebibyte, letter);
            for (Token token : {file, 100 + file, large}) ASSERT_TRUE(fine(put(token, "key", written[token])));
            ASSERT_TRUE(fine(sync()));
            ASSERT_TRUE(fine(open()));
        }
        written[218] = "st";
        ASSERT_EQ(files("table-").size(), 20u);
    }

    /// Checks that a scan returns what was written, and returns the most memory that it has held.
    std::size_t scan(bool reverse) {
        ScanRange range;
        range.table = TableId{1};
        range.reverse = reverse;
        const auto snapshot = engine->snapshot();
        const std::size_t before = allocated_bytes();
        std::size_t most = before;
        const auto cursor = std::move(*snapshot->scan(range));
        std::vector<Token> tokens;
        while (cursor->next().value()) {
            most = std::max(most, allocated_bytes());
            tokens.push_back(cursor->key().token);
            EXPECT_TRUE(cursor->entry() == written.at(tokens.back())) << tokens.back();
        }
        if (reverse) std::ranges::reverse(tokens);
        EXPECT_EQ(tokens, written_tokens());
        return most - before;
    }

    std::vector<Token> written_tokens() const {
        std::vector<Token> out;
        for (const auto& [token, entry] : written) out.push_back(token);
        return out;
    }

    std::map<Token, Bytes> written;
};

TEST_F(LargeEntries, AScanDoesNotHoldOneForEverySSTable) {
    EXPECT_LT(scan(false), 8 * mebibyte);
    EXPECT_LT(scan(true), 8 * mebibyte);
}

TEST_F(LargeEntries, ACompactionKeepsAllOfThem) {
    maintain();
    ASSERT_LT(files("table-").size(), 20u);
    scan(false);
}

TEST_F(LargeEntries, OneThatCannotBeReadAgainFailsTheScanAndHidesNothingElse) {
    const auto snapshot = engine->snapshot();
    const auto cursor = std::move(*snapshot->scan({}));
    ASSERT_TRUE(cursor->next().value());
    // These two SSTables are in the middle, so their blocks have been released whichever end the merge began with.
    for (std::size_t file : {9u, 10u}) ASSERT_TRUE(disk->flip_bit(files("table-")[file], 8 * 1000));
    std::size_t errors = 0;
    for (auto more = cursor->next(); !more || *more; more = cursor->next()) {
        if (more)
            EXPECT_EQ(written.erase(cursor->key().token), 1u);
        else
            ASSERT_LE(++errors, 2u);
    }
    EXPECT_EQ(errors, 2u);
    EXPECT_EQ(written_tokens(), (std::vector<Token>{0, 209, 210}));
}

TEST_F(LsmTest, ACompactionThatPurgesNothingHoldsNoMemtable) {
    sim::PlainHost own_host(*disk, joiner, seed);
    EngineContext context(own_host, tuning);
    auto version = std::make_shared<Version>();
    version->frozen.push_back(context.make_memtable(1, 1));
    RewritePlan plan;
    plan.moment = {std::move(version), context.make_memtable(2, 1)};
    const std::weak_ptr frozen = plan.moment.version->frozen.front(), active = plan.moment.active;
    const Rewrite compaction(context, std::move(plan));
    EXPECT_TRUE(frozen.expired());
    EXPECT_TRUE(active.expired());
}

TEST(ArenaPool, SparePiecesMakeWayForALargeEntry) {
    const auto pool = std::make_shared<ArenaPool>(8 * mebibyte);
    {
        Arena flushed(pool);
        while (flushed.bytes() < 8 * mebibyte) flushed.take(1024);
    }
    const std::size_t before = allocated_bytes();
    Arena next(pool);
    next.take(4 * mebibyte);
    EXPECT_LT(allocated_bytes(), before + mebibyte);
}

}  // namespace
}  // namespace ashlar::lsm
