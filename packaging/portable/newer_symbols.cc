// The two functions that Ashlar and its static libraries call, but that glibc 2.34 and the libstdc++ of GCC 11 do not
// export in the version that the linker would choose. These definitions are hidden, so they affect no other module.
#include <dlfcn.h>
#include <pthread.h>
#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <condition_variable>
#include <mutex>

struct epoll_event;

extern "C" {

/// Prefers the function of the C library, if it has one, so that a preloaded library can still intercept the call.
int epoll_pwait2(int epoll, epoll_event* events, int most, const timespec* timeout, const sigset_t* signals) {
    static const auto next = reinterpret_cast<decltype(&epoll_pwait2)>(::dlsym(RTLD_NEXT, "epoll_pwait2"));
    if (next != nullptr) return next(epoll, events, most, timeout, signals);
    return static_cast<int>(::syscall(SYS_epoll_pwait2, epoll, events, most, timeout, signals, _NSIG / 8));
}

/// This is std::condition_variable::wait, to which GCC 12 gave a new symbol version when it removed noexcept.
void wait_for_condition(std::condition_variable& condition, std::unique_lock<std::mutex>& lock) asm(
    "_ZNSt18condition_variable4waitERSt11unique_lockISt5mutexE");

void wait_for_condition(std::condition_variable& condition, std::unique_lock<std::mutex>& lock) {
    ::pthread_cond_wait(condition.native_handle(), lock.mutex()->native_handle());
}
}
