// ashlar-sim: runs seeds and says what went wrong, with the command that shows it again.
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "../contract/plugin_file.h"
#include "shrink.h"
#include "verdict.h"
#include "words.h"
#include "workers.h"

namespace {

using ashlar::sim::Batch;
using ashlar::sim::Plan;
using ashlar::sim::Sums;
using ashlar::sim::Verdict;

struct Asked {
    Batch batch;
    bool twice = false;
    bool shrink = false;
};

const char* usage =
    "usage: ashlar-sim [--plugin KIND_NAME.so [--set NAME=VALUE]...]\n"
    "                  [--seed N] [--seeds N] [--jobs N] [--engine NAME] [--resolver NAME] [--partitioner NAME|any]\n"
    "                  [--nodes N|any] [--scales] [--days N] [--rights] [--serial] [--without FAULT] [--seconds N]\n"
    "                  [--counters] [--machines] [--groups] [--quotas] [--feed] [--sabotage N] [--twice] [--shrink]\n"
    "                  [--read-errors] [--with FAULT] [--verbose]\n"
    "Runs a deterministic simulation of 60 virtual seconds for each seed: of one node, or of a cluster with --nodes.\n"
    "  --plugin    uses this plugin instead of the built-in one of its kind; --set gives it a setting\n"
    "  --scales    simulates autoscaling under a load that rises and falls, --days times\n"
    "  --rights    adds users whose permissions change\n"
    "  --quotas    changes the quota of the clients' table, and tries to drop a protected table\n"
    "  --serial    uses a serial table, and checks that its histories are linearizable\n"
    "  --counters  does the same, and lets crowds of clients increment counters\n"
    "  --machines  runs two nodes on each machine, which fail together\n"
    "  --groups    uses key groups, prefix scans and touches\n"
    "  --feed      adds clients that follow change feeds and watch keys\n"
    "  --read-errors  makes sectors and whole disks fail reads, for a while or for good\n"
    "  --with      draws only clusters that have this kind of fault, and may be repeated\n"
    "  --jobs      runs the seeds in this many processes; a seed that fails, crashes or hangs does not stop the "
    "others\n"
    "  --twice     runs each seed again and compares the traces\n"
    "  --shrink    looks for a smaller configuration in which the seed still fails\n"
    "ASHLAR_SIM_HALF=1 or 2 runs only that half of the seeds.\n"
    "--without, which may be repeated, disables one of these kinds of fault:\n ";

bool parse(int count, char** given, Asked& asked) {
    std::vector<std::string> words(given + 1, given + count);
    for (std::size_t at = 0; at < words.size();) {
        std::size_t taken = ashlar::sim::take_words(std::span(words).subspan(at), asked.batch.plan);
        at += taken;
        if (taken != 0) continue;
        if (words[at] == "--twice")
            asked.twice = true;
        else if (words[at] == "--shrink")
            asked.shrink = true;
        else if (words[at] == "--seeds" && at + 1 < words.size())
            asked.batch.seeds = std::strtoull(words[++at].c_str(), nullptr, 10);
        else if (words[at] == "--jobs" && at + 1 < words.size())
            asked.batch.jobs = static_cast<std::uint32_t>(std::strtoul(words[++at].c_str(), nullptr, 10));
        else
            return false;
        ++at;
    }
    if (const char* half = std::getenv("ASHLAR_SIM_HALF"); half != nullptr && asked.batch.seeds > 1) {
        const std::uint64_t first = asked.batch.seeds / 2;
        if (*half == '2') asked.batch.plan.seed += first;
        asked.batch.seeds = *half == '2' ? asked.batch.seeds - first : first;
    }
    return asked.batch.seeds != 0 && asked.batch.jobs != 0;
}

/// Loads the plugin of somebody else and lets the runs use it.
ashlar::Result<void> take_plugin(Plan& plan) {
    using ashlar::PluginKind;
    if (plan.plugin.empty() && plan.settings.empty()) return {};
    if (plan.plugin.empty())
        return ashlar::fail(ashlar::Code::invalid_request, "--set is a setting of the plugin that --plugin names");
    const auto file = ashlar::contract::open_plugin(plan.plugin, plan.settings);
    if (!file) return file.error();
    if ((file->plugin->capabilities & ashlar::own_threads) != 0)
        return ashlar::fail(ashlar::Code::unsupported,
                            std::string("the plugin ") + file->plugin->name +
                                " declares own_threads, and the simulator cannot control or replay threads");
    std::map<std::string, std::string> settings;
    for (const std::string& given : plan.settings)
        settings[given.substr(0, given.find('='))] = given.substr(given.find('=') + 1);
    ashlar::sim::add_plugin(*file->plugin, std::move(settings));
    ashlar::sim::Recipe& recipe = plan.recipe;
    const std::string name = file->plugin->name;
    switch (file->plugin->kind) {
        case PluginKind::partitioner:
            recipe.partitioner = name;
            break;
        case PluginKind::replicator:
            recipe.replicator = name;
            break;
        case PluginKind::failure_detector:
            recipe.detector = name;
            break;
        case PluginKind::conflict_resolver:
            recipe.resolver = name;
            break;
        case PluginKind::storage_engine:
            recipe.engine = name;
            break;
    }
    // A plugin that decides for several nodes is tried on several.
    const bool is_alone =
        file->plugin->kind == PluginKind::storage_engine || file->plugin->kind == PluginKind::conflict_resolver;
    plan.cluster = plan.cluster || !is_alone;
    return {};
}

int known(const Asked& asked) {
    using ashlar::PluginKind;
    const auto& recipe = asked.batch.plan.recipe;
    for (auto [kind, name] : {std::pair{PluginKind::storage_engine, recipe.engine},
                              {PluginKind::conflict_resolver, recipe.resolver},
                              {PluginKind::partitioner, recipe.partitioner}}) {
        if (ashlar::sim::find_plugin(kind, name) != nullptr) continue;
        if (kind == PluginKind::partitioner && name == "any") continue;
        std::fprintf(stderr, "no plugin '%s' of that kind is linked in; there are:", name.c_str());
        for (const std::string& other : ashlar::sim::plugin_names(kind)) std::fprintf(stderr, " %s", other.c_str());
        std::fprintf(stderr, "\n");
        return 0;
    }
    return 1;
}

void print(const Sums& sums, long long took_ms) {
    auto number = [](std::uint64_t n) { return static_cast<unsigned long long>(n); };
    std::printf(
        "%llu seeds, %llu failed; %llu orders, %llu writes acknowledged, %llu keys checked, %llu crashes, %llu "
        "frames, %llu keys differed before they were read; traces %016llx; %lld.%01lld s, %lld times real time\n",
        number(sums.ran), number(sums.failed.size()), number(sums.orders), number(sums.acked), number(sums.checks),
        number(sums.crashes), number(sums.frames), number(sums.differing), number(sums.traces), took_ms / 1000,
        took_ms / 100 % 10, static_cast<long long>(sums.lasted.us / 1000 / std::max(1LL, took_ms)));
    if (sums.loads != 0) std::printf("bulk loads: %llu committed\n", number(sums.loads));
    if (const ashlar::sim::FeedCounts& feed = sums.feed; feed.pages + feed.watch_reads != 0)
        std::printf(
            "followers: %llu pages, %llu changes outside of snapshots (%llu of them duplicates), %llu first and %llu "
            "later snapshots; watchers: %llu reads\n",
            number(feed.pages), number(feed.changes), number(feed.duplicates), number(feed.first_snapshots),
            number(feed.later_snapshots), number(feed.watch_reads));
    const ashlar::sim::AvailabilityCounts& oracle = sums.availability;
    std::printf(
        "availability: %llu requests judged, %llu of them during faults, %llu with a replica unreachable; %llu failed "
        "because the rule was not met; exempt: %llu with a short deadline, %llu that waited for a node that was cut "
        "off, "
        "%llu that need replicas\n",
        number(oracle.judged), number(oracle.during_faults), number(oracle.without_replica),
        number(oracle.rule_not_met), number(oracle.short_deadline), number(oracle.coordinator_cut_off),
        number(oracle.needs_replicas));
    if (sums.failed.empty()) return;
    std::printf("failed:");
    for (std::uint64_t seed : sums.failed) std::printf(" %llu", number(seed));
    std::printf("\n");
}

/// Whether a run is so long, and has so many faults, that the oracle must have judged a request during one of them.
bool must_judge_during_faults(const Plan& plan, const Sums& sums) {
    constexpr std::uint64_t seeds_least = 20;
    const bool has_faults = sums.frames + sums.crashes != 0 && plan.without.empty();
    return has_faults && sums.ran >= seeds_least && plan.length >= Plan{}.length;
}

Verdict run_one(const Plan& plan, bool twice) {
    Verdict verdict = ashlar::sim::run(plan);
    if (twice && ashlar::sim::run(plan).trace_hash != verdict.trace_hash && !verdict.complaint)
        verdict.complaint = "two runs of this seed left different traces";
    return verdict;
}

void report(const char* program, const Plan& plan, const Verdict& verdict, bool shrink) {
    std::printf("seed %llu: %s\n  swarm: %s\n  again: %s %s --verbose\n", static_cast<unsigned long long>(plan.seed),
                verdict.complaint->c_str(), verdict.swarm.c_str(), program, ashlar::sim::words_for(plan).c_str());
    if (!shrink) return;
    Plan smaller = ashlar::sim::shrink(plan);
    std::printf("  smaller: %s\n           %s %s --verbose\n", ashlar::sim::run(smaller).complaint->c_str(), program,
                ashlar::sim::words_for(smaller).c_str());
}

}  // namespace

int main(int count, char** words) {
    Asked asked;
    const bool wants_help = count == 2 && (std::string(words[1]) == "--help" || std::string(words[1]) == "-h");
    if (wants_help || !parse(count, words, asked)) {
        std::FILE* out = wants_help ? stdout : stderr;
        std::fputs(usage, out);
        for (const std::string& kind : ashlar::sim::fault_kinds()) std::fprintf(out, " %s", kind.c_str());
        return std::fputs("\n", out), wants_help ? 0 : 2;
    }
    if (auto taken = take_plugin(asked.batch.plan); !taken)
        return std::fprintf(stderr, "ashlar-sim: %s\n", taken.error().detail.c_str()), 2;
    if (known(asked) == 0) return 2;
    // One seed runs here, where a debugger finds it.
    auto one = [&](const Plan& plan) {
        Verdict verdict = run_one(plan, asked.twice);
        if (asked.batch.seeds == 1)
            std::printf("seed %llu trace %016llx\n", static_cast<unsigned long long>(plan.seed),
                        static_cast<unsigned long long>(verdict.trace_hash));
        if (verdict.complaint) report(words[0], plan, verdict, asked.shrink);
        return verdict;
    };
    if (asked.batch.seeds == 1) return one(asked.batch.plan).complaint ? 1 : 0;
    auto began = std::chrono::steady_clock::now();
    Sums sums = ashlar::sim::run_batch(asked.batch, one);
    auto took = std::chrono::steady_clock::now() - began;
    print(sums, std::chrono::duration_cast<std::chrono::milliseconds>(took).count());
    if (sums.acked == 0 && sums.failed.empty())
        return std::puts("no write was acknowledged, so nothing was tested: does the plugin refuse text as a value?"),
               1;
    if (sums.availability.during_faults == 0 && sums.failed.empty() && must_judge_during_faults(asked.batch.plan, sums))
        return std::puts("no request was judged during a fault, so availability was not tested"), 1;
    return sums.failed.empty() ? 0 : 1;
}
