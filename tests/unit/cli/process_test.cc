// Tests starting other programs.
#include "common/process.h"

#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>

namespace ashlar::cli {
namespace {

int exit_of_script(const std::string& script, const SpawnOptions& options) {
    int status = -1;
    ::waitpid(spawn({"sh", "-c", script}, options).process, &status, 0);
    return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

TEST(Process, ReturnsWhatAProgramPrintedAndItsExitCode) {
    const Printed printed = run_program({"sh", "-c", "cat; echo out; echo error >&2; exit 3"});
    EXPECT_EQ(printed.exit, 3);
    EXPECT_EQ(printed.out, "out\n");
    EXPECT_EQ(printed.error, "error\n");
    EXPECT_EQ(run_program({"sh", "-c", "kill -9 $$"}).exit, -1);
}

TEST(Process, SaysWhyAProgramCouldNotBeRun) {
    const Printed printed = run_program({"/no/such/program"});
    EXPECT_EQ(printed.exit, -1);
    EXPECT_EQ(printed.error, std::strerror(ENOENT));
}

TEST(Process, CanOverrideAndHideEnvironmentVariablesForTheChild) {
    ::setenv("PROCESS_TEST_A", "ours", 1);
    EXPECT_EQ(exit_of_script("[ $PROCESS_TEST_A = ours ]", {}), 0);
    EXPECT_EQ(exit_of_script("[ $PROCESS_TEST_A = new ]", {.environment = {{"PROCESS_TEST_A", "new"}}}), 0);
    EXPECT_EQ(exit_of_script("[ -z \"$PROCESS_TEST_A\" ]", {.hidden_prefix = "PROCESS_TEST"}), 0);
    ::unsetenv("PROCESS_TEST_A");
}

TEST(Process, CanCloseTheDescriptorsThatAProgramWouldInherit) {
    const int open = ::dup(STDERR_FILENO);
    const std::string script = "[ -e /proc/self/fd/" + std::to_string(open) + " ]";
    EXPECT_EQ(exit_of_script(script, {}), 0);
    EXPECT_EQ(exit_of_script(script, {.closes_others = true}), 1);
    ::close(open);
}

}  // namespace
}  // namespace ashlar::cli
