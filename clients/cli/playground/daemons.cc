#include "playground/daemons.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <deque>
#include <filesystem>
#include <fstream>
#include <thread>
#include <utility>

#include "common/process.h"

namespace ashlar::cli::play {
namespace {

using namespace std::chrono_literals;

constexpr auto stop_patience = 20s;  ///< for a clean stop

/// Who holds the lock of a node's data directory; 0: nobody. The holder has noted its number there.
pid_t holder_of(const NodePlace& node) {
    int lock = ::open((node.directory + "/data/lock").c_str(), O_RDONLY | O_CLOEXEC);
    if (lock < 0) return 0;
    char noted[32] = {};
    bool held = ::flock(lock, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
    if (!held || ::read(lock, noted, sizeof noted - 1) < 0) noted[0] = '\0';
    ::close(lock);
    return static_cast<pid_t>(std::strtol(noted, nullptr, 10));
}

bool runs(pid_t process) {
    return ::kill(process, 0) == 0;
}

}  // namespace

Result<Done> Daemons::start() {
    for (std::size_t i = 0; i < layout_.nodes.size(); ++i) {
        processes_[i] = launch(layout_.nodes[i]);
        if (processes_[i] < 0) return failed(std::string("cannot start another process: ") + std::strerror(errno));
    }
    return Done{};
}

pid_t Daemons::launch(const NodePlace& node) const {
    const int log = ::open(node.log.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
    // Nodes are configured with --set, and not by the settings in our environment.
    const Spawned daemon = spawn({layout_.program, "--config", node.config}, {.in = SpawnOptions::null_device,
                                                                              .out = log,
                                                                              .error = log,
                                                                              .closes_others = true,
                                                                              .leads = SpawnOptions::Leads::group,
                                                                              .ends_with_us = true,
                                                                              .hidden_prefix = "ASHLAR"});
    if (daemon.error != 0) ::dprintf(log, "cannot run %s: %s\n", layout_.program.c_str(), std::strerror(daemon.error));
    ::close(log);
    errno = daemon.error;
    return daemon.process;
}

std::vector<Daemons::End> Daemons::ended() {
    std::vector<End> out;
    for (std::size_t i = 0; i < processes_.size(); ++i) {
        int status = 0;
        if (processes_[i] < 0 || ::waitpid(processes_[i], &status, WNOHANG) != processes_[i]) continue;
        processes_[i] = -1;
        if (!renewed_.contains(i)) out.push_back({i, status});
    }
    launch_renewed();
    return out;
}

pid_t Daemons::runner_of(std::size_t node) const {
    return processes_[node] > 0 ? processes_[node] : holder_of(layout_.nodes[node]);
}

bool Daemons::is_dead(std::size_t node) const {
    const pid_t process = runner_of(node);
    return !renewed_.contains(node) && (process == 0 || process == killed_[node]);
}

bool Daemons::kill(std::size_t node) {
    if (is_dead(node)) return false;
    const pid_t process = runner_of(node);
    if (process == 0 || ::kill(process, SIGKILL) != 0) return false;
    killed_[node] = process;
    return true;
}

bool Daemons::launch_again(std::size_t node) {
    if (!is_dead(node)) return false;
    if (processes_[node] > 0) ::waitpid(std::exchange(processes_[node], -1), nullptr, 0);  // killed a moment ago
    if (runner_of(node) != 0) return false;
    processes_[node] = launch(layout_.nodes[node]);
    return true;
}

void Daemons::renew(std::size_t node) {
    if (const pid_t process = runner_of(node); process > 0) ::kill(process, SIGTERM);
    renewed_.insert(node);
}

void Daemons::launch_renewed() {
    std::erase_if(renewed_, [this](std::size_t node) {
        const NodePlace& place = layout_.nodes[node];
        if (processes_[node] > 0 || holder_of(place) != 0) return false;
        std::error_code bad;
        std::filesystem::remove_all(place.directory + "/data", bad);
        processes_[node] = launch(place);
        return true;
    });
}

std::vector<pid_t> Daemons::running() const {
    std::vector<pid_t> out;
    for (pid_t process : processes_) {
        if (process > 0) out.push_back(process);
    }
    for (const NodePlace& node : layout_.nodes) {
        pid_t process = holder_of(node);
        if (process > 0 && std::find(out.begin(), out.end(), process) == out.end()) out.push_back(process);
    }
    return out;
}

std::vector<Daemons::End> Daemons::stop() {
    std::vector<End> out;
    auto reap = [&] {
        for (const End& end : ended()) {
            // A node that is just starting or exiting has no handler for the SIGTERM below, which is no failure.
            const bool is_terminated = WIFSIGNALED(end.status) && WTERMSIG(end.status) == SIGTERM;
            if (end.status != 0 && !is_terminated) out.push_back(end);
        }
    };
    // What had ended before has been told.
    renewed_.clear();
    ended();
    for (pid_t process : running()) {
        ::kill(process, SIGTERM);
        ::kill(process, SIGCONT);  // one that was stopped by a signal, to see what a hanging node does
    }
    const auto end = std::chrono::steady_clock::now() + stop_patience;
    for (bool killed = false;; std::this_thread::sleep_for(5ms)) {
        reap();
        auto left = running();
        std::erase_if(left, [](pid_t process) { return !runs(process); });
        if (left.empty()) return out;
        if (killed || std::chrono::steady_clock::now() < end) continue;
        for (pid_t process : left) ::kill(process, SIGKILL);
        killed = true;
    }
}

std::string how_it_ended(int status) {
    if (WIFSIGNALED(status)) {
        return "on signal " + std::to_string(WTERMSIG(status)) + " (" + ::strsignal(WTERMSIG(status)) + ")";
    }
    return "with code " + std::to_string(WEXITSTATUS(status));
}

std::string last_words(const NodePlace& node, std::size_t lines) {
    std::deque<std::string> kept;
    std::ifstream log(node.log);
    for (std::string line; std::getline(log, line);) {
        kept.push_back(line);
        if (kept.size() > lines) kept.pop_front();
    }
    if (kept.empty()) return " without logging anything";
    std::string out = ":";
    for (const std::string& line : kept) out += "\n" + line;
    return out;
}

}  // namespace ashlar::cli::play
