// Converts the data directory of a stopped node to another storage engine (decision 122).
//
// The copy is built and verified in a subdirectory of engine/, because engine/ may be a mount point. One update of the
// node metadata then commits the conversion. Before the commit, the old engine's files are authoritative and the copy
// may be deleted. After it, the node refuses to start until the copy has replaced the old files, which a second run
// completes. The functions block, and the caller must hold the lock on the data directory.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "ashlar/storage_engine.h"
#include "ledger/ledger.h"
#include "server/offline/entry_copy.h"

namespace ashlar::server {

/// The subdirectory of engine/ that holds the copy.
inline constexpr const char* conversion_directory = "conversion";

/// Provides the engines to a conversion, and receives its progress reports.
class ConversionHost {
public:
    struct Traits {
        bool is_persistent = false;
        std::uint64_t disk_reserve_bytes = 0;
    };
    enum class Stage : std::uint8_t { copying, verifying, replacing };

    virtual ~ConversionHost() = default;
    /// Fails if the engine is not installed.
    virtual Result<Traits> traits(const std::string& engine) = 0;
    /// `directory` is relative to engine/, and empty for engine/ itself. Releasing the pointer closes the engine.
    virtual Result<std::shared_ptr<StorageEngine>> open(const std::string& engine, const std::string& directory) = 0;
    /// Reports the progress of a stage, beginning with 0 entries. While copying, `total` is the engine's estimate.
    virtual void report(Stage stage, std::uint64_t entries, std::uint64_t total) = 0;
};

struct Conversion {
    enum class Outcome : std::uint8_t {
        converted,
        nothing_stored,  ///< The old engine was not persistent, so the new one starts empty.
        resumed,         ///< An earlier run had already committed its copy.
        unnecessary,     ///< The node already uses this engine.
    };
    Outcome outcome = Outcome::converted;
    std::string source{};
    CopiedEntries copied{};
};

/// Converts the node's data to the engine `target`. `data` is the data directory, and `files` is its subdirectory
/// engine/. An error says what state the directory was left in, and what to do.
Result<Conversion> convert_engine(ledger::Ledger& ledger, Disk& data, Disk& files, const std::string& target,
                                  ConversionHost& host);

/// Deletes a copy that was never committed, and returns whether there was one.
Result<bool> discard_unfinished_copy(const ledger::Ledger& ledger, Disk& files);

}  // namespace ashlar::server
