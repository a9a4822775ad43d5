// Blocks, filters and table files.
#include <functional>
#include <set>

#include "block_cache.h"
#include "bloom.h"
#include "faulty_disk.h"
#include "joiner.h"
#include "names.h"
#include "plain_host.h"
#include "run.h"
#include "table_builder.h"
#include "table_reader.h"
#include "try_lock.h"

namespace ashlar::lsm {
namespace {

constexpr std::uint64_t table_home = 77;

TEST(SharedTryMutex, AdmitsManyReadersOrOneWriter) {
    SharedTryMutex mutex;
    mutex.lock_shared();
    ASSERT_TRUE(mutex.try_lock_shared());
    mutex.unlock_shared();
    EXPECT_FALSE(mutex.try_lock());
    mutex.unlock_shared();
    ASSERT_TRUE(mutex.try_lock());
    EXPECT_FALSE(mutex.try_lock_shared());
    EXPECT_FALSE(mutex.try_lock());
    mutex.unlock();
    EXPECT_TRUE(mutex.try_lock());
}

TEST(Bloom, LetsFewAbsentKeysThroughAndAllPresentOnes) {
    std::vector<std::uint64_t> hashes;
    for (std::uint64_t n = 0; n < 20'000; ++n) hashes.push_back(bloom_hash(at(spread(n), kit::text("key", n))));
    Bytes filter = build_bloom(hashes, 10);
    EXPECT_LE(filter.size(), 20'000 * 10 / 8 + bloom_line_bytes);
    for (std::uint64_t hash : hashes) ASSERT_TRUE(bloom_may_hold(filter, hash));
    int through = 0;
    for (std::uint64_t n = 20'000; n < 40'000; ++n)
        through += bloom_may_hold(filter, bloom_hash(at(spread(n), kit::text("key", n)))) ? 1 : 0;
    EXPECT_LT(through, 20'000 * 3 / 100);
    EXPECT_TRUE(bloom_may_hold(build_bloom(hashes, 0), 1)) << "no filter excludes nothing";
}

TEST(Block, PacksOnlyWhatShrinks) {
    Bytes even(4000, 'x'), random;
    for (std::uint64_t n = 0; n < 500; ++n) random.append(kit::hex16(spread(n)).substr(0, 8));
    for (char& c : random) c = static_cast<char>(c * 37);
    Bytes sealed;
    EXPECT_LT(seal_block(sealed, even, true, 1), 200u);
    EXPECT_EQ(*open_block(sealed, 1), even);
    sealed.clear();
    EXPECT_EQ(seal_block(sealed, even, false, 1), even.size() + seal_bytes);
}

TEST(Block, RefusesAnotherPlaceAndEveryFlippedBit) {
    Bytes sealed;
    seal_block(sealed, "some bytes of a block, some bytes of a block", true, 1);
    EXPECT_FALSE(open_block(sealed, 2));
    for (std::size_t bit = 0; bit < sealed.size() * 8; ++bit) {
        Bytes bad = sealed;
        bad[bit / 8] = static_cast<char>(bad[bit / 8] ^ (1 << bit % 8));
        EXPECT_FALSE(open_block(bad, 1)) << bit;
    }
}

class TableTest : public testing::Test {
protected:
    TableTest() { restart(small()); }

    void restart(const Tuning& tuning) {
        context.emplace(host, tuning);
        context->directory = table_home;
        context->next_file = 5;
    }
    std::unique_ptr<TableBuilder> begin() { return std::move(*TableBuilder::create(*context, "")); }
    TablePtr open(const TableFacts& facts) {
        auto table = Table::open(*context, facts);
        EXPECT_TRUE(fine(table));
        return *table;
    }
    TablePtr finish(TableBuilder& builder) { return open(builder.finish({1, 1000, WallTime{0}})->facts); }
    /// Entries n = 0, step, 2 * step ... with ascending tokens, two keys a token.
    TablePtr build(std::uint64_t count, Token step = 10) {
        auto builder = begin();
        for (std::uint64_t n = 0; n < count; ++n) EXPECT_TRUE(fine(builder->add(key(n, step), entry(n), {}, false)));
        return finish(*builder);
    }
    static EntryKey key(std::uint64_t n, Token step = 10) { return at(n / 2 * step, n % 2 == 0 ? "a" : "b"); }
    static Bytes entry(std::uint64_t n) { return kit::text("entry ", n, Bytes(40, 'e')); }
    static Section section(const Table& table, std::size_t i) {
        const Portion& portion = table.facts().portions.front();
        return table.directory(portion).section(portion, i);
    }
    Found::State look(const Table& table, const EntryKey& key, Reach reach, View* found = nullptr) {
        auto got = table.get(key, bloom_hash(key), reach, context->cache);
        EXPECT_TRUE(fine(got));
        if (found != nullptr) *found = got->entry;
        kept = got->pin;
        return got->state;
    }
    static Result<std::vector<Bytes>> walk(const TablePtr& table, ScanRange range, const RangeTombstones& hidden = {}) {
        range.table = TableId{1};
        const auto run = run_of(std::span(&table, 1), hidden, Span::of(range), nullptr);
        std::vector<Bytes> found;
        while (run != nullptr) {
            const auto more = run->next();
            if (!more) return more.error();
            if (!*more) break;
            found.emplace_back(run->entry());
        }
        return found;
    }
    /// A section has about 25 entries.
    static Tuning small() {
        Tuning t;
        t.block_bytes = 300;
        t.table_bytes = 6000;
        t.compress = false;
        return t;
    }

    sim::FaultyDisk disk;
    LetterJoiner joiner;
    sim::PlainHost host{disk, joiner, 1};
    std::optional<EngineContext> context;
    BlockPtr kept;
};

TEST_F(TableTest, TellsWhatItHasOfEachTable) {
    auto builder = begin();
    for (std::uint64_t n = 0; n < 300; ++n) {
        const Lifetime lifetime{n % 10 == 0 ? Lifetime::Kind::tombstone : Lifetime::Kind::expiring,
                                WallTime{static_cast<std::int64_t>(n)}};
        ASSERT_TRUE(fine(builder->add(at(n, "key", n < 100 ? 4 : 9), entry(n), lifetime, false)));
    }
    const TablePtr table = finish(*builder);
    EXPECT_EQ(table->portion(TableId{5}), nullptr);
    const Portion &first = *table->portion(TableId{4}), &second = *table->portion(TableId{9});
    EXPECT_EQ(first.entries, 100u);
    EXPECT_EQ(second.tokens, (TokenRange{100, 299}));
    EXPECT_EQ(second.tombstones.entries, 20u);
    EXPECT_NEAR(static_cast<double>(first.bytes + second.bytes), static_cast<double>(table->facts().file_bytes), 300);
    EXPECT_FALSE(second.expiring.any_before(WallTime{101}));
    EXPECT_TRUE(second.expiring.any_before(WallTime{102}));
    EXPECT_NEAR(second.expiring.share_before(WallTime{210}), 0.5, 0.01);
    EXPECT_EQ(second.expiring.share_before(WallTime{300}), 1);
}

TEST_F(TableTest, FindsEachKeyOnTheDiskAndThenInTheCache) {
    auto table = build(500);
    EXPECT_GT(table->directory(table->facts().portions[0]).sections.size(), 10u);
    disk.set_page_cache(sim::FaultyDisk::PageCache::empty);
    EXPECT_EQ(look(*table, at(0, "a"), Reach::memory), Found::State::needs_disk);
    for (std::uint64_t n = 0; n < 500; ++n) {
        View found;
        ASSERT_EQ(look(*table, key(n), Reach::disk, &found), Found::State::present);
        EXPECT_EQ(found, entry(n));
        EXPECT_EQ(look(*table, key(n), Reach::memory), Found::State::present);
        EXPECT_EQ(look(*table, at(n / 2 * 10 + 5, "a"), Reach::disk), Found::State::absent);
        EXPECT_EQ(look(*table, at(n / 2 * 10, "aa"), Reach::disk), Found::State::absent);
        EXPECT_EQ(look(*table, at(n / 2 * 10, "a", 2), Reach::disk), Found::State::absent);
    }
    EXPECT_EQ(look(*table, at(99'999, "a"), Reach::memory), Found::State::absent);
}

TEST_F(TableTest, AGetNeedsTwoReadsWithoutACachedIndexAndTheCacheKeepsItsLimit) {
    Tuning tuning = small();
    tuning.block_cache_bytes = 0;
    tuning.index_cache_bytes = 2'000;
    restart(tuning);
    auto table = build(2'000);
    const auto reads_for = [&](std::uint64_t n) {
        const std::uint64_t before = disk.calls();
        EXPECT_EQ(look(*table, key(n), Reach::disk), Found::State::present);
        return disk.calls() - before;
    };
    EXPECT_EQ(reads_for(0), 2u);
    for (std::uint64_t n = 100; n < 2'000; n += 100) {
        EXPECT_EQ(reads_for(0), 1u) << "an index that is in use stays cached";
        EXPECT_EQ(reads_for(n), 2u);
        EXPECT_LE(context->index_cache->bytes(), 2'000u);
    }
    table.reset();
    EXPECT_EQ(context->index_cache->bytes(), 0u) << "the indexes go with their file";
}

TEST_F(TableTest, ATerabyteNeedsLessThan128MiBOutsideTheCaches) {
    Tuning tuning;
    tuning.compress = false;
    restart(tuning);
    auto builder = begin();
    const Bytes value(200, 'v');
    for (std::uint64_t n = 0; builder->bytes() < tuning.table_bytes / 4; ++n)
        ASSERT_TRUE(fine(builder->add(at(n << 20, "key"), value, {}, false)));
    const TablePtr table = finish(*builder);
    EXPECT_LT(table->memory_bytes() * ((std::uint64_t{1} << 40) / table->facts().file_bytes), 128u << 20);
}

TEST_F(TableTest, LongKeysEnlargeTheIndexesOnlyInKeyGroups) {
    Tuning tuning;
    tuning.compress = false;
    const auto index_percent = [&](std::uint64_t keys_per_token) {
        restart(tuning);
        context->next_file += keys_per_token;
        const auto name = [](std::uint64_t n) { return kit::text(Bytes(250, 'k'), 100'000 + n); };
        auto builder = begin();
        for (std::uint64_t n = 0; n < 2'000; ++n)
            EXPECT_TRUE(fine(builder->add(at(n / keys_per_token, name(n)), Bytes(1'000, 'v'), {}, false)));
        const TablePtr table = finish(*builder);
        for (std::uint64_t n = 0; n < 2'000; ++n)
            EXPECT_EQ(look(*table, at(n / keys_per_token, name(n)), Reach::disk), Found::State::present);
        return 100.0 * static_cast<double>(context->index_cache->bytes()) /
               static_cast<double>(table->facts().file_bytes);
    };
    EXPECT_LT(index_percent(1), 0.7);
    EXPECT_NEAR(index_percent(1'000), 6, 1);
}

TEST_F(TableTest, TellsKeysOfOneTokenApartAcrossBlocksAndSections) {
    auto builder = begin();
    for (std::uint64_t n = 0; n < 300; ++n)
        ASSERT_TRUE(fine(builder->add(at(42, kit::text("key-", 1000 + n)), entry(n), {}, false)));
    auto table = finish(*builder);
    for (std::uint64_t n = 0; n < 300; ++n) {
        View found;
        ASSERT_EQ(look(*table, at(42, kit::text("key-", 1000 + n)), Reach::disk, &found), Found::State::present) << n;
        EXPECT_EQ(found, entry(n));
    }
    EXPECT_EQ(look(*table, at(42, "key-1000x"), Reach::disk), Found::State::absent);
}

TEST_F(TableTest, StaysValidAtEachFinishWhileItGrows) {
    auto builder = begin();
    std::vector<TableFacts> states;
    for (std::uint64_t n = 0; n < 111; ++n) {
        ASSERT_TRUE(fine(builder->add(key(n), entry(n), {}, false)));
        if (n % 37 == 36) states.push_back(builder->finish({})->facts);
    }
    for (std::uint64_t i = 0; i < states.size(); ++i) {
        const TablePtr table = open(states[i]);
        EXPECT_EQ(table->unused_bytes(), states.back().file_bytes - states[i].file_bytes);
        EXPECT_EQ(walk(table, {})->size(), 37 * (i + 1));
        for (std::uint64_t n = 0; n < 111; ++n)
            EXPECT_EQ(look(*table, key(n), Reach::disk),
                      n < 37 * (i + 1) ? Found::State::present : Found::State::absent);
    }
}

TEST_F(TableTest, WalksAnyPieceBothWays) {
    auto table = build(200);
    for (std::uint64_t first : {0u, 5u, 10u, 333u, 995u})
        for (std::uint64_t last : {0u, 10u, 500u, 990u, 5000u})
            for (bool reverse : {false, true}) {
                ScanRange range;
                range.tokens = {first, last};
                range.reverse = reverse;
                if (last < first) continue;
                std::vector<Bytes> wanted;
                for (std::uint64_t n = 0; n < 200; ++n)
                    if (n / 2 * 10 >= first && n / 2 * 10 <= last) wanted.push_back(entry(n));
                if (reverse) std::reverse(wanted.begin(), wanted.end());
                EXPECT_EQ(*walk(table, range), wanted) << first << ".." << last << (reverse ? " reverse" : "");
            }
}

TEST_F(TableTest, ABadBlockOrIndexCostsOnlyItsOwnTokensOnceTheyAreHidden) {
    const TableFacts facts = build(200)->facts();
    const Section third = section(*open(facts), 2);
    for (const auto& [offset, most_lost] : {std::pair{third.offset, 12u}, {third.index.offset, 35u}}) {
        ASSERT_TRUE(disk.flip_bit(table_name(5), (offset + 20) * 8));
        const TablePtr table = open(facts);
        const auto bad = walk(table, {});
        ASSERT_FALSE(bad);
        EXPECT_EQ(bad.error().code, Code::corrupt);
        EXPECT_TRUE(table->damaged());
        ASSERT_EQ(table->faults().all().size(), 1u);
        const auto rest = walk(table, {}, RangeTombstones({{2000, table->faults().all()[0].tokens, TableId{1}}}));
        ASSERT_TRUE(fine(rest));
        EXPECT_LT(rest->size(), 200u);
        EXPECT_GE(rest->size(), 200 - most_lost);
        ASSERT_TRUE(disk.flip_bit(table_name(5), (offset + 20) * 8));
    }
}

TEST_F(TableTest, RefusesAnotherDirectoryAndANewerFormat) {
    TableFacts facts = build(50)->facts();
    ++context->directory;
    EXPECT_TRUE(open(facts)->broken());
    Bytes content = disk.contents(table_name(5));
    content[content.size() - 12] = static_cast<char>(9900 & 0xff);
    content[content.size() - 11] = static_cast<char>(9900 >> 8);
    ++content[content.size() - 20];  // of the checksum, which a later format makes otherwise
    auto newer = disk.create(table_name(++facts.number));
    ASSERT_TRUE(fine((*newer)->append(content)));
    auto refused = Table::open(*context, facts);
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code, Code::unsupported);
    EXPECT_NE(refused.error().detail.find("use Ashlar 0.99.0 or later"), std::string::npos) << refused.error().detail;
    ++facts.number;
    auto missing = Table::open(*context, facts);
    ASSERT_FALSE(missing);
    EXPECT_EQ(missing.error().code, Code::corrupt);
}

TEST_F(TableTest, DamagedEndsMakeEveryReadFailButNotTheStart) {
    const TableFacts facts = build(50)->facts();
    for (std::uint64_t at_byte = facts.portions[0].bytes; at_byte < facts.file_bytes; ++at_byte) {
        SCOPED_TRACE(at_byte);
        ASSERT_TRUE(disk.flip_bit(table_name(5), at_byte * 8));
        auto opened = Table::open(*context, facts);
        ASSERT_TRUE(fine(opened)) << "the number of the format too";
        auto got = (*opened)->get(at(0, "a"), bloom_hash(at(0, "a")), Reach::disk, context->cache);
        ASSERT_FALSE(got);
        EXPECT_EQ(got.error().code, Code::corrupt);
        EXPECT_TRUE((*opened)->may_hold(at(0, "a"), bloom_hash(at(0, "a"))));
        ASSERT_TRUE(disk.flip_bit(table_name(5), at_byte * 8));
    }
}

TEST(BlockCache, KeepsWithinItsBudgetAndForgetsWhatIsNotUsed) {
    BlockCache cache(160'000, 1000);
    auto block = [](std::uint64_t n) { return std::make_shared<const Bytes>(1000, static_cast<char>(n)); };
    cache.keep(1, 0, block(7));
    for (std::uint64_t n = 1; n < 2000; ++n) {
        ASSERT_NE(cache.find(1, 0), nullptr) << "what is used stays";
        for (int offer = 0; offer < 2; ++offer) cache.keep(2, n * 1000, block(n));
        ASSERT_LE(cache.bytes(), 160'000u);
    }
    std::uint64_t held = 0;
    for (std::uint64_t n = 1; n < 2000; ++n)
        if (auto found = cache.find(2, n * 1000)) {
            ++held;
            EXPECT_EQ((*found)[0], static_cast<char>(n));
        }
    EXPECT_GT(held, 40u);
    BlockCache none(0, 1000);
    none.keep(1, 0, block(1));
    EXPECT_EQ(none.find(1, 0), nullptr);
}

TEST(BlockCache, AFullOneTakesABlockThatIsReadAgain) {
    BlockCache cache(160'000, 1000);
    const auto block = std::make_shared<const Bytes>(1000, 'b');
    cache.keep(1, 0, block);
    EXPECT_NE(cache.find(1, 0), nullptr) << "while there is room, once is enough";
    for (std::uint64_t n = 1; n < 2000; ++n) cache.keep(2, n * 1000, block);
    cache.keep(3, 0, block);
    EXPECT_EQ(cache.find(3, 0), nullptr);
    cache.keep(3, 0, block);
    EXPECT_NE(cache.find(3, 0), nullptr);
    cache.keep(4, 0, block, BlockCache::Offer::wanted);
    EXPECT_NE(cache.find(4, 0), nullptr) << "what a flush knows to be read";
}

TEST(BlockCache, AFullOneKeepsABlockFromTheDiskForAMoment) {
    BlockCache cache(4'000'000, 1000);
    const auto block = std::make_shared<const Bytes>(1000, 'b');
    for (std::uint64_t n = 0; n < 10'000; ++n) cache.keep(1, n * 1000, block);
    const auto held = [&cache] {
        int count = 0;
        for (std::uint64_t n = 0; n < 10'000; ++n) count += cache.find(1, n * 1000) != nullptr;
        return count;
    };
    const int before = held();
    for (std::uint64_t n = 0; n < 10'000; ++n) {
        cache.keep(2, n * 1000, block, BlockCache::Offer::from_disk);
        ASSERT_NE(cache.find(2, n * 1000), nullptr);
        ASSERT_LE(cache.bytes(), 4'000'000u);
    }
    EXPECT_EQ(cache.find(2, 0), nullptr);
    EXPECT_GE(held(), before - 5) << "blocks that are read once displace almost nothing";
}

TEST(BlockIndexSearch, FindsTheFirstBlockThatMayHoldAKeyHoweverTheTokensAreSpread) {
    const std::function<Token(std::uint64_t)> layouts[] = {
        [](std::uint64_t n) { return spread(n); },
        [](std::uint64_t n) { return n * n * n * 2; },
        [](std::uint64_t n) { return ~Token{0} - n * n * n * 2; },
        [](std::uint64_t n) { return n % 2 == 0 ? n : ~Token{0} - n + 1; },
    };
    for (const auto& layout : layouts) {
        for (const std::uint64_t blocks : {1u, 2u, 9u, 700u}) {
            std::set<Token> tokens;
            for (std::uint64_t n = 0; n < blocks; ++n) tokens.insert(layout(n));
            BlockIndex index;
            for (const Token token : tokens) index.add(at(token, "z"), nullptr, BlockPlace{index.size() * 100, 100});
            for (const Token token : tokens)
                for (const Token sought : {token - 1, token, token + 1})
                    EXPECT_EQ(index.find(at(sought, "a")),
                              static_cast<std::size_t>(std::distance(tokens.begin(), tokens.lower_bound(sought))));
        }
    }
}

}  // namespace
}  // namespace ashlar::lsm
