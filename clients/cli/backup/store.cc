#include "backup/store.h"

#include <algorithm>
#include <mutex>
#include <random>

#include "backup/command_store.h"
#include "backup/directory_store.h"
#include "kit/text.h"

namespace ashlar::cli::backup {

bool is_plain_name(std::string_view name) {
    return !name.empty() && name.size() <= 255 && name.front() != '.' && std::ranges::all_of(name, [](char c) {
        return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '.' || c == '_' ||
               c == '-';
    });
}

Result<std::string> Store::read_whole(const std::string& name, std::size_t most) {
    std::string out;
    auto done = read(name, [&](std::string_view bytes) -> Result<Done> {
        if (out.size() + bytes.size() > most)
            return failed(name + " in " + text() + " is larger than " + std::to_string(most) +
                          " bytes, so it is not a backup manifest");
        out += bytes;
        return Done{};
    });
    if (!done) return done.failure();
    return out;
}

std::string random_name_part() {
    static std::mutex mutex;
    static std::random_device chance;
    const std::scoped_lock lock(mutex);
    return kit::hex16(chance()).substr(8);
}

Result<std::unique_ptr<Store>> open_store(const BackupPlace& place, bool writes) {
    if (!place.directory.empty()) return DirectoryStore::open(place.directory, writes);
    return std::unique_ptr<Store>(std::make_unique<CommandStore>(place));
}

}  // namespace ashlar::cli::backup
