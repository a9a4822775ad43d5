// Tests how `ashlar doctor` evaluates systemd units and disks, using simulated ones.
#include <gtest/gtest.h>

#include <fstream>

#include "doctor/access.h"
#include "doctor/block_device.h"
#include "test_folder.h"

namespace ashlar::cli::doctor {
namespace {

namespace files = std::filesystem;

Service sandboxed(const std::string& home, const std::string& system, const std::string& writable,
                  const std::string& bound = "") {
    Service out;
    out.is_installed = true;
    out.properties = {
        {"ProtectHome", home}, {"ProtectSystem", system}, {"ReadWritePaths", writable}, {"BindPaths", bound}};
    return out;
}

std::string lines_for(const std::string& directory, const Service& service) {
    const auto barrier = barrier_to(directory, service);
    return barrier ? barrier->lines : "";
}

TEST(Doctor, SuggestsTheSystemdSettingsThatGiveAccessToTheDataDirectory) {
    const Service packaged = sandboxed("yes", "strict", "-/var/lib/ashlar");
    EXPECT_EQ(lines_for("/var/lib/ashlar", packaged), "");
    EXPECT_EQ(lines_for("/var/lib/ashlar/engine", packaged), "");
    EXPECT_EQ(lines_for("/var/lib/ashlar2", packaged), "ReadWritePaths=/var/lib/ashlar2");
    EXPECT_EQ(lines_for("/data/ashlar", packaged), "ReadWritePaths=/data/ashlar");
    EXPECT_EQ(lines_for("/data/ashlar", sandboxed("yes", "strict", "-/var/lib/ashlar /data")), "");
    EXPECT_EQ(lines_for("/home/data", packaged), "ProtectHome=tmpfs and BindPaths=/home/data");
    EXPECT_EQ(lines_for("/home/data", sandboxed("yes", "strict", "/home/data")),
              "ProtectHome=tmpfs and BindPaths=/home/data")
        << "the path is not there to be opened";
    EXPECT_EQ(lines_for("/home/data", sandboxed("tmpfs", "strict", "", "/home/data")), "");
    EXPECT_EQ(lines_for("/home/data", sandboxed("read-only", "no", "")), "ReadWritePaths=/home/data");
    EXPECT_EQ(lines_for("/data/ashlar", sandboxed("no", "full", "")), "");
    EXPECT_EQ(lines_for("/etc/data", sandboxed("no", "full", "")), "ReadWritePaths=/etc/data");
    EXPECT_EQ(lines_for("/home/data", Service()), "") << "it is no service";
    Service old = sandboxed("yes", "strict", "");
    old.properties["StateDirectory"] = "ashlar";
    EXPECT_EQ(lines_for("/var/lib/ashlar", old), "");
}

class DoctorDiskCheck : public testing::Test {
protected:
    /// Creates a fake sysfs directory for a disk that reports itself as rotational.
    std::string disk(const std::string& path, const std::string& maker = "") {
        const files::path place = folder_ / path.c_str();
        files::create_directories(place / "queue");
        files::create_directories(place / "device");
        std::ofstream(place / "queue" / "rotational") << "1\n";
        std::ofstream(place / "device" / "vendor") << maker << "\n";
        return place;
    }
    TestFolder folder_;
};

TEST_F(DoctorDiskCheck, VirtualDisksDoNotCountAsRotatingEvenIfTheyClaimTo) {
    const std::string real = disk("pci0/ata1/block/sda", "ATA");
    EXPECT_TRUE(is_rotating(real));
    files::create_directories(real + "/sda1");
    std::ofstream(real + "/sda1/partition") << "1\n";
    EXPECT_TRUE(is_rotating(real + "/sda1"));
    const std::string virtual_one = disk("pci0/virtio2/block/vda");
    EXPECT_FALSE(is_rotating(virtual_one)) << "also on ARM, whose processors do not say that they are virtual";
    EXPECT_FALSE(is_rotating(disk("pci0/host0/block/sdb", "QEMU")));
    for (const auto& [mapped, below] : {std::pair("virtual/block/dm-0", real), {"virtual/block/dm-1", virtual_one}}) {
        const std::string volume = disk(mapped);
        files::create_directories(volume + "/slaves");
        files::create_symlink(below, volume + "/slaves/disk");
        EXPECT_EQ(is_rotating(volume), below == real);
    }
    EXPECT_FALSE(is_rotating(folder_ / "none"));
}

}  // namespace
}  // namespace ashlar::cli::doctor
