// A counting semaphore between threads. It wraps the one of POSIX, which sleeps at once instead of spinning first.
#pragma once

#include <semaphore.h>

namespace ashlar::host {

class Semaphore {
public:
    Semaphore() { ::sem_init(&count_, 0, 0); }
    ~Semaphore() { ::sem_destroy(&count_); }
    Semaphore(const Semaphore&) = delete;
    Semaphore& operator=(const Semaphore&) = delete;

    void release() { ::sem_post(&count_); }
    void acquire() {
        while (::sem_wait(&count_) != 0) continue;  // The wait fails only if it is interrupted.
    }

private:
    sem_t count_{};
};

}  // namespace ashlar::host
