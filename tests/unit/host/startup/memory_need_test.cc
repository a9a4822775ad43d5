#include "host/startup/memory_need.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "host/os/heap_limit.h"
#include "scratch.h"

namespace ashlar::host {
namespace {

constexpr std::uint64_t mib = 1 << 20;

void write(const std::string& path, const std::string& text) {
    std::filesystem::create_directories(std::filesystem::path(path).parent_path());
    std::ofstream(path) << text;
}

TEST(MemoryNeed, TheLowestLimitOfAllEnclosingCgroupsApplies) {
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

TEST(MemoryNeed, ACgroupV1LimitApplies) {
    test::Scratch root;
    write(root.path() + "/proc/self/cgroup", "4:memory:/box\n0::/\n");
    write(root.path() + "/sys/fs/cgroup/memory/box/memory.limit_in_bytes", "104857600\n");
    const MemoryLimit limit = memory_limit(root.path());
    EXPECT_TRUE(limit.is_of_cgroup);
    EXPECT_EQ(limit.bytes, 100 * mib);
}

TEST(MemoryNeed, SumsBuffersPeerQueuesAndTlsAndWarnsAboveTheLimit) {
    auto plain = Config::make(kernel_schema(), {});
    auto large = Config::make(kernel_schema(), {{"limits.buffer_bytes", "1 GiB", "command line", false},
                                                {"cluster.initial_size", "3", "command line", false}});
    ASSERT_TRUE(plain && large);
    EXPECT_EQ(memory_needed(*large, false) - memory_needed(*plain, false), 768 * mib);
    EXPECT_EQ(memory_needed(*large, true) - memory_needed(*large, false), 32 * mib) << "send queues for two others";
    auto secured = Config::make(kernel_schema(), {{"security.mode", "both", "command line", false},
                                                  {"limits.connections", "1024", "command line", false}});
    EXPECT_EQ(memory_needed(*secured, false) - memory_needed(*plain, false), 54 * mib) << "22 KiB each, and handshakes";
    EXPECT_EQ(memory_note(mib, {mib, true}, *plain), "");
    EXPECT_NE(memory_note(200 * mib, {100 * mib, true}, *plain)
                  .find("200 MiB of memory, but this process is limited to 100 MiB"),
              std::string::npos);
}

TEST(MemoryNeed, DefaultsLoweredForASmallMemoryLimitCauseNoWarningWith320Nodes) {
    for (const auto& [mode, share] : {std::pair{"off", 1355u}, {"required", 1355u}, {"off", 1024u}, {"off", 400u}}) {
        auto config = Config::make(kernel_schema(), {{"cluster.initial_size", "320", "command line", false},
                                                     {"security.mode", mode, "command line", false}});
        ASSERT_TRUE(config);
        const MemoryLimit limit{share * mib, false, true};
        fit_memory(*config, limit);
        // This schema has no engine, so add the engine's memory: 448 MiB, or 55% of the usable memory if that is less.
        const std::uint64_t engine = std::min(448 * mib, (limit.bytes / 10 * 9 - 128 * mib) / 100 * 55);
        EXPECT_EQ(memory_note(memory_needed(*config, true) + engine, limit, *config), "") << mode << " " << share;
    }
}

TEST(MemoryNeed, EngineSettingsDeclaredAsMemoryAreCountedAndLoweredToFitTheLimit) {
    static constexpr SettingSpec settings[]{{"pool", SettingType::bytes, "100 MiB", 1, 1 << 30, nullptr, "A pool."},
                                            {"pages", SettingType::bytes, "200 MiB", 1, 1 << 30, nullptr, "A cache."},
                                            {"file", SettingType::bytes, "900 MiB", 1, 1 << 30, nullptr, "A file."}};
    static constexpr Resource resources[]{{"pool", Resource::Kind::memory, 4, 40}, {"pages", Resource::Kind::memory}};
    ConfigSchema schema = kernel_schema();
    schema.push_back({"storage_engine.mine", "An engine.", settings, {}, resources_in(resources)});
    auto unused = Config::make(schema, {});
    auto used = Config::make(schema, {{"storage_engine.use", "mine", "command line", false}});
    ASSERT_TRUE(unused && used);
    EXPECT_EQ(memory_needed(*used, false) - memory_needed(*unused, false), 600 * mib);
    EXPECT_EQ(memory_remedy(*used), "lower storage_engine.mine.pool and limits.buffer_bytes");
    EXPECT_EQ(memory_remedy(*unused), "lower limits.buffer_bytes");
    fit_memory(*used, {256 * mib, true});
    EXPECT_EQ(used->entry("storage_engine.mine.pool").text, "10 MiB");
    EXPECT_EQ(used->entry("storage_engine.mine.pages").origin, "default");
}

TEST(MemoryNeed, ALargerMachineLowersOnlyTheEngineDefaultsAboveOneGibibyte) {
    static constexpr SettingSpec settings[]{{"cache", SettingType::bytes, "64 GiB", 1, 1ll << 50, nullptr, "A cache."},
                                            {"data", SettingType::bytes, "1 GiB", 1, 1ll << 50, nullptr, "The data."}};
    static constexpr Resource resources[]{{"cache", Resource::Kind::memory, 1, 8},
                                          {"data", Resource::Kind::memory, 1, 50}};
    ConfigSchema schema = kernel_schema();
    schema.push_back({"storage_engine.mine", "An engine.", settings, {}, resources_in(resources)});
    auto config = Config::make(schema, {{"storage_engine.use", "mine", "command line", false}});
    ASSERT_TRUE(config);
    fit_memory(*config, {2048 * mib, true});
    EXPECT_EQ(config->entry("storage_engine.mine.cache").text, "320 MiB");
    EXPECT_EQ(config->entry("storage_engine.mine.data").origin, "default");
    EXPECT_EQ(config->entry("limits.buffer_bytes").origin, "default");
    EXPECT_EQ(config->entry("limits.requests_in_flight").origin, "default");
}

TEST(MemoryNeed, ASmallNodeAdmitsFewerRequestsButStillAFullBatch) {
    for (const auto& [limit, requests] : {std::pair{128u, 1280}, {256u, 3495}, {512u, 10'000}}) {
        auto config = Config::make(kernel_schema(), {});
        ASSERT_TRUE(config);
        fit_memory(*config, {limit * mib, true});
        EXPECT_EQ(config->number("limits.requests_in_flight"), requests);
    }
}

TEST(MemoryNeed, TheBudgetForLargeEntriesFollowsTheMemoryAndNotALowRequestLimit) {
    const auto config = Config::make(kernel_schema(), {{"limits.requests_in_flight", "16", "command line", false}});
    ASSERT_TRUE(config);
    EXPECT_EQ(large_entry_memory(*config, {256 * mib, true}) / mib, 17u);
    EXPECT_EQ(large_entry_memory(*config, {65'536 * mib, true}) / mib, 50u);
}

TEST(MemoryNeed, LargerEntriesGetFewerReadingThreadsAndNoLargerBudgetOnASmallNode) {
    auto config = Config::make(kernel_schema(), {{"limits.entry_bytes", "100 KiB", "command line", false}});
    ASSERT_TRUE(config);
    EXPECT_EQ(large_entry_memory(*config, {65'536 * mib, true}), 512'000'000u);
    fit_memory(*config, {256 * mib, true});
    EXPECT_EQ(config->number("threads.read"), 3);
    EXPECT_EQ(large_entry_memory(*config, {256 * mib, true}) / mib, 17u);
}

TEST(MemoryNeed, ThereIsOneHeapPer64MebibytesWithinTheLimitOfTheLibrary) {
    EXPECT_EQ(heaps_for(32 * mib, 4), 2u);
    EXPECT_EQ(heaps_for(1024 * mib, 4), 16u);
    EXPECT_EQ(heaps_for(4096 * mib, 4), 0u);
}

TEST(MemoryNeed, OnlyDefaultSettingsAreLoweredToFitTheLimit) {
    auto config = Config::make(kernel_schema(), {{"limits.scan_bytes", "30 MiB", "command line", false}});
    ASSERT_TRUE(config);
    fit_memory(*config, {1024 * mib, true});
    EXPECT_EQ(config->entry("limits.buffer_bytes").origin, "default") << "there is enough";
    fit_memory(*config, {256 * mib, true});
    EXPECT_EQ(config->entry("limits.buffer_bytes").text, "30 MiB");
    EXPECT_EQ(config->section("limits").integer("buffer_bytes"), static_cast<std::int64_t>(30 * mib));
    EXPECT_EQ(config->entry("limits.scan_bytes").origin, "command line");
}

}  // namespace
}  // namespace ashlar::host
