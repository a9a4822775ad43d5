// Installs handlers for the signals that indicate a crash. Each handler passes the signal on to the one before it.
#pragma once

#include <signal.h>

#include <array>
#include <cstddef>

namespace ashlar::host {

inline constexpr std::array crash_signals{SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGABRT};
using CrashActions = std::array<struct sigaction, crash_signals.size()>;

/// Installs `handler`, and saves the actions that it replaces in `earlier`.
inline void handle_crashes(void (*handler)(int, siginfo_t*, void*), CrashActions& earlier) {
    struct sigaction action {};
    action.sa_sigaction = handler;
    action.sa_flags = SA_SIGINFO;
    for (std::size_t i = 0; i < crash_signals.size(); ++i) ::sigaction(crash_signals[i], &action, &earlier[i]);
}

inline void restore_crash_actions(const CrashActions& earlier) {
    for (std::size_t i = 0; i < crash_signals.size(); ++i) ::sigaction(crash_signals[i], &earlier[i], nullptr);
}

/// Call this at the end of a handler, so that the earlier action receives the signal next.
inline void continue_crash(int number, const siginfo_t& info, const CrashActions& earlier) {
    for (std::size_t i = 0; i < crash_signals.size(); ++i)
        if (crash_signals[i] == number) ::sigaction(number, &earlier[i], nullptr);
    // A real fault recurs when the handler returns. A signal sent by a process (si_code <= 0) must be raised again.
    if (info.si_code <= 0) ::raise(number);
}

}  // namespace ashlar::host
