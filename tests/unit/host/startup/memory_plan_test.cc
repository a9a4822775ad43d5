#include "host/startup/memory_plan.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "host/config/limits.h"
#include "host/os/heap_limit.h"
#include "scratch.h"

namespace ashlar::host {
namespace {

constexpr std::uint64_t mib = 1 << 20;

void write(const std::string& path, const std::string& text) {
    std::filesystem::create_directories(std::filesystem::path(path).parent_path());
    std::ofstream(path) << text;
}

TEST(MemoryLimit, TheLowestLimitOfAllEnclosingCgroupsApplies) {
    test::Scratch root;
    write(root.path() + "/proc/self/cgroup", "0::/system.slice/ashlard.service\n");
    write(root.path() + "/sys/fs/cgroup/system.slice/ashlard.service/memory.max", "max\n");
    EXPECT_FALSE(memory_limit(root.path()).is_of_cgroup);
    write(root.path() + "/sys/fs/cgroup/system.slice/memory.max", "104857600\n");
    EXPECT_EQ(memory_limit(root.path()).bytes, 100 * mib);
    write(root.path() + "/sys/fs/cgroup/system.slice/ashlard.service/memory.max", "52428800\n");
    EXPECT_EQ(memory_limit(root.path()).bytes, 50 * mib);
    write(root.path() + "/sys/fs/cgroup/system.slice/memory.high", "41943040\n");
    EXPECT_EQ(memory_limit(root.path()).bytes, 40 * mib);
}

TEST(MemoryLimit, ACgroupV1LimitApplies) {
    test::Scratch root;
    write(root.path() + "/proc/self/cgroup", "4:memory:/box\n0::/\n");
    write(root.path() + "/sys/fs/cgroup/memory/box/memory.limit_in_bytes", "104857600\n");
    const MemoryLimit limit = memory_limit(root.path());
    EXPECT_TRUE(limit.is_of_cgroup);
    EXPECT_EQ(limit.bytes, 100 * mib);
}

/// A schema with an engine that declares its memory as `lsm` does, and with one that declares it as `memory` does.
ConfigSchema schema_with_engines() {
    constexpr std::int64_t most = 1ll << 50;
    static constexpr SettingSpec tree[]{{"blocks", SettingType::bytes, "256 MiB", 1, most, nullptr, "A cache."},
                                        {"indexes", SettingType::bytes, "64 GiB", 1, most, nullptr, "A cache."},
                                        {"memtable", SettingType::bytes, "64 MiB", 1, most, nullptr, "A buffer."},
                                        {"file", SettingType::bytes, "900 MiB", 1, most, nullptr, "A file."}};
    static constexpr Resource of_tree[]{{"blocks", Resource::Kind::memory, 1, 15},
                                        {"indexes", Resource::Kind::memory, 1, 15},
                                        {"memtable", Resource::Kind::memory, 4, 25}};
    static constexpr SettingSpec map[]{{"data", SettingType::bytes, "1 GiB", 1, most, nullptr, "The data."},
                                       {"fixed", SettingType::bytes, "2 MiB", 1, most, nullptr, "A buffer."}};
    static constexpr Resource of_map[]{{"data", Resource::Kind::memory, 1, 50}, {"fixed", Resource::Kind::memory}};
    ConfigSchema schema = kernel_schema();
    schema.push_back({"storage_engine.tree", "An engine.", tree, {}, resources_in(of_tree)});
    schema.push_back({"storage_engine.map", "An engine.", map, {}, resources_in(of_map)});
    return schema;
}

const ConfigSchema& test_schema() {
    static const ConfigSchema schema = schema_with_engines();
    return schema;
}

Config config_with(std::initializer_list<std::pair<const char*, const char*>> given = {}) {
    std::vector<WrittenSetting> written{{"storage_engine.use", "tree", "command line", false}};
    for (const auto& [name, text] : given) written.push_back({name, text, "command line", false});
    return std::move(*Config::make(test_schema(), written));
}

MemoryPlan fit_into(Config& config, std::uint64_t mebibytes, bool clustered = true) {
    return fit_memory(config, test_schema(), {mebibytes * mib, true}, clustered);
}

TEST(MemoryPlan, TheDefaultsFitEveryMemoryFrom256Mebibytes) {
    for (const char* engine : {"tree", "map"}) {
        for (const char* mode : {"off", "required"}) {
            const Config defaults = config_with({{"storage_engine.use", engine}, {"security.mode", mode}});
            for (std::uint64_t memory = 256; memory < 2'000'000; memory += memory < 1100 ? 1 : memory / 50) {
                Config config = defaults;
                ASSERT_EQ(memory_note(fit_into(config, memory)), "") << engine << ", TLS " << mode;
            }
        }
    }
}

TEST(MemoryPlan, TheLargestEntriesFitEveryMemoryFrom512MebibytesAndCauseAWarningWith256) {
    Config small = config_with({{"limits.entry_bytes", "400 KiB"}});
    EXPECT_NE(memory_note(fit_into(small, 256)).find("MiB: lower limits.entry_bytes, or raise MemoryMax"),
              std::string::npos);
    for (std::uint64_t memory = 512; memory < 2'000'000; memory += memory / 20) {
        Config config = config_with({{"limits.entry_bytes", "4 MiB"}});
        ASSERT_EQ(memory_note(fit_into(config, memory)), "");
    }
}

TEST(MemoryPlan, TheSumIsThatOfTheSettingsThatTheNodeUses) {
    Config config = config_with();
    const MemoryPlan plan = fit_into(config, 256);
    const auto bytes = [&](const std::string& setting) { return static_cast<std::uint64_t>(config.number(setting)); };
    const std::uint64_t engine = bytes("storage_engine.tree.blocks") + bytes("storage_engine.tree.indexes") +
                                 4 * bytes("storage_engine.tree.memtable");
    const std::uint64_t requests = bytes("limits.requests_in_flight") * 24 * 1024;
    const std::uint64_t threads = (bytes("threads.read") + bytes("threads.background_read")) * mib;
    EXPECT_EQ(memory_needed(plan), 40 * mib + engine + requests + threads + bytes("limits.buffer_bytes") +
                                       bytes("limits.scan_bytes") * 7 / 2 + peer_limits(config).all_queues_bytes +
                                       plan.large_bytes * 3 / 2 + plan.request_id_bytes);
}

TEST(MemoryPlan, ASmallNodeHasRoomForTheLargestBatchAndItsResponse) {
    Config config = config_with();
    const MemoryPlan plan = fit_into(config, 256);
    const port::Limits limits = node_limits(config);
    EXPECT_EQ(limits.batch_items, port::Limits{}.batch_items);
    EXPECT_GE(config.number("limits.buffer_bytes"), 2 * limits.batch_items * limits.entry_bytes);
    EXPECT_GE(plan.large_bytes / 3 * 2, 4 * limits.page_bytes);
}

TEST(MemoryPlan, OneAddressCannotTakeAllConnectionsOfASmallNodeWithTls) {
    Config config = config_with({{"security.mode", "required"}});
    fit_into(config, 256);
    EXPECT_LT(config.number("limits.connections"), 4800);
    EXPECT_EQ(config.number("limits.connections_per_address"), config.number("limits.connections") * 2 / 5);
}

TEST(MemoryPlan, AnOrdinaryMachineKeepsEveryDefaultButTheOpenEndedOne) {
    Config config = config_with({{"security.mode", "required"}});
    const MemoryPlan plan = fit_into(config, 3072);
    for (const Config::Entry& entry : config.entries())
        EXPECT_EQ(entry.origin.find("lowered") != std::string::npos, entry.name == "storage_engine.tree.indexes")
            << entry.name;
    EXPECT_EQ(config.entry("storage_engine.tree.indexes").text, "576 MiB");
    EXPECT_EQ(plan.large_bytes, port::Limits{}.large_bytes);
    EXPECT_EQ(plan.request_id_bytes, port::Limits{}.request_id_bytes);
}

TEST(MemoryPlan, TheEngineGetsItsDeclaredShares) {
    Config small = config_with(), medium = config_with();
    fit_into(small, 256);
    EXPECT_EQ(small.entry("storage_engine.tree.memtable").text, "6 MiB");
    EXPECT_EQ(small.entry("storage_engine.map.data").text, "51 MiB") << "a conversion may open an unused engine";
    EXPECT_EQ(small.entry("storage_engine.map.fixed").origin, "default");
    EXPECT_EQ(small.entry("storage_engine.tree.file").origin, "default");
    fit_into(medium, 1024);
    EXPECT_EQ(medium.entry("storage_engine.tree.blocks").origin, "default");
    EXPECT_EQ(medium.entry("storage_engine.tree.memtable").origin, "default");
}

TEST(MemoryPlan, DefaultsMakeRoomForTheOperatorsSettings) {
    Config plain = config_with(), raised = config_with({{"limits.scan_bytes", "10 MiB"}});
    fit_into(plain, 256);
    EXPECT_EQ(memory_note(fit_into(raised, 256)), "");
    EXPECT_EQ(raised.entry("limits.scan_bytes").origin, "command line");
    EXPECT_LT(raised.number("threads.read"), plain.number("threads.read"));
}

TEST(MemoryPlan, AnOversizedSettingIsNamedInAWarningAndStarvesNoOtherPool) {
    Config config = config_with({{"storage_engine.tree.blocks", "32 GiB"}});
    const MemoryPlan plan = fit_into(config, 32'768);
    EXPECT_EQ(plan.remedy, "lower storage_engine.tree.blocks");
    EXPECT_NE(memory_note(plan).find("of memory, but this process is limited to 32768 MiB"), std::string::npos);
    EXPECT_EQ(config.entry("limits.requests_in_flight").origin, "default");
}

TEST(MemoryPlan, TheRemedyNamesOnlyTheOperatorsSettingsThatPreventAFit) {
    Config two = config_with({{"limits.buffer_bytes", "200 MiB"},
                              {"limits.peer_queue_bytes", "128 MiB"},
                              {"limits.scan_bytes", "2 MiB"},
                              {"threads.read", "2"}});
    EXPECT_EQ(fit_into(two, 256).remedy, "lower limits.peer_queue_bytes, limits.buffer_bytes");
    Config few_siblings =
        config_with({{"limits.entry_bytes", "4 MiB"}, {"limits.siblings_refuse", "2"}, {"limits.siblings_warn", "2"}});
    EXPECT_EQ(fit_into(few_siblings, 256).remedy, "lower limits.entry_bytes");
    Config defaults = config_with();
    EXPECT_NE(memory_note(fit_into(defaults, 64)).find("64 MiB: raise MemoryMax"), std::string::npos);
}

TEST(MemoryPlan, TheEngineGivesUpHalfOfItsMemoryOnlyIfThePoolsThenFit) {
    Config raised = config_with({{"limits.buffer_bytes", "500 MiB"}});
    EXPECT_EQ(memory_note(fit_into(raised, 1024)), "");
    EXPECT_EQ(raised.entry("storage_engine.tree.blocks").text, "128 MiB");
    Config oversized = config_with({{"limits.buffer_bytes", "1 GiB"}});
    EXPECT_NE(memory_note(fit_into(oversized, 1024)), "");
    EXPECT_EQ(oversized.entry("storage_engine.tree.blocks").origin, "default");
}

TEST(MemoryPlan, AReloadedSettingIsAddedToThePoolsThatTheNodeStartedWith) {
    Config config = config_with();
    const MemoryPlan started = fit_into(config, 256);
    EXPECT_EQ(memory_needed(plan_in_effect(config, started, started.limit, true)), memory_needed(started));
    config.take("limits.buffer_bytes", config_with({{"limits.buffer_bytes", "40 MiB"}}));
    EXPECT_NE(memory_note(plan_in_effect(config, started, started.limit, true)).find("restart"), std::string::npos);
}

TEST(MemoryPlan, WhetherMemoryIsTightDependsOnTheLargestEntry) {
    Config small = config_with(), plain = config_with(), large = config_with({{"limits.entry_bytes", "4 MiB"}});
    EXPECT_TRUE(fit_into(small, 512).is_tight);
    EXPECT_FALSE(fit_into(plain, 2048).is_tight);
    EXPECT_TRUE(fit_into(large, 2048).is_tight);
}

TEST(MemoryPlan, TheBudgetForLargeEntriesGrowsWithTheirLimitAndIgnoresALowRequestLimit) {
    Config few = config_with({{"limits.requests_in_flight", "16"}});
    Config large = config_with({{"limits.entry_bytes", "100 KiB"}});
    EXPECT_EQ(fit_into(few, 65'536).large_bytes, 200 * mib);
    EXPECT_EQ(fit_into(large, 65'536).large_bytes, 2'048'000'000u);
}

TEST(MemoryPlan, AStandaloneNodeFitsInto128Mebibytes) {
    Config config = config_with();
    EXPECT_EQ(memory_note(fit_into(config, 128, false)), "");
}

TEST(MemoryLimit, ThereIsOneHeapPer64MebibytesWithinTheLimitOfTheLibrary) {
    EXPECT_EQ(heaps_for(32 * mib, 4), 2u);
    EXPECT_EQ(heaps_for(1024 * mib, 4), 16u);
    EXPECT_EQ(heaps_for(4096 * mib, 4), 0u);
}

}  // namespace
}  // namespace ashlar::host
