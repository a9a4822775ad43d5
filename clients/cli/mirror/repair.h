// Gives keys of the source the state that a comparison found at the target. It never writes to the target.
//
// A key is written only if it is still as the comparison saw it, and its values are saved first. A key that already has
// the wanted state is left alone, so applying the same steps again resumes an interrupted repair.
#pragma once

#include <bitset>
#include <deque>

#include "mirror/comparison.h"

namespace ashlar::cli::mirror {

/// One key of a plan.
struct Step {
    Kind kind = Kind::undecidable;
    std::string reason;
    Entry wanted;  ///< The key, and the target's values.
    /// The source's state: a hash of its values and their write times, and the time of its tombstone.
    std::uint64_t seen_hash = 0;
    std::int64_t seen_removed_us = 0;
    bool grows = false;  ///< The wanted values are larger than the source's, so a full table would refuse them.
};

Step step_for(const DifferingKey& key);

struct Kinds : std::bitset<kind_names.size()> {
    Kinds(std::initializer_list<Kind> kinds = {}) {
        for (const Kind kind : kinds) add(kind);
    }
    void add(Kind kind) { set(static_cast<std::size_t>(kind)); }
    bool has(Kind kind) const { return test(static_cast<std::size_t>(kind)); }
};

/// Why a key of a chosen kind was left as it is.
enum class Skip : std::uint8_t { changed, expired, unmergeable };
inline constexpr std::array skip_names{"changed", "expired", "unmergeable"};

struct Repair {
    /// Applies the steps of the chosen kinds that either need room or do not. Apply all of the latter first.
    Result<Done> apply(Link& link, std::vector<Step> steps, bool needs_room);
    /// In a table with siblings, a plain value survives a simultaneous removal. This reports, but never removes, the
    /// keys written by `until` that have gained a tombstone. Call it with the present time after the last apply().
    Result<Done> find_contested(Link& link, Time until);

    Kinds takes = {};   ///< These keys get the target's state.
    Kinds merges = {};  ///< Of these, the sets and maps get the elements that only the target has.
    std::function<void(const std::string& key, Skip why)> on_skipped = [](const std::string&, Skip) {};
    std::int64_t written = 0, removed = 0;
    std::int64_t unchanged = 0;  ///< Keys that already had the wanted state.
    /// Keys that have changed since the comparison, whose values at the target have expired, or that cannot be merged.
    std::int64_t skipped = 0;
    std::size_t batch_keys = 8;  ///< Rises with each batch, and is halved if the table is overloaded.
    bool is_yielding = false;    ///< The table has been overloaded, so there is a pause before each batch.
    std::deque<std::pair<Time, std::vector<std::string>>> recent = {};  ///< The keys that find_contested() must check.
    std::vector<std::string> contested = {};                            ///< The keys that it has reported.
};

}  // namespace ashlar::cli::mirror
