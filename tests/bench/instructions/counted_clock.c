// A library that instructions.py preloads into a node, so that the speed of the machine cannot change what it executes.
//
// The node starts on the real clocks. Once the first byte of the file $COUNTED_CLOCK is set, time advances by a
// microsecond whenever a clock is read, and in no other way: waits for events have no timeout, and timers do not fire.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

static const volatile char* is_counted = "";
static _Atomic int64_t clocks_us[CLOCK_TAI + 1];

__attribute__((constructor)) static void map_switch(void) {
    const int file = open(getenv("COUNTED_CLOCK"), O_RDONLY);
    is_counted = mmap(NULL, 1, PROT_READ, MAP_SHARED, file, 0);
    close(file);
}

int clock_gettime(clockid_t clock, struct timespec* now) {
    if (!*is_counted || clock < 0 || clock > CLOCK_TAI) return syscall(SYS_clock_gettime, clock, now);
    if (clocks_us[clock] == 0) {
        int64_t unset = 0;
        if (syscall(SYS_clock_gettime, clock, now) != 0) return -1;
        atomic_compare_exchange_strong(&clocks_us[clock], &unset, now->tv_sec * 1000000 + now->tv_nsec / 1000);
    }
    const int64_t us = ++clocks_us[clock];
    *now = (struct timespec){us / 1000000, us % 1000000 * 1000};
    return 0;
}

// Waits for events, and is excluded from the count. It wakes every 20 ms, because vgdb reaches only a running process.
__attribute__((noipa)) static int await_events(int epoll, struct epoll_event* events, int most) {
    for (;;) {
        const int found = epoll_pwait(epoll, events, most, 20, NULL);
        if (found > 0 || (found < 0 && errno != EINTR)) return found;
        for (volatile int i = 0; i < 5000; ++i) continue;
    }
}

int epoll_wait(int epoll, struct epoll_event* events, int most, int timeout_ms) {
    if (*is_counted && timeout_ms != 0) return await_events(epoll, events, most);
    return epoll_pwait(epoll, events, most, timeout_ms, NULL);
}

int epoll_pwait2(int epoll, struct epoll_event* events, int most, const struct timespec* timeout,
                 const sigset_t* signals) {
    (void)signals;
    const int timeout_ms = timeout ? timeout->tv_sec * 1000 + (timeout->tv_nsec + 999999) / 1000000 : -1;
    return epoll_wait(epoll, events, most, timeout_ms);
}

int timerfd_settime(int timer, int flags, const struct itimerspec* value, struct itimerspec* old) {
    static const struct itimerspec never;
    return syscall(SYS_timerfd_settime, timer, flags, *is_counted ? &never : value, old);
}
