// A page of entries that a peer has sent, which is decompressed and validated before it is stored.
//
// The page owns its bytes, so that open() can run on a worker thread.
#pragma once

#include <span>
#include <vector>

#include "repair/session/entry_scan.h"
#include "tables/loaded_resolver.h"

namespace ashlar::repair {

class FetchedPage {
public:
    /// What the entries are checked against.
    struct Rules {
        TableId table;
        std::vector<TokenRange> asked;  ///< The requested ranges, in order.
        tables::LoadedResolver resolver;
        WallTime now;
        Duration clock_skew;
    };

    /// Copies the entries of the response.
    FetchedPage(const wire::FetchResponse& response, Rules rules);
    FetchedPage(const FetchedPage&) = delete;
    FetchedPage& operator=(const FetchedPage&) = delete;

    /// Fails with corrupt unless every entry is valid and lies in a requested range. Once it has succeeded, further
    /// calls do nothing.
    Result<void> open();

    // After open().
    std::span<const Write> writes() const { return writes_; }
    std::size_t bytes() const { return bytes_; }
    std::size_t bytes_on_wire() const { return decoded_bytes_ != 0 ? received_.size() : bytes_; }
    /// The entries that the node's hybrid clock must observe in place of all of them: the one with the latest timestamp
    /// within limits.clock_skew, and the one with the latest timestamp beyond that.
    std::vector<View> latest_entries() const;

private:
    struct Latest {
        WallTime stamp{0};
        View entry;
    };
    Result<void> decompress();

    Rules rules_;
    bool is_open_ = false;
    Bytes received_;               ///< The compressed block, or else the keys and entries.
    std::uint32_t decoded_bytes_;  ///< This is 0 if the page was not compressed.
    bool is_consistent_;           ///< The response has its entries in only one form.
    Bytes decoded_;
    std::vector<Write> writes_;
    std::size_t bytes_ = 0;
    Latest within_skew_, beyond_skew_;
};

}  // namespace ashlar::repair
