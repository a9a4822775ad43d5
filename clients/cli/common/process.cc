#include "common/process.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <string_view>

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

namespace ashlar::cli {
namespace {

std::vector<std::string> environment_for(const SpawnOptions& options) {
    std::vector<std::string> out;
    for (char** at = environ; *at != nullptr; ++at) {
        const std::string_view line = *at, name = line.substr(0, line.find('='));
        const bool is_hidden = !options.hidden_prefix.empty() && name.starts_with(options.hidden_prefix);
        if (!is_hidden && std::ranges::none_of(options.environment, [&](const auto& one) { return one.first == name; }))
            out.emplace_back(line);
    }
    for (const auto& [name, value] : options.environment) out.push_back(name + "=" + value);
    return out;
}

std::vector<char*> pointers_to(std::vector<std::string>& texts) {
    std::vector<char*> out(texts.size() + 1);
    std::ranges::transform(texts, out.begin(), [](std::string& text) { return text.data(); });
    return out;
}

/// Runs between fork() and exec(). It must not allocate, because another thread may have held a lock during the fork.
void prepare_child(const SpawnOptions& options, pid_t parent) {
    if (options.leads == SpawnOptions::Leads::session) ::setsid();
    if (options.leads == SpawnOptions::Leads::group) {
        ::setpgid(0, 0);
        // A program that asks the terminal for a password then gets an error instead of stopping for ever.
        std::signal(SIGTTIN, SIG_IGN);
        std::signal(SIGTTOU, SIG_IGN);
    }
    if (options.ends_with_us) {
        ::prctl(PR_SET_PDEATHSIG, SIGTERM);
        if (::getppid() != parent) ::_exit(1);
    }
    sigset_t none;
    ::sigemptyset(&none);
    ::sigprocmask(SIG_SETMASK, &none, nullptr);
    std::signal(SIGPIPE, SIG_DFL);
    for (const auto& [from, stream] :
         {std::pair{options.in, STDIN_FILENO}, {options.out, STDOUT_FILENO}, {options.error, STDERR_FILENO}}) {
        if (from == SpawnOptions::inherited) continue;
        ::dup2(from == SpawnOptions::null_device ? ::open("/dev/null", O_RDWR | O_CLOEXEC) : from, stream);
    }
}

std::string read_and_close(int file) {
    std::string out;
    std::array<char, 4096> piece{};
    for (ssize_t n = 0; (n = ::pread(file, piece.data(), piece.size(), static_cast<off_t>(out.size()))) > 0;)
        out.append(piece.data(), static_cast<std::size_t>(n));
    ::close(file);
    return out;
}

}  // namespace

Spawned spawn(std::vector<std::string> words, const SpawnOptions& options) {
    std::vector<std::string> variables = environment_for(options);
    const std::vector<char*> arguments = pointers_to(words), environment = pointers_to(variables);
    // A successful exec() closes this pipe, and a failed one sends errno through it. Either way, the child has its
    // process group by the time this function returns.
    int report[2];
    if (::pipe2(report, O_CLOEXEC) != 0) return {-1, errno};
    const pid_t parent = ::getpid();
    Spawned out{::fork()};
    if (out.process == 0) {
        prepare_child(options, parent);
        if (options.closes_others) {
            report[1] = ::dup3(report[1], STDERR_FILENO + 1, O_CLOEXEC);
            ::closefrom(report[1] + 1);
        }
        ::execvpe(arguments.front(), arguments.data(), environment.data());
        out.error = errno;
        ::_exit(::write(report[1], &out.error, sizeof out.error) < 0 ? 126 : 127);
    }
    if (out.process < 0) out.error = errno;
    ::close(report[1]);
    while (::read(report[0], &out.error, sizeof out.error) < 0 && errno == EINTR) continue;
    ::close(report[0]);
    return out;
}

Printed run_program(const std::vector<std::string>& words) {
    // The output goes to in-memory files, because pipes would need a reader while the program runs.
    const int out = ::memfd_create("out", MFD_CLOEXEC), error = ::memfd_create("error", MFD_CLOEXEC);
    const Spawned child = spawn(words, {.in = SpawnOptions::null_device, .out = out, .error = error});
    int status = 0;
    while (child.process > 0 && ::waitpid(child.process, &status, 0) < 0 && errno == EINTR) continue;
    Printed printed{WIFEXITED(status) ? WEXITSTATUS(status) : -1, read_and_close(out), read_and_close(error)};
    return child.error == 0 ? printed : Printed{-1, "", std::strerror(child.error)};
}

}  // namespace ashlar::cli
