// Plays for the injected bugs of requests and Merkle trees that random seeds rarely expose (see replica_play.h).
#include "kit/text.h"
#include "merging.h"
#include "replica_play.h"
#include "serial_clients.h"

namespace ashlar::sim {
namespace {

using port::Call;

// Plays with requests

void all_replicas_lose_power(ReplicaStage& stage) {
    stage.put({0, 1, 2}, "tea");
    stage.restart({0, 1, 2});
    stage.expect_values(0, Level::all, {"tea"});
}

/// Machine 0 loses its own copy of the first write, which the other replicas keep.
void a_coordinator_writes_before_and_after_a_crash(ReplicaStage& stage) {
    OwnedOrder put = stage.order(Call::put, Level::all, "tea");
    put.sync = Sync::never;
    stage.at(0).stall_syncs();
    stage.require(0, put);
    stage.restart({0});
    stage.put({0, 1, 2}, "milk");
    stage.expect(stage.holds(1, "tea") && stage.holds(1, "milk"), "a replica lacks one of two concurrent writes");
}

void a_key_is_removed(ReplicaStage& stage) {
    stage.put({0, 1, 2}, "tea");
    stage.require(0, stage.order(Call::remove, Level::all));
    stage.expect_values(1, Level::all, {});
}

void a_write_is_retried_through_another_replica(ReplicaStage& stage) {
    SeededRandom random(1);
    OwnedOrder put = stage.order(Call::put, Level::all, "tea");
    put.request = timed_request_id(stage.at(0).wall(), random);
    stage.require(0, put);
    put.repeated = true;
    stage.require(1, put);
    stage.expect_values(0, Level::all, {"tea"});
}

/// The later writes push the first one's request record out of the entry, and the restart clears the nodes' memory.
void an_overwrite_is_retried_after_its_id_was_forgotten(ReplicaStage& stage) {
    SeededRandom random(1);
    const auto overwrite_with = [&](const Bytes& value) {
        OwnedOrder put = stage.order(Call::put, Level::all, value);
        put.item.overwrite = true;
        put.request = timed_request_id(stage.at(0).wall(), random);
        stage.require(0, put);
        return put;
    };
    OwnedOrder retry = overwrite_with("tea");
    for (int writes = 0; writes < 100; ++writes) overwrite_with("milk");
    stage.restart({0, 1, 2});
    retry.repeated = true;
    stage.ask(0, retry);
    stage.expect(stage.holds(0, "milk"), "a retry replaces a later write");
}

/// The driver is not a replica, so it forwards both attempts. The coordinator of the first one dies in between.
void a_forwarded_crdt_operation_is_retried_at_another_coordinator(ReplicaStage& stage) {
    constexpr std::size_t driver = 3;
    const Bytes head("\315crdt\1\1\0", 8);
    SeededRandom random(1);
    OwnedOrder add = stage.order(Call::put, Level::quorum, head + "\2\3tea");
    add.request = timed_request_id(stage.at(driver).wall(), random);
    stage.require(driver, add);
    for (const char* step : {"\3\3tea", "\2\4milk"}) stage.require(1, stage.order(Call::put, Level::all, head + step));
    stage.at(0).crash(Loss::nothing);
    stage.wait(found_down);
    add.repeated = true;
    stage.ask(driver, add);
    stage.expect_values(1, Level::quorum, {R"(["milk"])"});
}

void engines_compact_while_a_replica_lacks_a_tombstone(ReplicaStage& stage) {
    let_a_replica_miss_a_remove(stage);
    let_engines_compact(stage);
    stage.expect_values(0, Level::all, {});
}

/// Three nodes increment a counter for so long that their actors are retired, and their subtotals are combined.
void the_actors_of_a_counter_are_retired(ReplicaStage& stage) {
    constexpr std::uint64_t increments = 18;
    stage.keep_comparing();
    for (std::uint64_t i = 0; i < increments; ++i) {
        stage.require(i % 3, stage.order(Call::put, Level::all, merging_operation(kit::text("w", i))));
        stage.wait(seconds(3));
    }
    const std::vector<Bytes> values = stage.require(0, stage.order(Call::get, Level::all)).item.values;
    const std::optional<Merged> merged = values.size() == 1 ? read_merged(values.front()) : std::nullopt;
    stage.expect(merged && merged->count == increments, "a counter has lost increments");
}

void a_hint_is_lost_on_its_way(ReplicaStage& stage) {
    stage.at(2).crash(Loss::nothing);
    stage.put({0, 1}, "tea");
    stage.start_all();
    stage.wait(seconds(10));
    stage.deliver_hints();
    stage.expect(stage.wait_until(seconds(60), [&stage] { return stage.holds(2, "tea"); }), "a hint is not delivered");
}

void the_coordinator_of_a_forwarded_write_dies(ReplicaStage& stage) {
    stage.withhold<wire::WriteRequest>({1, 2});
    stage.driver().send(stage.order(Call::put, Level::quorum, "tea"), [](const OwnedAnswer&) {});
    if (!stage.wait_until(seconds(1), [&stage] { return stage.holds(0, "tea"); })) stage.complain("n0 does not write");
    stage.at(0).crash(Loss::nothing);
    stage.wait(seconds(3));
    stage.expect(!stage.holds(1, "tea") && !stage.holds(2, "tea"), "a second replica creates the write again");
}

void the_coordinator_of_an_overwrite_has_missed_a_write(ReplicaStage& stage) {
    stage.put({1, 2}, "tea");
    OwnedOrder overwrite = stage.order(Call::put, Level::quorum, "milk");
    overwrite.item.overwrite = true;
    stage.require(0, overwrite);
    stage.expect_values(0, Level::all, {"milk"});
}

/// The first attempt of a write stays on machine 0, while its retry is stored, read and replaced on the others.
void a_duplicate_meets_the_replacement_of_its_write(ReplicaStage& stage) {
    SeededRandom random(1);
    OwnedOrder put = stage.order(Call::put, Level::quorum, "tea");
    put.request = timed_request_id(stage.at(0).wall(), random);
    stage.withhold([](std::size_t from, std::size_t to, const wire::Message& message) {
        return (from == 0 || to == 0) && wire::holds_one_of<wire::WriteRequest, wire::ReadRequest>(message);
    });
    stage.ask(0, put);
    put.repeated = true;
    stage.require(1, put);
    OwnedOrder replacement = stage.order(Call::put, Level::quorum, "milk");
    replacement.item.context = stage.require(1, stage.order(Call::get, Level::quorum)).item.context;
    replacement.item.has_context = true;
    stage.require(1, replacement);
    stage.withhold_nothing();
    stage.expect_values(1, Level::all, {"milk"});
}

/// The key's context grows until the nodes retire their actors. Machine 0 then writes as a new actor, although it has
/// missed versions of the retired ones.
void a_new_actor_writes_beside_versions_that_it_lacks(ReplicaStage& stage) {
    stage.put({0, 1, 2}, "tea");
    stage.put({1, 2}, "milk");
    stage.put({1, 2}, "bread");
    if (!stage.wait_until(stage.patience, [&stage] { return stage.at(0).agreed().named_from.value != 0; }))
        return stage.complain("the actors are not retired");
    stage.wait(seconds(1));
    stage.put({0, 1, 2}, "sugar");
    stage.expect_values(1, Level::all, {"bread", "milk", "sugar", "tea"});
}

void the_coordinator_of_a_list_has_missed_a_write(ReplicaStage& stage) {
    OwnedOrder put = stage.order(Call::put, Level::quorum, "tea");
    put.item.key += "/first";
    stage.withhold<wire::WriteRequest>({0});
    stage.require(1, put);
    OwnedOrder list = stage.order(Call::scan, Level::quorum);
    list.item.key.clear();
    list.prefix = stage.key() + "/";
    stage.expect(stage.require(0, list).items.size() == 1, "a list misses an acknowledged key");
}

void two_replicas_return_before_their_hints(ReplicaStage& stage) {
    for (const std::size_t place : {0u, 1u}) stage.at(place).crash(Loss::nothing);
    stage.wait(found_down);
    stage.put({2}, "tea");
    stage.start_all();
    stage.network().slow(2, 0, milliseconds(5));
    stage.expect_values(0, Level::quorum, {"tea"});
}

void a_replica_that_is_being_rebuilt_is_read(ReplicaStage& stage) {
    stage.put({0, 1}, "tea");
    stage.at(1).wipe();
    stage.start_all();
    stage.withhold<wire::ReadRequest>({0});
    stage.expect_value_or_failure(2, Level::quorum, "tea");
}

void a_fast_clock_is_corrected(ReplicaStage& stage) {
    constexpr Duration error = seconds(86'400), ttl = seconds(600);
    stage.at(0).jump_clock(error);
    stage.wait(seconds(5));
    stage.at(0).jump_clock(Duration{-error.us});
    stage.wait(seconds(5));
    OwnedOrder put = stage.order(Call::put, Level::all, "tea");
    put.item.has_ttl = true;
    put.item.ttl = ttl;
    stage.require(0, put);
    const std::vector<WallTime> expiries = stage.require(0, stage.order(Call::get, Level::all)).item.expiries;
    stage.expect(expiries.size() == 1 && expiries.front() <= stage.at(0).wall() + ttl, "a TTL keeps the clock's error");
}

// Plays with Merkle trees

/// Fills all buckets, and lets anti-entropy hash them. From then on, the trees follow the writes and are saved.
void build_the_trees(ReplicaStage& stage) {
    stage.fill(300);
    stage.wait(seconds(2));
    stage.compare(stage.all());
}

void expect_a_repair(ReplicaStage& stage, const Bytes& value) {
    stage.compare(stage.all());
    stage.expect(stage.holds(2, value), "anti-entropy does not repair a replica");
}

void a_replica_misses_a_write(ReplicaStage& stage) {
    build_the_trees(stage);
    stage.put({0, 1}, "tea");
    expect_a_repair(stage, "tea");
}

/// The bug omits half of all entries from the hashes, so each of the keys has the same chance to expose it.
void a_replica_misses_one_key_after_another(ReplicaStage& stage) {
    stage.withhold<wire::WriteRequest>({2});
    OwnedOrder put = stage.order(Call::put, Level::quorum, "tea");
    for (int number = 0; number < 24 && stage.outcome().anomaly.empty(); ++number) {
        put.item.key = kit::text("missed-", number);
        stage.require(0, put);
        stage.compare(stage.all());
        stage.expect(!stage.held(2, put.item.key).values.empty(), "anti-entropy does not repair a replica");
    }
}

void a_replica_misses_an_overwrite_with_the_same_value(ReplicaStage& stage) {
    stage.put({0, 1, 2}, "tea");
    OwnedOrder overwrite = stage.order(Call::put, Level::quorum, "tea");
    overwrite.item.overwrite = true;
    stage.withhold<wire::WriteRequest>({2});
    stage.require(0, overwrite);
    stage.compare(stage.all());
    stage.expect(stage.held(2).entry == stage.held(0).entry, "anti-entropy leaves different causal contexts");
}

void a_replica_misses_a_write_that_overflows_a_batch(ReplicaStage& stage) {
    build_the_trees(stage);
    stage.fill(4);
    stage.wait(milliseconds(50));
    stage.put({0, 1}, "tea");
    expect_a_repair(stage, "tea");
}

void the_power_fails_before_a_tracked_write_is_synced(ReplicaStage& stage) {
    build_the_trees(stage);
    // The bug does no harm if a save begins just before the power fails, so try at several moments.
    for (int round = 0; round < 3; ++round) {
        const Bytes value = kit::text("tea ", round);
        OwnedOrder put = stage.order(Call::put, Level::all, value);
        put.sync = Sync::never;
        stage.at(2).stall_syncs();
        stage.require(0, put);
        stage.wait(milliseconds(600));
        stage.restart({2});
        expect_a_repair(stage, value);
        stage.wait(milliseconds(700));
    }
}

void replicas_crash_after_saving_their_trees(ReplicaStage& stage) {
    build_the_trees(stage);
    for (const std::size_t place : {2u, 1u}) {
        stage.restart({place});
        stage.compare(stage.all());
    }
}

constexpr ReplicaPlay replica_plays[] = {
    REPLICA_PLAY(acknowledge_before_sync, all_replicas_lose_power),
    REPLICA_PLAY(reuse_counters, a_coordinator_writes_before_and_after_a_crash),
    REPLICA_PLAY(drop_tombstones, a_key_is_removed),
    REPLICA_PLAY(forget_requests, a_write_is_retried_through_another_replica),
    REPLICA_PLAY(take_retry_for_new, an_overwrite_is_retried_after_its_id_was_forgotten),
    REPLICA_PLAY(forget_forwarded, a_forwarded_crdt_operation_is_retried_at_another_coordinator, {.resolver = "crdt"}),
    REPLICA_PLAY(forget_tombstones_early, engines_compact_while_a_replica_lacks_a_tombstone),
    REPLICA_PLAY(forget_past_sums, the_actors_of_a_counter_are_retired, {.resolver = "crdt", .context_actors = 1}),
    REPLICA_PLAY(forget_hint_early, a_hint_is_lost_on_its_way),
    REPLICA_PLAY(make_twice, the_coordinator_of_a_forwarded_write_dies),
    REPLICA_PLAY(overwrite_unread, the_coordinator_of_an_overwrite_has_missed_a_write),
    REPLICA_PLAY(forget_request_records, a_duplicate_meets_the_replacement_of_its_write),
    REPLICA_PLAY(forget_actors_unproven, a_new_actor_writes_beside_versions_that_it_lacks, {.context_actors = 1}),
    REPLICA_PLAY(list_trusts_digest, the_coordinator_of_a_list_has_missed_a_write),
    REPLICA_PLAY(count_returned, two_replicas_return_before_their_hints),
    REPLICA_PLAY(trust_missing_data, a_replica_that_is_being_rebuilt_is_read),
    REPLICA_PLAY(clock_stays_ahead, a_fast_clock_is_corrected),
    REPLICA_PLAY(prove_unequal, a_replica_misses_a_write),
    REPLICA_PLAY(skip_bucket, a_replica_misses_one_key_after_another, {}, nullptr, "every stored value counts"),
    REPLICA_PLAY(hash_without_context, a_replica_misses_an_overwrite_with_the_same_value, {}, nullptr,
                 "whole entry of its resolver"),
    REPLICA_PLAY(ignore_overflow, a_replica_misses_a_write_that_overflows_a_batch, {.tracked_keys_most = 2}),
    REPLICA_PLAY(save_unsynced, the_power_fails_before_a_tracked_write_is_synced, {}, "a wrong hash"),
    REPLICA_PLAY(accept_torn_save, replicas_crash_after_saving_their_trees, {}, "a wrong hash"),
};
INSTANTIATE_TEST_SUITE_P(Replicas, ReplicaPlays, testing::ValuesIn(replica_plays), testing::PrintToStringParamName());

}  // namespace
}  // namespace ashlar::sim
