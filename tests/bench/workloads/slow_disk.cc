// A library that is loaded into a node with LD_PRELOAD to imitate network storage with an empty page cache under an
// older Linux kernel. Each read takes a millisecond longer, and a non-blocking read fails without starting any I/O.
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
