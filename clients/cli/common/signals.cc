#include "common/signals.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <csignal>
#include <thread>

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

namespace ashlar::cli {
namespace {

constexpr int interrupted_code = 128 + SIGINT;

volatile std::sig_atomic_t came = 0, from_terminal = 0, line_begun = 0;
int deferred_count = 0;
/// The handler writes to this pipe, so that a signal that arrives just before a wait also ends that wait.
int bell[2] = {-1, -1};

void note_signal(const siginfo_t& signal) {
    came = signal.si_signo;
    from_terminal = signal.si_signo == SIGINT && signal.si_code == SI_KERNEL ? 1 : 0;
}

void end_now(int signal, siginfo_t* origin, void*) {
    if (line_begun != 0 && ::write(STDERR_FILENO, "\n", 1) < 0) line_begun = 0;  // The error cannot be reported.
    note_signal(*origin);
    if (from_terminal != 0) ::raise(signal);  // Does not call this handler again, because SA_RESETHAND has removed it.
    ::_exit(interrupted_code);
}

void ring_bell(int, siginfo_t* origin, void*) {
    note_signal(*origin);
    const char ring = 1;
    if (::write(bell[1], &ring, 1) < 0) return;  // If the pipe is full, the waiting side will wake up anyway.
}

sigset_t deferred_signals() {
    sigset_t out;
    ::sigemptyset(&out);
    for (const int signal : {SIGINT, SIGTERM, SIGHUP, SIGCHLD}) ::sigaddset(&out, signal);
    return out;
}

}  // namespace

void end_at_interrupt() {
    struct sigaction action {};
    action.sa_sigaction = end_now;
    action.sa_flags = static_cast<int>(SA_SIGINFO | SA_RESETHAND | SA_NODEFER);
    ::sigaction(SIGINT, &action, nullptr);
}

void watch_interrupts() {
    if (bell[0] < 0 && ::pipe2(bell, O_CLOEXEC | O_NONBLOCK) != 0) return;
    struct sigaction action {};
    action.sa_sigaction = ring_bell;
    action.sa_flags = static_cast<int>(SA_SIGINFO | SA_RESTART | SA_RESETHAND);
    ::sigaction(SIGINT, &action, nullptr);
    ::sigaction(SIGTERM, &action, nullptr);
    // Under nohup, SIGHUP must stay ignored.
    struct sigaction before {};
    if (::sigaction(SIGHUP, nullptr, &before) == 0 && before.sa_handler != SIG_IGN)
        ::sigaction(SIGHUP, &action, nullptr);
}

void defer_interrupts() {
    const sigset_t signals = deferred_signals();
    ::sigprocmask(SIG_BLOCK, &signals, nullptr);
}

int interrupt_count() {
    return deferred_count;
}

bool wait_for_interrupt(int ms) {
    const sigset_t signals = deferred_signals();
    const timespec most{ms / 1000, ms % 1000 * 1'000'000L};
    siginfo_t origin{};
    if (const int signal = ::sigtimedwait(&signals, &origin, &most); signal > 0 && signal != SIGCHLD) {
        ++deferred_count;
        note_signal(origin);
    }
    return came != 0;
}

bool are_interrupts_watched() {
    return bell[0] >= 0;
}

int interrupted() {
    return came;
}

bool out_of_time() {
    using Clock = std::chrono::steady_clock;
    constexpr std::chrono::seconds moment{2};
    static std::atomic<Clock::rep> seen{0};  // The time of the first call after the signal.
    if (came == 0) return false;
    const Clock::rep now = Clock::now().time_since_epoch().count();
    Clock::rep first = 0;
    if (seen.compare_exchange_strong(first, now)) return false;
    return Clock::duration(now - first) > moment;
}

Exit interrupted_exit() {
    return static_cast<Exit>(128 + came);
}

void pause_unless_interrupted(std::int64_t ms) {
    using Clock = std::chrono::steady_clock;
    const auto end = Clock::now() + std::chrono::milliseconds(ms);
    while (Clock::now() < end && interrupted() == 0)
        std::this_thread::sleep_until(std::min(end, Clock::now() + std::chrono::milliseconds(100)));
}

bool wait_readable(int descriptor) {
    pollfd both[2] = {{descriptor, POLLIN, 0}, {bell[0], POLLIN, 0}};
    while (came == 0 && ::poll(both, 2, -1) < 0) continue;
    return came == 0;
}

int end_interrupted(int exit_code) {
    // Unblock the signals that defer_interrupts() blocked. Any that is still pending now has its usual effect.
    const sigset_t signals = deferred_signals();
    ::sigprocmask(SIG_UNBLOCK, &signals, nullptr);
    if (exit_code != interrupted_code || from_terminal == 0) return exit_code;
    std::signal(SIGINT, SIG_DFL);
    ::raise(SIGINT);
    return exit_code;
}

void note_line(bool begun) {
    line_begun = begun ? 1 : 0;
}

}  // namespace ashlar::cli
