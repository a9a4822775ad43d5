#include "backup/file_check.h"

#include <chrono>
#include <thread>

#include "common/signals.h"
#include "kit/hash.h"
#include "output/byte_text.h"

namespace ashlar::cli::backup {
namespace {

constexpr int unreadable_tries = 4, damaged_tries = 2;
constexpr std::chrono::milliseconds first_retry_pause{500};

}  // namespace

FileState read_file(Store& store, const BackupFile& file, const ChunkHandler& on_chunk) {
    using Found = FileState::Found;
    kit::Hasher hash;
    std::uint64_t bytes = 0;
    auto read = store.read(file.object, [&](std::string_view piece) -> Result<Done> {
        if (interrupted() != 0) return failed("interrupted");
        hash.add(piece);
        bytes += piece.size();
        return on_chunk(piece);
    });
    if (!read)
        return {read.failure().exit == Exit::not_found ? Found::missing : Found::unreadable, read.failure().sentence};
    // Some commands succeed with empty output if the file does not exist.
    if (bytes == 0 && file.bytes > 0) return {Found::missing, "is missing or empty"};
    if (bytes != file.bytes)
        return {Found::damaged, "has " + grouped(static_cast<std::int64_t>(bytes)) + " bytes instead of " +
                                    grouped(static_cast<std::int64_t>(file.bytes))};
    if (hash.value() != file.checksum) return {Found::damaged, "does not match its recorded checksum"};
    return {};
}

FileState repeated(const Store& store, const std::function<FileState()>& act) {
    auto pause = first_retry_pause;
    for (int tries = 1;; ++tries) {
        FileState state = act();
        const int most = state.found == FileState::Found::unreadable ? unreadable_tries : damaged_tries;
        if (state.whole() || tries >= most || !store.directory().empty() || interrupted() != 0) return state;
        std::this_thread::sleep_for(pause);
        pause *= 2;
    }
}

}  // namespace ashlar::cli::backup
