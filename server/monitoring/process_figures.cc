#include "server/monitoring/process_figures.h"

#include <dirent.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include "host/os/resident_memory.h"

namespace ashlar::server {
namespace {

constexpr const char* descriptor_directory = "/proc/self/fd";

std::uint64_t listed_descriptors() {
    DIR* directory = ::opendir(descriptor_directory);
    if (directory == nullptr) return 0;
    std::uint64_t entries = 0;
    while (::readdir(directory) != nullptr) ++entries;
    ::closedir(directory);
    return entries - 3;  // Do not count `.`, `..` and the directory's own descriptor.
}

}  // namespace

std::uint64_t DescriptorCount::now() {
    struct stat facts {};
    // Linux 6.2 and later report the number as the directory's size.
    if (::stat(descriptor_directory, &facts) == 0 && facts.st_size > 0)
        return static_cast<std::uint64_t>(facts.st_size);
    return counted();
}

/// Returns the previous count and recounts on another thread, because listing 10,000 descriptors takes 10 ms.
std::uint64_t DescriptorCount::counted() {
    if (last_ == 0) return last_ = listed_descriptors();
    if (!is_counting_.exchange(true)) {
        thread_ = std::jthread([this] {
            last_ = listed_descriptors();
            is_counting_ = false;
        });
    }
    return last_;
}

ProcessFigures process_figures(DescriptorCount& descriptors) {
    rusage used{};
    (void)::getrusage(RUSAGE_SELF, &used);
    const auto time_of = [](const timeval& time) { return seconds(time.tv_sec) + microseconds(time.tv_usec); };
    rlimit limit{};
    (void)::getrlimit(RLIMIT_NOFILE, &limit);
    return {time_of(used.ru_utime) + time_of(used.ru_stime), host::resident_memory_bytes(), descriptors.now(),
            limit.rlim_cur};
}

}  // namespace ashlar::server
