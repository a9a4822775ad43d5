// Tests the CPU limit and the utilisation of a node under cgroup v1 and v2, with simulated system files.
#include "host/event_loop/busy_share.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "scratch.h"

namespace ashlar::host {
namespace {

class CgroupCpuQuota : public testing::Test {
protected:
    void put(const std::string& file, const std::string& text) {
        const std::filesystem::path path = root_.path() + file;
        std::filesystem::create_directories(path.parent_path());
        std::ofstream(path) << text << "\n";
    }
    void limit_version_1(const std::string& group, const char* quota_us) {
        put("/sys/fs/cgroup/" + group + "/cpu.cfs_quota_us", quota_us);
        put("/sys/fs/cgroup/" + group + "/cpu.cfs_period_us", "100000");
    }
    std::uint32_t milli() const { return processor_limit(root_.path()).milli; }

    test::Scratch root_;
    const std::uint32_t all_ = milli();
};

TEST_F(CgroupCpuQuota, TheLowestQuotaOfTheEnclosingV2CgroupsApplies) {
    put("/proc/self/cgroup", "0::/pods/a");
    put("/sys/fs/cgroup/pods/a/cpu.max", "max 100000");
    EXPECT_EQ(milli(), all_);
    put("/sys/fs/cgroup/pods/a/cpu.max", "429496729600 100000");
    EXPECT_EQ(milli(), all_) << "more than the machine has";
    put("/sys/fs/cgroup/pods/cpu.max", "25000 50000");
    EXPECT_EQ(milli(), 500u);
}

TEST_F(CgroupCpuQuota, AV1QuotaIsFoundWhenCpuAndCpuacctAreMountedTogether) {
    for (const std::string controllers : {"cpu,cpuacct", "cpuacct,cpu", "cpu"}) {
        put("/proc/self/cgroup", "5:cpuset:/other\n4:" + controllers + ":/box\n0::/");
        limit_version_1(controllers + "/box", "-1");
        EXPECT_EQ(milli(), all_) << controllers;
        limit_version_1(controllers + "/box", "5000");
        EXPECT_EQ(milli(), 50u) << controllers;
    }
}

TEST_F(CgroupCpuQuota, FindsAContainersQuotaAtTheRootOfASymlinkedHierarchy) {
    put("/proc/self/cgroup", "4:cpuacct,cpu:/docker/0123");
    limit_version_1("cpu,cpuacct", "20000");
    std::filesystem::create_directory_symlink("cpu,cpuacct", root_.path() + "/sys/fs/cgroup/cpu");
    EXPECT_EQ(milli(), 200u);
}

TEST_F(CgroupCpuQuota, TheCpusetAndCpuacctControllersAreNotMistakenForCpu) {
    put("/proc/self/cgroup", "3:cpuset:/box\n2:cpuacct:/box\n1:cpu:/");
    for (const char* group : {"cpu/box", "cpuset/box", "cpuacct/box"}) limit_version_1(group, "5000");
    EXPECT_EQ(milli(), all_);
}

TEST_F(CgroupCpuQuota, ThrottlingCountsAsUtilisationEvenIfTheQuotaWasSetAfterStartup) {
    put("/proc/self/cgroup", "4:cpu,cpuacct:/pod/box");
    BusyShare share(root_.path());
    // The measurements are hours apart, so that the CPU time of the test itself rounds to zero.
    const auto after_hours = [&share](int hours) { return share.measure(Instant{0} + seconds(3600 * hours)); };
    EXPECT_EQ(after_hours(1), std::nullopt);
    EXPECT_EQ(after_hours(2), 0u);
    limit_version_1("cpu,cpuacct/pod", "50000");
    const auto throttled = [this](const std::string& periods) {
        put("/sys/fs/cgroup/cpu,cpuacct/pod/cpu.stat", "nr_periods 99999\nnr_throttled " + periods);
    };
    throttled("36000");
    EXPECT_EQ(after_hours(3), 1000u);
    throttled("45000");
    EXPECT_EQ(after_hours(4), 250u);
    EXPECT_EQ(after_hours(5), 0u);
}

TEST_F(CgroupCpuQuota, WaitingForACpuThatOtherProcessesUseCountsAsUtilisation) {
    BusyShare share(root_.path());
    put("/proc/thread-self/schedstat", "5 7000000000 3");
    EXPECT_EQ(share.measure(Instant{0} + seconds(3600)), std::nullopt);
    put("/proc/thread-self/schedstat", "5 2707000000000 4");
    EXPECT_EQ(share.measure(Instant{0} + seconds(7200)), 750u);
}

}  // namespace
}  // namespace ashlar::host
