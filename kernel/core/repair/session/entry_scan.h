// Reads one page of entries from ranges of a table, in settled form, to send them to a peer.
//
// Reads the disk: run it on the read queue. It leaves out entries that may be purged, and counts those that fit no
// frame and leaves them out, too. A page ends when it is full. An entry too large for the background transport is a
// page of its own.
#pragma once

#include <memory>
#include <vector>

#include "ashlar/host.h"
#include "ashlar/storage_engine.h"
#include "wire/message.h"

namespace ashlar::repair {

/// Larger entries use the request transport, which allows larger frames.
inline constexpr std::size_t background_most = 1024 * 1024;
/// A page is complete once it is this large.
inline constexpr std::size_t page_bytes_most = 256 * 1024;

/// An entry that owns its bytes.
struct Line {
    Token token = 0;
    Bytes key;
    Bytes entry;
};
std::vector<wire::ScanLine> views_of(const std::vector<Line>& lines);
std::size_t bytes_of(const std::vector<Line>& lines);

/// Where the last page ended; the next one begins after it.
struct PageEnd {
    bool given = false;
    Token token = 0;
    Bytes key;
};

struct PageRequest {
    TableId table;
    Keep keep;
    std::vector<TokenRange> pieces;  ///< sorted
    PageEnd after;
    std::size_t entries_most = 0;
    wire::KeySlices only = {};
    bool compresses = false;
};

class EntryScan final : public Work {
public:
    EntryScan(std::shared_ptr<const Snapshot> snapshot, const Joiner& joiner, PageRequest request)
        : snapshot_(std::move(snapshot)), joiner_(joiner), request_(std::move(request)) {}

    void run() noexcept override;
    Result<void> finish() noexcept override { return outcome_; }

    // After finish().
    std::vector<Line> lines;
    wire::CompressedLines compressed;  ///< The same entries, if compression was requested and is worth it.
    bool more = false;
    PageEnd end;  ///< valid with `more`
    std::uint32_t too_large = 0;

private:
    Result<void> walk();
    Result<bool> walk_piece(const TokenRange& piece, bool resume);
    /// False: the page is full, and this entry is not on it.
    bool take(const EntryKey& at, Bytes settled);

    std::shared_ptr<const Snapshot> snapshot_;
    const Joiner& joiner_;
    PageRequest request_;
    Bytes block_;
    std::size_t bytes_ = 0;
    std::size_t seen_ = 0;
    Result<void> outcome_;
};

}  // namespace ashlar::repair
