// A store holds the files of backups, either in a directory or in external storage such as an object store.
//
// Files are always written whole, and data files are never changed afterwards. There are no subdirectories. Several
// threads may read and write files at once.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "backup/options.h"
#include "common/result.h"

namespace ashlar::cli::backup {

/// A file that is being written. Unless finish() is called, the file is discarded if the store allows that.
class StoredFile {
public:
    virtual ~StoredFile() = default;
    virtual Result<Done> write(std::string_view bytes) = 0;
    virtual Result<Done> finish() = 0;
};

struct StoredName {
    std::string name;
    std::optional<std::uint64_t> bytes;  ///< The stored size, if known. A storage command may have changed it.
};

using ChunkHandler = std::function<Result<Done>(std::string_view)>;

class Store {
public:
    virtual ~Store() = default;
    /// Lists all files, or returns nothing if there is no --list-command.
    virtual Result<std::optional<std::vector<StoredName>>> names() = 0;
    virtual Result<std::unique_ptr<StoredFile>> write(const std::string& name) = 0;
    /// Passes the file to `on_chunk` in chunks, and stops if `on_chunk` fails. Fails with Exit::not_found if the file
    /// is missing, and with Exit::unreachable if a retry may succeed.
    virtual Result<Done> read(const std::string& name, const ChunkHandler& on_chunk) = 0;
    virtual bool can_read() const { return true; }
    virtual bool can_remove() const { return true; }
    virtual Result<Done> remove(const std::string& name) = 0;
    /// Removes a data file. The store may leave its space for free_space(), but must no longer list its name.
    virtual Result<Done> remove_data(const std::string& name) { return remove(name); }
    /// Frees the space that remove_data() has left, also in an earlier run. This can take minutes.
    virtual Result<Done> free_space() { return Done{}; }
    /// Fails if the store is known to lack space for this many bytes.
    virtual Result<Done> check_room(std::uint64_t) { return Done{}; }
    /// The local directory that holds the files, or an empty string for external storage.
    virtual std::string directory() const { return ""; }
    virtual std::string text() const = 0;

    /// Returns the whole file, or fails if it is larger than `most` bytes.
    Result<std::string> read_whole(const std::string& name, std::size_t most);
};

/// If `writes` is set, the directory must be writable and is created if necessary.
Result<std::unique_ptr<Store>> open_store(const BackupPlace& place, bool writes);

/// Whether a name is safe in a path and in a shell: it has only letters, digits, '.', '_' and '-', and does not begin
/// with '.'.
bool is_plain_name(std::string_view name);

/// Returns eight random hex digits to make a file name unique, since an object store has no exclusive create.
std::string random_name_part();

}  // namespace ashlar::cli::backup
