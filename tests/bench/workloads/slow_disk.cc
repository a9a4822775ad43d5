// Loaded into a node with LD_PRELOAD, this imitates network storage under an older kernel, and an empty page cache:
// each read takes a millisecond longer, and a read that must not wait fails without starting anything.
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <cerrno>

extern "C" {

[[gnu::visibility("default")]] ssize_t pread(int file, void* into, size_t length, off_t offset) {
    ::usleep(1000);
    return ::syscall(SYS_pread64, file, into, length, offset);
}

[[gnu::visibility("default")]] ssize_t preadv2(int, const iovec*, int, off_t, int) {
    errno = EAGAIN;
    return -1;
}
}
