// Runs random writes, clock changes and tombstone purges with every bundled engine and resolver. Each hash from the
// Merkle tree must equal the hash that a plain scan computes.
#include <gtest/gtest.h>

#include <cstdlib>
#include <tuple>

#include "hashed_store.h"
#include "kit/serial_entry.h"
#include "merging.h"
#include "random.h"
#include "tables/deduplicating_resolver.h"
#include "tables/table_usage.h"

namespace ashlar::repair {
namespace {

class RandomRun {
public:
    RandomRun(const std::string& engine, const std::string& resolver, std::uint64_t seed)
        : random_(seed), store_(draw_options(engine, resolver)) {
        configure();
        for (std::uint64_t key = 0; key < keys_; key += 2) write(key);
    }

    void step() {
        const std::uint64_t what = random_.below(1000);
        if (what < 550) return write(random_.below(keys_));
        if (what < 700) return compare();
        if (what < 720) return measure();
        if (what < 850) return move_clock();
        if (what < 920) return store_.trees->pass(milliseconds(300));
        if (what < 990) return maintain();
        if (what < 994) return retire_range();
        store_.restart_with_saved_trees();
        configure();
    }

    std::size_t answers = 0, answers_without_scan = 0, writes = 0;

private:
    StoreOptions draw_options(const std::string& engine, const std::string& resolver) {
        StoreOptions options{std::array{4u, 16u, 200u}[random_.below(3)], engine, resolver};
        options.settings = {{"memtable_bytes", "64KiB"}, {"block_bytes", "512"},        {"table_bytes", "16KiB"},
                            {"l0_compact_tables", "2"},  {"level_base_bytes", "64KiB"}, {"sweep_interval", "1s"}};
        if (random_.one_in(4)) options.waiting_most = 6;
        return options;
    }
    void configure() {
        partitions_ = store_.divide(4);
        if (has_tiny_queues_) store_.trees->forest.tree(summed_table).limit_transitions(1 + random_.below(3));
        if (is_throttled_) store_.trees->throttle();
    }
    /// Returns a random duration in whole seconds, so that many expiries and purges have the same time.
    Duration up_to(std::uint64_t most) { return seconds(static_cast<std::int64_t>(random_.below(most + 1))); }

    void write(std::uint64_t number) {
        // Three keys share each token.
        const Bytes name = kit::text("key-", number);
        const EntryKey key{kit::hash64(kit::text(number / 3)), summed_table, name};
        const Bytes held = store_.held(key);
        // Some values are large, so that a throttled scan, which reads 128 KiB per step, needs several steps.
        const Bytes value = kit::text(++counter_, Bytes(is_throttled_ && random_.one_in(8) ? 40'000 : 200, 'v'));
        Change change;
        change.remove = random_.one_in(4);
        if (!change.remove) change.value = value;
        if (!change.remove && random_.one_in(3)) change.expires = now_ + up_to(60);
        // Backdate some writes, because repair and hints also bring writes that have already expired or can be purged.
        change.wall = random_.one_in(10) ? WallTime{now_.us - up_to(90).us} : now_;
        if (change.expires.us != 0) change.expires.us -= now_.us - change.wall.us;
        const Bytes entry =
            store_.options.resolver == "serial" ? serial_entry(change) : entry_after(held, change, number);
        if (entry.empty()) return;
        ++writes;
        written_.push_back(key.token);
        store_.apply(key, entry);
    }
    Bytes serial_entry(const Change& change) const {
        kit::SerialEntry entry;
        entry.step = counter_;
        entry.has_value = !change.remove;
        entry.value = change.value;
        entry.time = change.wall;
        entry.expires = change.expires;
        entry.writer = 1;
        return kit::write_serial(entry);
    }
    /// Returns the entry after a random TTL extension, blind write or overwrite. Some writes also record a request ID
    /// for deduplication.
    Bytes entry_after(const Bytes& held, Change change, std::uint64_t number) {
        const bool is_crdt = store_.options.resolver == "crdt";
        if (!is_crdt && random_.one_in(8)) return kit::with_expiry(kit::without_records(held), now_, now_ + up_to(90));
        const Bytes operation = sim::merging_operation(kit::text("w", counter_));
        if (is_crdt && number % 2 == 0 && !change.remove) change.value = operation;
        const tables::DeduplicatingResolver resolver(*store_.resolver);
        Reading reading;
        if (!held.empty() && !random_.one_in(4)) {
            EXPECT_TRUE(resolver.read(held, now_, reading));
        }
        change.context = reading.context;
        change.dot = Dot{Actor{NodeId{1 + random_.below(3)}, 1, 0}, counter_};
        tables::Recording recording;
        recording.now = now_;
        recording.adds = random_.one_in(3);
        if (recording.adds) std::memcpy(change.request.bytes.data(), &counter_, sizeof counter_);
        const bool reads = !reading.context.empty() || resolver.needs_held(change);
        const auto entry = resolver.update(reads ? View(held) : View(), change, recording);
        return entry ? *entry : Bytes();
    }

    /// Changes the clock and one partition's purge cutoff, sometimes backwards. Neither is set below a value that
    /// compaction has already used.
    void move_clock() {
        if (random_.one_in(25)) {
            now_ = std::max(engine_keep_.now, WallTime{now_.us - up_to(10).us});
        } else {
            now_ = now_ + up_to(2);
        }
        latest_ = std::max(latest_, now_);
        WallTime& permit = permits_[random_.below(permits_.size())];
        if (random_.one_in(25))
            permit = engine_keep_.forget_before;
        else
            permit = std::max(permit, random_.one_in(100) ? now_ + seconds(2) : WallTime{now_.us - up_to(30).us});
    }
    void maintain() {
        engine_keep_.now = std::max(engine_keep_.now, WallTime{now_.us - up_to(10).us});
        if (random_.one_in(4)) {
            engine_keep_.forget_before = std::min(std::ranges::min(permits_), engine_keep_.now);
            ASSERT_TRUE(store_.trees->tracked.retire({whole_circle, summed_table, false, engine_keep_.forget_before}));
        }
        store_.maintain(engine_keep_.now);
    }
    TokenRange some_range() {
        const Token a = random_.next(), b = random_.next();
        return {std::min(a, b), std::max(a, b)};
    }
    void retire_range() {
        const TokenRange range = random_.one_in(8) ? whole_circle : some_range();
        ASSERT_TRUE(store_.trees->tracked.retire({range, summed_table, true}));
        retired_.push_back(range);
    }

    HashRequest draw_request() {
        HashRequest request{summed_table, Keep{now_, WallTime{0}}, false, partitions_};
        if (!random_.one_in(8)) {
            request.permits.assign(permits_.begin(), permits_.end());
            return request;
        }
        request.keep.forget_before = std::ranges::min(permits_);
        request.by_token = random_.one_in(2);
        request.pieces = {random_.one_in(2) ? some_range() : partitions_[random_.below(partitions_.size())]};
        return request;
    }
    /// Whether the range was written or dropped during the hash request. Several hashes would then be right, so the
    /// response is not checked.
    bool has_changed(const TokenRange& range) const {
        const auto overlaps = [&range](const TokenRange& one) {
            return one.first <= range.last && range.first <= one.last;
        };
        return std::ranges::any_of(written_, [&range](Token token) { return range.holds(token); }) ||
               std::ranges::any_of(retired_, overlaps);
    }
    void compare() {
        const HashRequest request = draw_request();
        HashDriver& trees = *store_.trees;
        written_.clear();
        retired_.clear();
        if (random_.one_in(3))
            trees.meanwhile = [this] {
                if (random_.one_in(40)) retire_range();
                if (random_.one_in(10)) store_.maintain(engine_keep_.now);
                for (std::uint64_t left = random_.below(3); left > 0; --left) write(random_.below(keys_));
            };
        const auto report = trees.ask(request);
        trees.meanwhile = nullptr;
        ASSERT_TRUE(report) << report.error().detail;
        ++answers;
        if (report->scans == 0) ++answers_without_scan;
        for (std::size_t i = 0; i < request.pieces.size(); ++i) {
            if (has_changed(request.pieces[i])) continue;
            Content told = request.by_token ? Content{} : report->pieces[i];
            for (const TokenContent& token : report->tokens) told += token.content;
            const Keep keep{now_, request.permits.empty() ? request.keep.forget_before : request.permits[i]};
            const Delta held = plain_hash_of(*store_.engine, store_.joiner, summed_table, request.pieces[i], keep);
            ASSERT_EQ(told.keys, held.keys) << "range " << i;
            ASSERT_EQ(told.sum, held.sum) << "range " << i;
            ASSERT_EQ(told.tombstones, tombstones_in(request.pieces[i], keep)) << "range " << i;
        }
    }
    /// Measures the size of a range as the quota module does, and checks it against a plain scan.
    void measure() {
        ASSERT_TRUE(store_.trees->ask({summed_table, Keep{now_, WallTime{0}}, false, {}}));
        const TokenRange range = random_.one_in(4) ? some_range() : partitions_[random_.below(partitions_.size())];
        BucketTree::Size size;
        store_.trees->forest.tree(summed_table).add_size(range, now_, size);
        const auto scanned = store_.trees->ask({summed_table, Keep{now_, WallTime{0}}, false, size.unknown});
        ASSERT_TRUE(scanned);
        for (const Content& piece : scanned->pieces) size.bytes += piece.bytes;
        // A value stays expired if the clock is set back. Accept any size that was correct between the current time and
        // the latest time that the clock has shown.
        ASSERT_LE(size.bytes, bytes_in(range, now_));
        ASSERT_GE(size.bytes, bytes_in(range, latest_));
    }
    std::uint64_t bytes_in(const TokenRange& tokens, WallTime now) {
        const tables::DeduplicatingResolver resolver(*store_.resolver);
        ScanRange range;
        range.table = summed_table;
        range.tokens = tokens;
        const auto snapshot = store_.engine->snapshot();
        std::uint64_t sum = 0;
        for (const auto cursor = std::move(*snapshot->scan(range)); *cursor->next();)
            if (const auto bytes = tables::counted_bytes_in(*resolver.settle(cursor->entry(), {}), now))
                sum += cursor->key().key.size() + bytes;
        return sum;
    }
    /// Counts the keys that are included in the hash, but show no value to a reader.
    std::uint32_t tombstones_in(const TokenRange& tokens, const Keep& keep) {
        const tables::DeduplicatingResolver resolver(*store_.resolver);
        ScanRange range;
        range.table = summed_table;
        range.tokens = tokens;
        const auto snapshot = store_.engine->snapshot();
        const auto cursor = std::move(*snapshot->scan(range));
        std::uint32_t tombstones = 0;
        for (Reading reading; *cursor->next();) {
            const Bytes settled = *resolver.settle(cursor->entry(), {keep.now, std::min(keep.forget_before, keep.now)});
            if (!settled.empty() && resolver.read(settled, keep.now, reading) && reading.values == 0) ++tombstones;
        }
        return tombstones;
    }

    sim::SeededRandom random_;
    HashedStore store_;
    const std::uint64_t keys_ = 30 + random_.below(200);
    const bool has_tiny_queues_ = random_.one_in(3), is_throttled_ = random_.one_in(3);
    std::vector<TokenRange> partitions_;
    WallTime now_{seconds(1000).us};
    WallTime latest_ = now_;             ///< The latest time that the clock has shown.
    std::array<WallTime, 4> permits_{};  ///< The tombstone purge cutoff of each partition.
    Keep engine_keep_{WallTime{0}, WallTime{0}};
    std::uint64_t counter_ = 0;
    std::vector<Token> written_;       ///< The tokens written since the last request began.
    std::vector<TokenRange> retired_;  ///< The ranges dropped since the last request began.
};

class RandomHashing : public testing::TestWithParam<std::tuple<std::string, std::string>> {};

/// ASHLAR_DEEP=1 runs more seeds.
TEST_P(RandomHashing, TheTreeMatchesAPlainScanAndAnswersMostRequestsWithoutScanning) {
    const auto& [engine, resolver] = GetParam();
    const std::uint64_t seeds = std::getenv("ASHLAR_DEEP") != nullptr ? 100 : 8;
    std::size_t answers = 0, answers_without_scan = 0, writes = 0;
    for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
        RandomRun run(engine, resolver, kit::hash64(engine + resolver, seed));
        for (int step = 0; step < 1500; ++step) {
            run.step();
            ASSERT_FALSE(HasFailure()) << "seed " << seed << ", step " << step;
        }
        answers += run.answers;
        answers_without_scan += run.answers_without_scan;
        writes += run.writes;
    }
    RecordProperty("answers", kit::text(answers_without_scan, " of ", answers, " without a scan"));
    EXPECT_GT(writes, 3 * answers);
    EXPECT_GT(answers_without_scan, answers / 2);
}

INSTANTIATE_TEST_SUITE_P(Bundled, RandomHashing,
                         testing::Combine(testing::ValuesIn(sim::plugin_names(PluginKind::storage_engine)),
                                          testing::ValuesIn(sim::plugin_names(PluginKind::conflict_resolver))),
                         [](const auto& param) { return std::get<0>(param.param) + "_" + std::get<1>(param.param); });

}  // namespace
}  // namespace ashlar::repair
