#include "common/child.h"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstring>
#include <thread>

#include <fcntl.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/signals.h"

namespace ashlar::cli {
namespace {

void close_one(int& descriptor) {
    if (descriptor >= 0) ::close(descriptor);
    descriptor = -1;
}

}  // namespace

Child& Child::operator=(Child&& other) noexcept {
    if (this == &other) return *this;
    end();
    process_ = std::exchange(other.process_, -1);
    in_ = std::exchange(other.in_, -1);
    out_ = std::exchange(other.out_, -1);
    signal_ = other.signal_;
    how_ = std::move(other.how_);
    went_well_ = std::exchange(other.went_well_, false);
    return *this;
}

Result<Child> Child::start(const std::vector<std::string>& words, const Environment& more, Pipes pipes) {
    Child out;
    out.signal_ = interrupted();
    int to[2] = {-1, -1}, from[2] = {-1, -1};
    const bool writes = pipes != Pipes::out, reads = pipes != Pipes::in;
    const bool made = (!writes || ::pipe2(to, O_CLOEXEC) == 0) && (!reads || ::pipe2(from, O_CLOEXEC) == 0);
    const Spawned spawned =
        made ? spawn(words, {.in = to[0], .out = from[1], .leads = SpawnOptions::Leads::group, .environment = more})
             : Spawned{-1, errno};
    out.process_ = spawned.process;
    close_one(to[0]);
    close_one(from[1]);
    out.in_ = to[1];
    if (writes && made) ::fcntl(to[1], F_SETFL, O_NONBLOCK);
    out.out_ = from[0];
    if (out.process_ < 0) return failed("cannot run " + words.front() + ": " + std::strerror(spawned.error));
    return out;
}

bool Child::must_stop() const {
    return interrupted() != signal_ && out_of_time();
}

/// Waits for `event` on a pipe to the child. Returns false if the command is interrupted first, as the child may hang.
bool Child::wait_for(int descriptor, short event) const {
    constexpr int look_every_ms = 100;
    pollfd one = {descriptor, event, 0};
    while (!must_stop())
        if (::poll(&one, 1, look_every_ms) > 0) return true;
    return false;
}

bool Child::write(std::string_view bytes) const {
    while (!bytes.empty()) {
        const ssize_t written = ::write(in_, bytes.data(), bytes.size());
        if (written >= 0) {
            bytes.remove_prefix(static_cast<std::size_t>(written));
            continue;
        }
        if (errno != EINTR && errno != EAGAIN) return false;
        if (!wait_for(in_, POLLOUT)) return false;
    }
    return true;
}

void Child::close_in() {
    close_one(in_);
}

std::string Child::read(std::size_t most) const {
    std::string out(most, '\0');
    ssize_t count = -1;
    do count = ::read(out_, out.data(), out.size());
    while (count < 0 && errno == EINTR);
    out.resize(count > 0 ? static_cast<std::size_t>(count) : 0);
    return out;
}

bool Child::readable() const {
    return wait_for(out_, POLLIN);
}

bool Child::has_ended() {
    if (process_ < 0) return true;
    int status = 0;
    const pid_t ended = ::waitpid(process_, &status, WNOHANG);
    if (ended == 0 || (ended < 0 && errno == EINTR)) return false;
    process_ = -1;
    how_ = WIFSIGNALED(status) ? "by signal " + std::to_string(WTERMSIG(status))
                               : "with exit code " + std::to_string(WEXITSTATUS(status));
    went_well_ = WIFEXITED(status) && WEXITSTATUS(status) == 0;
    return true;
}

bool Child::finish() {
    close_one(in_);
    close_one(out_);
    auto pause = std::chrono::microseconds(100);
    while (!has_ended()) {
        if (must_stop()) {
            end_group();
            how_ = "because it was interrupted";
            return false;
        }
        std::this_thread::sleep_for(pause);
        pause = std::min(pause * 2, std::chrono::microseconds(20'000));
    }
    return went_well_;
}

/// Kills the process group and waits until it is empty, because programs that the shell started may outlive it.
void Child::end_group() {
    constexpr int patient = 200, most = 300;
    // The wait is bounded, because zombies stay in the group if nothing reaps orphans, as in some containers.
    for (int tries = 0; tries < most; ++tries) {
        ::kill(-process_, tries == 0 ? SIGTERM : tries < patient ? 0 : SIGKILL);
        int status = 0;
        const bool ended = ::waitpid(process_, &status, WNOHANG) != 0;
        // Signal 0 tests whether the group is empty. This is safe, because its ID is not reused while it has members.
        if (ended && ::kill(-process_, 0) != 0) break;
        std::this_thread::sleep_for(std::chrono::milliseconds(10));
    }
    process_ = -1;
}

void Child::end() {
    if (process_ >= 0) end_group();
    finish();
}

}  // namespace ashlar::cli
