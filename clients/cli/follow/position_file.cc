#include "follow/position_file.h"

#include <filesystem>
#include <fstream>

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include "output/byte_text.h"
#include "output/output_file.h"

namespace ashlar::cli::follow {
namespace {

/// The size limit of a position file, which is several times what the largest cluster needs.
constexpr std::size_t position_bytes_max = 1024 * 1024;

}  // namespace

Result<std::unique_ptr<PositionFile>> PositionFile::open(const std::string& path) {
    namespace fs = std::filesystem;
    std::unique_ptr<PositionFile> out(new PositionFile(path));
    std::error_code error;
    if (fs::exists(fs::symlink_status(path, error)) && !fs::is_regular_file(path, error))
        return failed("the position file " + path + " is not a regular file, or is a link to a missing file");
    out->real_ = fs::weakly_canonical(fs::absolute(path, error), error).string();
    if (error) return failed("cannot open " + path + ": " + error.message());
    if (auto locked = out->lock(); !locked) return locked.failure();
    if (auto read = out->read(); !read) return read.failure();
    return out;
}

PositionFile::~PositionFile() {
    if (lock_ >= 0) ::close(lock_);
}

/// Locks a separate file, because each save replaces the position file and would drop a lock on it.
Result<Done> PositionFile::lock() {
    const std::string name = real_ + ".lock";
    lock_ = ::open(name.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0666);
    if (lock_ < 0) return cannot("create", name);
    if (::flock(lock_, LOCK_EX | LOCK_NB) == 0) return Done{};
    if (errno != EWOULDBLOCK) return cannot("lock", name);
    return failed("the position file " + path_ +
                  " is in use by another follower: stop that follower, or give each one its own file");
}

Result<Done> PositionFile::read() {
    std::ifstream file(real_, std::ios::binary);
    if (!file) return errno == ENOENT ? Result<Done>(Done{}) : cannot("read", path_);
    std::string text(position_bytes_max + 1, '\0');
    file.read(text.data(), std::ssize(text));
    if (file.bad()) return cannot("read", path_);
    text.resize(static_cast<std::size_t>(file.gcount()));
    if (text.size() > position_bytes_max) return unusable(failed("it is too large to be a position"));
    text.erase(text.find_last_not_of(" \t\r\n") + 1);  // For an all-blank text, npos + 1 wraps to 0 and erases it all.
    if (text.empty()) return unusable(failed("it is empty"));
    position_ = from_base64(text);
    if (!position_) return unusable(failed("it is damaged, or was not written by `ashlar follow`"));
    return Done{};
}

Result<Done> PositionFile::save(const std::string& position) {
    if (position == position_) return Done{};
    const std::string beside = real_ + ".new";
    const int file = ::open(beside.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0666);
    if (!replace_file(file, beside, real_, to_base64(position) + "\n", Durability::synced))
        return cannot("write the position to", path_);
    if (!sync_directory_of(real_)) return cannot("sync the directory of", path_);
    position_ = position;
    return Done{};
}

Failure PositionFile::unusable(Failure why) const {
    why.sentence = "cannot resume from the position file " + path_ + ": " + why.sentence +
                   ". To start again with a snapshot, remove the file";
    return why;
}

}  // namespace ashlar::cli::follow
