// The one comparison of a source with its target, which serves the mirror's audit, --compare and reconciliation plans.
// It writes nothing, and its memory does not grow with the tables.
//
// Both tables are scanned side by side. A key on which the scans disagree is only a suspect: it is read again at both
// ends, and then classified. Scans in different orders therefore make the comparison slower, but not wrong.
#pragma once

#include "mirror/difference.h"
#include "mirror/link.h"

namespace ashlar::cli::mirror {

struct DifferingKey {
    Entry source, target;
    Difference difference;
};

struct Findings {
    std::int64_t count(Kind kind) const { return counts[static_cast<std::size_t>(kind)]; }
    std::int64_t total() const;
    /// Whether ordinary writes and removals at the source do not explain every difference.
    bool need_decision() const;
    /// Whether more is lost than in the comparison that gave the counts `earlier`. Applications cannot cause that.
    bool exceed(const std::vector<std::int64_t>& earlier) const;
    /// Returns a text such as "2 conflict (such as ann) and 5 changed (such as bob)".
    std::string text() const;

    std::vector<std::int64_t> counts = std::vector<std::int64_t>(kind_names.size());  ///< Indexed by Kind.
    std::array<std::string, kind_names.size()> examples;
    std::int64_t keys = 0;        ///< The keys in either table.
    std::int64_t overwrites = 0;  ///< The differences that have this flag.
    std::int64_t mergeable = 0;   ///< The sets and maps in which the source lacks some of the target's elements.
    std::int64_t changing = 0;    ///< Keys that were written too often to be compared beside a running mirror.
    bool has_expiries = false;
};

using DifferenceHandler = std::function<Result<Done>(std::vector<DifferingKey>& batch)>;

/// Pass `running` unless the caller has the mirror's lock. The comparison then waits for the mirrors that are running
/// for that share, so that it does not report the writes that are still on their way.
Result<Findings> compare_tables(Link& link, const Baseline& baseline, const DifferenceHandler& on_batch = {},
                                const std::optional<Share>& running = {});

}  // namespace ashlar::cli::mirror
