#include "storm.h"

#include <algorithm>
#include <array>

#include "kit/text.h"
#include "rack.h"

namespace ashlar::sim {
namespace {

std::uint64_t maybe(SeededRandom& random, std::uint64_t most) {
    return random.one_in(2) ? 0 : random.below(most) + 1;
}

Duration every(SeededRandom& random, std::int64_t least_ms, std::int64_t most_ms) {
    auto span = static_cast<std::uint64_t>(most_ms - least_ms);
    auto drawn = milliseconds(least_ms + static_cast<std::int64_t>(random.below(span)));
    return random.one_in(2) ? Duration{0} : drawn;
}

template <std::size_t Size>
Duration one_of(SeededRandom& random, const std::array<std::int64_t, Size>& choices_ms) {
    return milliseconds(choices_ms[random.below(Size)]);
}

void draw_network(Storm& storm, SeededRandom& random) {
    storm.link_delay_max = microseconds(std::array<std::int64_t, 4>{100, 500, 5'000, 50'000}[random.below(4)]);
    storm.background_delay_max = microseconds(std::array<std::int64_t, 3>{500, 5'000, 100'000}[random.below(3)]);
    storm.loss = maybe(random, 300'000);
    storm.duplication = maybe(random, 200'000);
    storm.late = maybe(random, 300'000);
    storm.damage = maybe(random, 5'000);
    storm.refused_send = maybe(random, 20'000);
    storm.partition_every = every(random, 2'000, 25'000);
    storm.partition_most = one_of(random, std::array<std::int64_t, 4>{300, 3'000, 15'000, 40'000});
    storm.one_way = random.one_in(2);
    storm.slow_every = every(random, 2'000, 20'000);
    storm.slow_most = one_of(random, std::array<std::int64_t, 3>{50, 500, 4'000});
}

void draw_machines(Storm& storm, SeededRandom& random) {
    storm.pause_every = every(random, 3'000, 30'000);
    storm.pause_most = one_of(random, std::array<std::int64_t, 3>{200, 4'000, 20'000});
    storm.skew_most = random.one_in(2) ? Duration{0} : one_of(random, std::array<std::int64_t, 3>{10, 1'000, 30'000});
    storm.down_most = one_of(random, std::array<std::int64_t, 3>{500, 5'000, 30'000});
    storm.one_bad_disk = random.one_in(2);
}

void draw_asking(Storm& storm, SeededRandom& random) {
    constexpr std::uint64_t rates[] = {0, 300'000, 1'000'000};
    storm.strict = rates[random.below(3)];
    storm.elsewhere = maybe(random, 1'000'000);
    for (std::uint64_t* weight : {&storm.one, &storm.two, &storm.quorum, &storm.all, &storm.any, &storm.count})
        *weight = maybe(random, 6);
}

/// Some clusters stand in two data centres.
void draw_sites(Storm& storm, SeededRandom& random, bool any_number) {
    bool two = random.one_in(4);
    std::uint32_t wanted = random.one_in(2) ? 5 : 6;
    std::uint32_t drawn[2] = {static_cast<std::uint32_t>(1 + random.below(3)),
                              static_cast<std::uint32_t>(1 + random.below(3))};
    Duration cut_every = every(random, 5'000, 30'000);
    std::uint64_t weights[3] = {maybe(random, 6), maybe(random, 6), maybe(random, 6)};
    if (!two || storm.nodes == 1) return;
    if (any_number) storm.nodes = wanted;
    storm.by_site = {std::min(drawn[0], (storm.nodes + 1) / 2), std::min(drawn[1], storm.nodes / 2)};
    storm.replicas = storm.by_site[0] + storm.by_site[1];
    storm.cut_site_every = cut_every;
    storm.local_one = weights[0];
    storm.local_quorum = weights[1];
    storm.each_quorum = weights[2];
}

}  // namespace

Storm draw_storm(SeededRandom& random, std::uint32_t nodes) {
    Storm storm;
    constexpr std::uint32_t node_counts[] = {1, 3, 3, 5, 5};
    storm.nodes = node_counts[random.below(5)];
    if (nodes != 0) storm.nodes = nodes;
    constexpr std::uint32_t replica_counts[] = {3, 3, 3, 2, 1, 5};
    storm.replicas = std::min(replica_counts[random.below(6)], storm.nodes);
    std::vector<std::string> detectors = plugin_names(PluginKind::failure_detector);
    storm.detector = detectors[random.below(detectors.size())];
    draw_network(storm, random);
    draw_machines(storm, random);
    draw_asking(storm, random);
    draw_sites(storm, random, nodes == 0);
    storm.by_vote = random.one_in(3) && storm.nodes > 1;
    return storm;
}

void draw_more(Storm& storm, Swarm& swarm, SeededRandom& random, const std::string& partitioner) {
    storm.three = maybe(random, 6);
    if (storm.replicas < 3) storm.three = 0;
    storm.own_terms = random.one_in(2);
    storm.ordered = partitioner == "ordered";
    auto shape = static_cast<KeyShape>(random.below(3));
    if (storm.ordered) swarm.key_shape = shape;
    constexpr std::uint64_t room[] = {0, 1'000, 10'000, 100'000};
    const std::uint64_t hint_bytes = room[random.below(4)];
    storm.little_hint_room = random.one_in(2);
    if (storm.little_hint_room) swarm.limits.hint_bytes = hint_bytes;
}

void draw_healing(Storm& storm, SeededRandom& random) {
    if (storm.nodes == 1 || random.one_in(2)) return;
    storm.wipe_every = every(random, 15'000, 60'000);
    storm.rot_every = every(random, 2'000, 20'000);
    constexpr std::int64_t days[] = {0, 0, 1, 60, 200};
    storm.absence = seconds(days[random.below(5)] * 24 * 3600);
    storm.table_ttl = random.one_in(2);
    if (storm.table_ttl) storm.own_terms = true;
    storm.replace_dead_node_after = one_of(random, std::array<std::int64_t, 3>{1'000, 5'000, 30'000});
    storm.rollback_every = every(random, 3'000, 20'000);
    if (storm.nodes < 3) storm.wipe_every = storm.rollback_every = storm.absence = Duration{0};
}

void draw_trees(Storm& storm, Swarm& swarm, SeededRandom random) {
    port::Limits& limits = swarm.limits;
    const std::uint32_t usual_keys = limits.keys_per_bucket, usual_batch = limits.tracked_keys_most;
    limits.keys_per_bucket = std::array{2u, 8u, usual_keys}[random.below(3)];
    limits.tracked_keys_most = std::array{2u, 8u, usual_batch, usual_batch}[random.below(4)];
    // Verification corrects a wrong tree, and so would hide the bugs of tracking if every seed had much of it.
    const bool verifies_often = random.one_in(4);
    if (verifies_often) limits.verify_interval = one_of(random, std::array<std::int64_t, 2>{10'000, 40'000});
    limits.verify_bytes_per_second = 256 << 10;
    // With more data, a pass at that rate would take too long.
    storm.silent_loss = verifies_often && random.one_in(2) && storm.tables == 0 && swarm.value_bytes <= 1'000;
    if (random.one_in(2)) limits.tree_save_interval = milliseconds(100);
    swarm.load_bytes_least = std::array<std::uint64_t, 4>{1, 1, 1'000, 4 << 20}[random.below(4)];
}

void draw_older(Storm& storm, SeededRandom random) {
    if (storm.nodes > 1 && random.one_in(4)) storm.older = static_cast<std::uint32_t>(1 + random.below(storm.nodes));
}

void draw_haste(Storm& storm, Swarm& swarm, SeededRandom random) {
    const Duration cut_every = milliseconds(static_cast<std::int64_t>(2'000 + random.below(8'000)));
    if (storm.nodes == 1 || !random.one_in(4)) return;
    swarm.hasty = true;
    swarm.with_request_id = 1'000'000;
    if (storm.partition_every.us == 0) storm.partition_every = cut_every;
}

namespace {

/// Only what strikes as partitions change owners goes on, and all else takes little time. Many reads ask one owner for
/// what all have acknowledged, so that a single one that is behind shows, and nobody waits long for those that cannot
/// answer.
void calm_down(Storm& storm, Swarm& swarm) {
    for (const char* kind : {"crash", "stop", "full", "sync_failure", "write_failure", "read_failure", "partition",
                             "slow", "pause", "cut_site", "wipe", "rot", "rollback", "absence"})
        switch_off(kind, swarm, storm);
    storm.late_nodes = std::max<std::uint64_t>(storm.late_nodes, 200'000);
    storm.down_most = storm.late_most = std::min(storm.late_most, milliseconds(4'000));
    storm.strict = std::max<std::uint64_t>(storm.strict, 700'000);
    storm.one = storm.all = 6;
    swarm.keys = std::min(swarm.keys, 10u);
    swarm.clients = std::max(swarm.clients, 5u);
    swarm.patience = milliseconds(300);
    swarm.value_bytes = std::min(swarm.value_bytes, 1'000u);
    swarm.lane_delay_max = std::min(swarm.lane_delay_max, milliseconds(2));
    storm.loss = std::min<std::uint64_t>(storm.loss, 10'000);
    storm.late = std::min<std::uint64_t>(storm.late, 10'000);
    storm.link_delay_max = std::min(storm.link_delay_max, milliseconds(5));
    storm.background_delay_max = std::min(storm.background_delay_max, milliseconds(5));
}

}  // namespace

void draw_ring_changes(Storm& storm, Swarm& swarm, SeededRandom random) {
    const bool changes = !random.one_in(6);
    const auto newcomers = static_cast<std::uint32_t>(1 + random.below(2));
    const Duration pause = milliseconds(static_cast<std::int64_t>(500 + random.below(3'000)));
    const std::uint64_t late_nodes = std::array<std::uint64_t, 3>{0, 200'000, 500'000}[random.below(3)];
    const Duration late_most = one_of(random, std::array<std::int64_t, 3>{2'000, 4'000, 10'000});
    const bool timely = random.one_in(2);
    const char* const partitions = std::array<const char*, 4>{"4", "8", "16", "64"}[random.below(4)];
    // The fewer there are, the sooner they have moved, and the next change can come.
    swarm.engine_settings["partitions"] = swarm.engine_settings["initial_ranges"] = partitions;
    if (!changes || storm.nodes == 1) return;
    storm.newcomers = newcomers;
    storm.ring_change_every = pause;
    storm.late_nodes = late_nodes;
    storm.late_most = late_most;
    storm.timely = timely;
    if (timely) calm_down(storm, swarm);
}

void keep_to_one_site(Storm& storm) {
    storm.by_site.clear();
    storm.replicas = std::min({storm.replicas, storm.nodes, 3u});
    storm.cut_site_every = Duration{0};
    storm.local_one = storm.local_quorum = storm.each_quorum = 0;
}

void draw_losses(Storm& storm, SeededRandom random) {
    const Duration within = one_of(random, std::array<std::int64_t, 4>{0, 10'000, 20'000, 40'000});
    const auto stage = static_cast<port::MoveStage>(random.below(3));
    const bool blackout = random.one_in(2), other_settings = random.one_in(3), alters = random.one_in(2);
    if (storm.ring_change_every.us == 0) return;
    storm.death_within = within;
    storm.death_stage = stage;
    storm.blackout = blackout && within.us != 0;
    storm.other_settings = other_settings;
    storm.alters = alters && storm.by_site.empty();
}

void draw_replicators(Storm& storm, SeededRandom random) {
    // The other one could not place tables that name data centres.
    storm.other_replicators = random.one_in(3) && storm.ring_change_every.us != 0 && storm.by_site.empty();
    storm.doubling = random.one_in(3) && storm.ring_change_every.us != 0;
}

Terms draw_terms(const Storm& storm, SeededRandom& random) {
    Terms terms;
    terms.owners = storm.owners();
    if (storm.by_site.empty()) {
        terms.owners.owners = static_cast<std::uint32_t>(1 + random.below(std::min<std::uint32_t>(5, storm.nodes)));
    } else {
        terms.owners.owners = 0;
        for (std::size_t site = 0; site < storm.by_site.size(); ++site) {
            std::uint64_t there = (storm.nodes + storm.by_site.size() - 1 - site) / storm.by_site.size();
            terms.owners.by_site[site] = static_cast<std::uint32_t>(1 + random.below(there));
            terms.owners.owners += terms.owners.by_site[site];
        }
    }
    for (Consistency* asked : {&terms.read, &terms.write}) {
        constexpr Level levels[] = {Level::one, Level::quorum, Level::all, Level::count, Level::local_quorum};
        asked->level = levels[random.below(storm.by_site.empty() ? 4 : 5)];
        std::uint64_t count = 1 + random.below(terms.owners.owners);
        if (asked->level == Level::count) asked->count = static_cast<std::uint32_t>(count);
    }
    if (storm.table_ttl && random.one_in(2))
        terms.ttl = milliseconds(static_cast<std::int64_t>(1 + random.below(20'000)));
    return terms;
}

const std::vector<std::string>& fault_kinds() {
    static const std::vector<std::string> kinds = {
        "crash",        "stop",       "clock",     "full",         "sync_failure",   "write_failure",
        "read_failure", "inside",     "partition", "one_way",      "slow",           "loss",
        "duplication",  "late",       "damage",    "refused_send", "pause",          "skew",
        "ttl",          "request_id", "foggy",     "elsewhere",    "bad_order",      "short_deadline",
        "cut_site",     "table",      "vote",      "level_three",  "table_terms",    "wipe",
        "rot",          "absence",    "table_ttl", "hint_room",    "older",          "rollback",
        "ring",         "late_nodes", "death",     "blackout",     "other_settings", "alter",
        "tables",       "replicator", "haste",     "wrong_clock",  "young_copy",     "one_full_disk",
        "tree_limits",  "doubling",   "silent_loss", "feed"};
    return kinds;
}

bool switch_off(const std::string& kind, Swarm& swarm, Storm& storm) {
    const std::pair<const char*, Duration*> spans[] = {
        {"crash", &swarm.crash_every},       {"stop", &swarm.clean_stop_every},     {"clock", &swarm.clock_jump_every},
        {"full", &swarm.full_disk_every},    {"partition", &storm.partition_every}, {"slow", &storm.slow_every},
        {"cut_site", &storm.cut_site_every}, {"table", &swarm.table_change_every},  {"pause", &storm.pause_every},
        {"skew", &storm.skew_most},          {"wipe", &storm.wipe_every},           {"rot", &storm.rot_every},
        {"absence", &storm.absence},         {"rollback", &storm.rollback_every},   {"death", &storm.death_within}};
    if (kind == "feed") return storm.feed_faults = false, true;
    for (auto [name, span] : spans) {
        if (kind == name) return *span = Duration{0}, true;
    }
    const std::pair<const char*, std::uint64_t*> rates[] = {{"sync_failure", &swarm.sync_failure},
                                                            {"write_failure", &swarm.write_failure},
                                                            {"read_failure", &swarm.read_failure},
                                                            {"inside", &swarm.crash_inside_work},
                                                            {"loss", &storm.loss},
                                                            {"duplication", &storm.duplication},
                                                            {"late", &storm.late},
                                                            {"damage", &storm.damage},
                                                            {"refused_send", &storm.refused_send},
                                                            {"ttl", &swarm.with_ttl},
                                                            {"request_id", &swarm.with_request_id},
                                                            {"foggy", &swarm.foggy},
                                                            {"elsewhere", &storm.elsewhere},
                                                            {"level_three", &storm.three},
                                                            {"bad_order", &swarm.bad_order},
                                                            {"late_nodes", &storm.late_nodes},
                                                            {"short_deadline", &swarm.short_deadline}};
    for (auto [name, rate] : rates) {
        if (kind == name) return *rate = 0, true;
    }
    if (kind == "hint_room")
        return storm.little_hint_room = false, swarm.limits.hint_bytes = port::Limits{}.hint_bytes, true;
    if (kind == "wrong_clock") return storm.wrong_clocks = false, true;
    if (kind == "young_copy") return storm.young_copy = false, true;
    if (kind == "one_full_disk") return storm.one_full_disk = false, true;
    if (kind == "silent_loss") return storm.silent_loss = false, true;
    if (kind == "tree_limits") {
        const port::Limits usual;
        swarm.limits.keys_per_bucket = usual.keys_per_bucket;
        swarm.limits.tracked_keys_most = usual.tracked_keys_most;
        swarm.limits.verify_interval = usual.verify_interval;
        return storm.silent_loss = false, true;
    }
    if (kind == "haste") return swarm.hasty = false, true;
    if (kind == "older") return storm.older = 0, true;
    if (kind == "tables") return storm.tables = 0, true;
    if (kind == "ring") return storm.newcomers = 0, storm.ring_change_every = Duration{0}, storm.late_nodes = 0, true;
    if (kind == "blackout") return storm.blackout = false, true;
    if (kind == "other_settings") return storm.other_settings = false, true;
    if (kind == "replicator") return storm.other_replicators = false, true;
    if (kind == "doubling") return storm.doubling = false, true;
    if (kind == "alter") return storm.alters = false, true;
    if (kind == "one_way") return storm.one_way = false, true;
    if (kind == "table_ttl") return storm.table_ttl = false, true;
    if (kind == "table_terms") return storm.own_terms = false, true;
    if (kind == "vote") return storm.by_vote = false, true;
    return false;
}

std::string Storm::describe() const {
    std::string sites;
    for (std::uint32_t here : by_site) sites += kit::text(sites.empty() ? " in sites of " : " and ", here);
    return kit::text(
        nodes, " nodes", by_vote ? " by vote, " : ", ", replicas, " replicas", sites, ", ", detector, "; link ",
        link_delay_max.us, " us, background ", background_delay_max.us, " us, loss ", loss, " duplication ",
        duplication, " late ", late, " damage ", damage, " refused ", refused_send, "; partition ", partition_every.us,
        " us for ", partition_most.us, one_way ? " one way" : "", ", slow ", slow_every.us, " us by ", slow_most.us,
        ", pause ", pause_every.us, " us for ", pause_most.us, ", skew ", skew_most.us, ", down ", down_most.us,
        one_bad_disk ? ", one bad disk" : "", "; strict ", strict, " elsewhere ", elsewhere, ", default ", by_default,
        " one ", one, " two ", two, " three ", three, " quorum ", quorum, " all ", all, " any ", any, " count ", count,
        " local_one ", local_one, " local_quorum ", local_quorum, " each_quorum ", each_quorum, "; cut site ",
        cut_site_every.us, own_terms ? ", tables on their own terms" : "",
        little_hint_room ? ", little room for hints" : "", ordered ? ", ordered" : "", "; wipe ", wipe_every.us,
        " us, rot ", rot_every.us, " us, absence ", absence.us, " us", table_ttl ? ", tables with ttl" : "", ", older ",
        older, "; ", newcomers, " newcomers, ring changes every ", ring_change_every.us, " us, late_nodes ", late_nodes,
        " of ", late_most.us, " us", timely ? ", little else" : "", "; death within ", death_within.us, " us in stage ",
        static_cast<int>(death_stage), blackout ? ", then a blackout" : "", other_settings ? ", other settings" : "",
        alters ? ", alters" : "", doubling ? ", doubling" : "", other_replicators ? ", other replicators" : "",
        wrong_clocks ? ", wrong clocks" : "", silent_loss ? ", a silent loss" : "",
        rollback_every.us != 0 ? ", rollbacks" : "", tables != 0 ? ", many tables" : "");
}

}  // namespace ashlar::sim
