// Prints the CPU time of an empty system call in microseconds. It differs tenfold between machines, which affects every
// comparison with a program that spends most of its time in system calls.
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <iterator>

namespace {

double used_us() {
    timespec used{};
    ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
    return static_cast<double>(used.tv_sec) * 1e6 + static_cast<double>(used.tv_nsec) / 1e3;
}

}  // namespace

int main() {
    constexpr int calls = 50'000;
    double rounds[9];
    for (double& round : rounds) {
        const double before = used_us();
        for (int call = 0; call < calls; ++call) ::syscall(SYS_getppid);
        round = (used_us() - before) / calls;
    }
    std::ranges::sort(rounds);
    std::printf("%.3f\n", rounds[std::size(rounds) / 2]);
}
