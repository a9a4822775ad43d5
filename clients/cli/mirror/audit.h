// Audits the source of a mirror for lost data. A snapshot makes the target equal to the source, and so could destroy
// the last copy of such data. audit() looks for it beforehand, and copy_back() copies it back to the source. Both scan
// one table and look up its keys in the other, so they need little memory.
#pragma once

#include <map>

#include "mirror/difference.h"
#include "mirror/lock.h"

namespace ashlar::cli::mirror {

struct Findings {
    void add(Difference difference, const std::string& key);
    std::int64_t count(Difference difference) const;
    /// Whether some key differs in a way that ordinary writes and removals at the source cannot explain.
    bool show_loss() const;
    bool has_many_removals() const;
    /// Returns the count for each Difference.
    std::vector<std::int64_t> counts() const;
    /// Whether these findings show more loss than an earlier audit, whose counts() are in `earlier`. A few additional
    /// removed keys are tolerated.
    bool exceed(const std::vector<std::int64_t>& earlier) const;
    /// Returns a sentence with the numbers and examples. `with_rewritten` includes the keys that were written again.
    std::string text(bool with_rewritten) const;

    struct Keys {
        std::int64_t count = 0;
        std::string example;
    };
    std::int64_t keys = 0;       ///< The number of keys at the target.
    std::int64_t mergeable = 0;  ///< The sets and maps in which the source lacks some of the target's elements.
    std::map<Difference, Keys> by_difference;
};

/// Compares the source with the target, without changing either. Set `has_merged` if --copy-back has already added the
/// target's elements to the source's sets and maps. A set or map then counts as intact if it has all of the target's
/// elements, even if it has others too.
Result<Findings> audit(Link& link, Lock& lock, bool has_merged = false);

/// Whether the source has lost any of the few recent writes that the mirror keeps as samples (see witness.h).
Result<bool> ask_witnesses(Link& link, Lock& lock);

/// Implements --copy-back: copies from the target to the source each key that is classified as lost, older, revived or
/// recreated (see Difference). Depending on why the mirror stopped, it also restores removed keys, or adds missing
/// elements to sets and maps. It never replaces a concurrent write. Returns the number of keys copied.
Result<std::int64_t> copy_back(Link& link, Lock& lock);

}  // namespace ashlar::cli::mirror
