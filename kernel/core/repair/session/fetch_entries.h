// Fetches all entries of some ranges from a peer, page by page, and merges them into the engine.
//
// Every entry is checked, and must lie in a requested range. Normally each page is applied like a batch of writes, and
// is durable only after the next sync. If the engine has no room at the moment, the page is tried again.
//
// A large range that this node is missing goes into bulk loads instead (range_load.h), and the next page is fetched
// while one is being loaded. Entries count as fetched only once their load is committed. They are then hashed at once,
// which checks the new file while it is still cached. If a load fails or is cancelled, its entries and all later ones
// are fetched again and applied. Event loop only.
#pragma once

#include <limits>
#include <optional>

#include "kit/bytes.h"
#include "repair/session/range_load.h"

namespace ashlar::repair {

/// Hashes of the entries that a peer holds, by token and key.
using Seen = std::map<std::pair<Token, Bytes>, std::uint64_t>;

class FetchEntries : public PeerStep, public std::enable_shared_from_this<FetchEntries> {
public:
    /// If `seen` is given, it receives the hashes of the fetched entries, and must stay valid until `done` is called.
    FetchEntries(const PeerStep& parent, std::vector<TokenRange> pieces, Seen* seen, Done done,
                 wire::KeySlices only = {})
        : PeerStep(parent, std::move(done)), pieces_(std::move(pieces)), seen_(seen), only_(std::move(only)) {}

    /// Allows bulk loads for a single range in which the peer has this many keys. Call it before go_on().
    void allow_loads(std::uint64_t keys) { keys_to_load_ = keys; }
    /// Stops after this many entries, and then calls `at_limit` instead of `done` if more may follow. Call it before
    /// go_on(), and not together with allow_loads().
    void limit(std::uint64_t entries, std::function<void(const port::Turn&)> at_limit) {
        entries_left_ = entries;
        at_limit_ = std::move(at_limit);
    }
    void go_on(const port::Turn& turn);

private:
    struct Position {
        std::size_t piece = 0;  ///< The index of the first range that is not complete.
        PageEnd after;
    };
    bool is_complete() const { return position_.piece == pieces_.size(); }
    void open_load();
    void give_up_loading();
    void request_page(const port::Turn& turn);
    Result<void> heard(const port::Turn& turn, const wire::Message* message, std::vector<TokenRange> asked);
    /// Continues once the request for a page and the loading of the previous page have both ended.
    void step_ended(const port::Turn& turn);
    void take_page(const port::Turn& turn);
    Result<void> note_page(const port::Turn& turn, const FetchedPage& page);
    void apply(const port::Turn& turn, const std::shared_ptr<FetchedPage>& page, unsigned tries);
    void committed(const port::Turn& turn, const Result<void>& outcome);
    void finish(const port::Turn& turn, const Result<void>& outcome);

    std::vector<TokenRange> pieces_;  ///< All requested ranges.
    Seen* seen_;
    wire::KeySlices only_;               ///< Restricts the transfer to these hash slices of the keys (key_slices.h).
    Position position_;                  ///< Where the next page begins.
    Instant next_page_at_{0};            ///< The next page must not be requested earlier.
    std::shared_ptr<FetchedPage> page_;  ///< A page that has arrived, and is yet to be opened.
    std::uint32_t peer_pressure_milli_ = 0;
    Result<void> fetched_;  ///< The first failure of the peer or of its pages.
    unsigned steps_running_ = 0;
    std::uint64_t entries_left_ = std::numeric_limits<std::uint64_t>::max();
    std::function<void(const port::Turn&)> at_limit_;

    std::uint64_t keys_to_load_ = 0;  ///< This is 0 if pages are applied.
    std::size_t entry_bytes_ = 0;     ///< The average size of an entry, once a page has been opened.
    std::shared_ptr<RangeLoad> load_;
    Position load_began_;
    bool has_load_failed_ = false;
};

}  // namespace ashlar::repair
