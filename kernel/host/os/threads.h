// Initialises threads other than the event loop.
#pragma once

#include <pthread.h>
#include <signal.h>

namespace ashlar::host {

/// Names the calling thread and blocks all signals in it, so that signals are always delivered to the event loop.
inline void enter_thread(const char* name) {
    sigset_t all;
    ::sigfillset(&all);
    ::pthread_sigmask(SIG_BLOCK, &all, nullptr);
    ::pthread_setname_np(::pthread_self(), name);
}

}  // namespace ashlar::host
