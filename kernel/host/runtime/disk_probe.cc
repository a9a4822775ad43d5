#include "host/runtime/disk_probe.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <cerrno>

#include "host/files/descriptor.h"
#include "host/os/clocks.h"

namespace ashlar::host {
namespace {

using ProbeFiles = std::vector<FileDescriptor>;

/// Opens one file on each disk. Where no unnamed file can be created, the directory itself is synced instead.
std::shared_ptr<const ProbeFiles> open_probe_files(const std::string& data_directory) {
    auto files = std::make_shared<ProbeFiles>();
    dev_t previous = 0;
    for (const std::string& path : {data_directory, data_directory + "/engine"}) {
        struct stat facts {};
        if (::stat(path.c_str(), &facts) != 0) continue;
        if (std::exchange(previous, facts.st_dev) == facts.st_dev && !files->empty()) continue;
        FileDescriptor file(::open(path.c_str(), O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600));
        if (!file.is_open()) file = FileDescriptor(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
        if (file.is_open()) files->push_back(std::move(file));
    }
    return files;
}

/// Writes and syncs the file. Only EIO counts as a failure: a full disk is not hung, and is reported elsewhere.
bool sync_probe_file(const FileDescriptor& file) {
    static constexpr std::array<char, 4096> block{};
    if (::pwrite(file.get(), block.data(), block.size(), 0) < 0 && errno == EIO) return false;
    return ::fdatasync(file.get()) == 0 || errno != EIO;
}

}  // namespace

DiskProbe::DiskProbe(Reactor& reactor, const std::string& data_directory, const SyncTimes& commit_log)
    : commit_log_(commit_log),
      thread_(
          reactor, "probe",
          [files = open_probe_files(data_directory)](Attempt& attempt) {
              attempt.began = steady_now();
              attempt.has_succeeded = std::ranges::all_of(*files, sync_probe_file);
          },
          [this](const std::vector<Attempt>& attempts) {
              is_running_ = false;
              for (const Attempt& attempt : attempts)
                  if (attempt.has_succeeded) confirmed_ = attempt.began;
          }) {}

DiskProbe::~DiskProbe() {
    if (is_running_) thread_.abandon();
}

bool DiskProbe::confirms(Instant moment) {
    if (confirmed_ >= moment) return !commit_log_.is_pending_since(moment);
    if (!is_running_) is_running_ = thread_.add({});
    return false;
}

}  // namespace ashlar::host
