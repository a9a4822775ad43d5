// The main function of the contract suites. With a third-party plugin, the output is written for the plugin's author: a
// failure describes what the plugin did and names the header with the rule, but no source file of the suite, because
// those are not installed.
#include <gtest/gtest.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <memory>
#include <string>
#include <utility>

#include "outside_plugin.h"

namespace {

/// Prints GoogleTest's usual output, without the source locations of failures.
class ForAuthors final : public testing::TestEventListener {
public:
    ForAuthors(testing::TestEventListener* usual, std::string header) : usual_(usual), header_(std::move(header)) {}

    void OnTestPartResult(const testing::TestPartResult& result) override {
        if (result.passed()) return;
        std::printf("%s: %s\n", result.skipped() ? "Skipped" : "Failure", without_locations(result.message()).c_str());
        std::fflush(stdout);
    }
    void OnTestProgramEnd(const testing::UnitTest& all) override {
        usual_->OnTestProgramEnd(all);
        if (all.Failed()) std::printf("The contract for this kind of plugin is described in %s.\n", header_.c_str());
    }

    void OnTestProgramStart(const testing::UnitTest& all) override { usual_->OnTestProgramStart(all); }
    void OnTestIterationStart(const testing::UnitTest& all, int n) override { usual_->OnTestIterationStart(all, n); }
    void OnEnvironmentsSetUpStart(const testing::UnitTest& all) override { usual_->OnEnvironmentsSetUpStart(all); }
    void OnEnvironmentsSetUpEnd(const testing::UnitTest& all) override { usual_->OnEnvironmentsSetUpEnd(all); }
    void OnTestSuiteStart(const testing::TestSuite& suite) override { usual_->OnTestSuiteStart(suite); }
    void OnTestStart(const testing::TestInfo& test) override { usual_->OnTestStart(test); }
    void OnTestEnd(const testing::TestInfo& test) override { usual_->OnTestEnd(test); }
    void OnTestSuiteEnd(const testing::TestSuite& suite) override { usual_->OnTestSuiteEnd(suite); }
    void OnEnvironmentsTearDownStart(const testing::UnitTest& all) override {
        usual_->OnEnvironmentsTearDownStart(all);
    }
    void OnEnvironmentsTearDownEnd(const testing::UnitTest& all) override { usual_->OnEnvironmentsTearDownEnd(all); }
    void OnTestIterationEnd(const testing::UnitTest& all, int n) override { usual_->OnTestIterationEnd(all, n); }

private:
    /// Removes the locations from the scoped traces that follow a message, each of which has the form "FILE:LINE:
    /// TEXT".
    static std::string without_locations(std::string message) {
        static constexpr std::string_view heading = "Google Test trace:\n";
        std::size_t at = message.find(heading);
        if (at == std::string::npos) return message;
        message.replace(at, heading.size(), "Context:\n");
        for (at = message.find('\n', at); at != std::string::npos && at + 1 < message.size();
             at = message.find('\n', at + 1)) {
            const std::size_t words = message.find(": ", at);
            if (words != std::string::npos && words < message.find('\n', at + 1))
                message.replace(at + 1, words + 1 - at, "  ");
        }
        return message;
    }

    std::unique_ptr<testing::TestEventListener> usual_;
    std::string header_;
};

/// Reports a crash of the plugin as a failure of the test that was running.
void report_crash(int signal) {
    const testing::TestInfo* test = testing::UnitTest::GetInstance()->current_test_info();
    std::array<char, 400> line{};
    std::snprintf(line.data(), line.size(), "\nFailure: the plugin crashed the process: %s\n[  FAILED  ] %s.%s\n",
                  ::strsignal(signal), test == nullptr ? "?" : test->test_suite_name(),
                  test == nullptr ? "?" : test->name());
    if (::write(STDOUT_FILENO, line.data(), std::strlen(line.data())) < 0) ::_exit(2);
    ::_exit(1);
}

const char* header_of(ashlar::PluginKind kind) {
    static constexpr const char* headers[] = {"partitioner.h", "replicator.h", "failure_detector.h",
                                              "conflict_resolver.h", "storage_engine.h"};
    return headers[static_cast<std::size_t>(kind) - 1];
}

}  // namespace

int main(int count, char** words) {
    testing::InitGoogleTest(&count, words);
    const ashlar::Descriptor* plugin = ashlar::contract::outside_plugin();
    if (plugin == nullptr) return RUN_ALL_TESTS();
    testing::TestEventListeners& listeners = testing::UnitTest::GetInstance()->listeners();
    listeners.Append(new ForAuthors(listeners.Release(listeners.default_result_printer()),
                                    std::string("ashlar/") + header_of(plugin->kind)));
    for (int signal : {SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGABRT}) std::signal(signal, report_crash);
    return RUN_ALL_TESTS();
}
