// Tests the audit file on a real disk: its rotation, and what happens while it cannot be written.
#include "host/log/audit_file.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <iterator>

#include "host/metrics/metrics.h"
#include "kit/text.h"

namespace ashlar::host {
namespace {

class AuditFileTest : public testing::Test {
protected:
    AuditFileTest() {
        folder_ = (std::filesystem::temp_directory_path() / "ashlar-audit-XXXXXX").string();
        EXPECT_NE(::mkdtemp(folder_.data()), nullptr);
    }
    ~AuditFileTest() override { std::filesystem::remove_all(folder_); }
    std::string read(const std::string& name) const {
        std::ifstream file(folder_ + "/" + name);
        return {std::istreambuf_iterator<char>(file), {}};
    }
    std::string folder_;
};

TEST_F(AuditFileTest, RotationKeepsTheConfiguredNumberOfFiles) {
    AuditFile file(folder_ + "/audit", "n1", std::make_shared<Metrics>(), {200, 3});
    for (int i = 0; i < 10; ++i) {
        file.write(WallTime{86'400'007'000}, "change", "ann", kit::text("drop \"", i, "\" \xff"));
        ASSERT_TRUE(file.drain(seconds(60)));
    }
    EXPECT_EQ(read("audit"),
              R"({"time":"1970-01-02T00:00:00.007Z","node":"n1","kind":"change","user":"ann","text":"drop \"8\" ?"})"
              "\n"
              R"({"time":"1970-01-02T00:00:00.007Z","node":"n1","kind":"change","user":"ann","text":"drop \"9\" ?"})"
              "\n");
    EXPECT_NE(read("audit.2").find("\\\"4\\\""), std::string::npos);
    EXPECT_FALSE(std::filesystem::exists(folder_ + "/audit.3"));
}

TEST_F(AuditFileTest, AFullDiskIsReportedAndTheNumberOfLostLinesIsLoggedLater) {
    const std::string path = folder_ + "/audit";
    std::filesystem::create_symlink("/dev/full", path);
    AuditFile file(path, "n1", std::make_shared<Metrics>(), {});
    file.write({}, "change", "ann", "lost");
    ASSERT_TRUE(file.drain(seconds(60)));
    EXPECT_NE(file.problem().find("No space left on device"), std::string::npos) << file.problem();
    std::filesystem::remove(path);
    for (int i = 0; i < 6000 && !file.problem().empty(); ++i)
        std::this_thread::sleep_for(std::chrono::milliseconds(10));
    EXPECT_EQ(file.problem(), "");
    EXPECT_NE(read("audit").find("1 lines are missing here"), std::string::npos);
}

}  // namespace
}  // namespace ashlar::host
