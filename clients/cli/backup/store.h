// Where the files of backups are: a directory, or what the operator's commands reach, such as an object store.
//
// A file is written once, whole, and never changed. Names are flat and plain. Files may be written and read by several
// threads.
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

/// Without finish() nothing remains, as far as the place allows.
class StoredFile {
public:
    virtual ~StoredFile() = default;
    virtual Result<Done> write(std::string_view bytes) = 0;
    virtual Result<Done> finish() = 0;
};

struct StoredName {
    std::string name;
    std::optional<std::uint64_t> bytes;  ///< as they are stored, which a command may have changed; nothing: unknown
};

using Take = std::function<Result<Done>(std::string_view)>;

class Store {
public:
    virtual ~Store() = default;
    /// Nothing: there is no command that lists.
    virtual Result<std::optional<std::vector<StoredName>>> names() = 0;
    virtual Result<std::unique_ptr<StoredFile>> write(const std::string& name) = 0;
    /// Gives the file to `take`, piece by piece, until that fails. Fails with not_found (exit code) if it is missing,
    /// and with unreachable if another try may read it.
    virtual Result<Done> read(const std::string& name, const Take& take) = 0;
    virtual bool can_read() const { return true; }
    virtual bool can_remove() const { return true; }
    virtual Result<Done> remove(const std::string& name) = 0;
    /// Whether so many bytes have room there; unknown counts as yes.
    virtual Result<Done> check_room(std::uint64_t) { return Done{}; }
    /// The directory that has the files; empty: they must be copied to one.
    virtual std::string directory() const { return ""; }
    virtual std::string text() const = 0;

    /// The whole file, of at most so many bytes.
    Result<std::string> read_whole(const std::string& name, std::size_t most);
};

/// `writes`: files will be made; the directory is then made, too.
Result<std::unique_ptr<Store>> open_store(const BackupPlace& place, bool writes);

/// Letters, digits, '.', '_' and '-', not beginning with '.': leads to no other place, also in a shell.
bool is_plain_name(std::string_view name);

/// Eight random hex digits. An object store cannot reserve a name, so every new name contains them.
std::string random_name_part();

}  // namespace ashlar::cli::backup
