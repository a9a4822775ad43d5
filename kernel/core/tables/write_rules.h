// What a table's settings and its conflict resolver mean for a write. The catalogue computes this once for each version
// of the table, and request/coordinator/rules/plan_write.cc applies it.
#pragma once

namespace ashlar::tables {

struct WriteRules {
    bool is_read_only = false;
    /// A put may have neither a context nor `overwrite`, and then leaves the existing values as siblings.
    bool accepts_blind_puts = true;
    /// The latest timestamp wins, so any write replaces the older ones and a key has no siblings.
    bool is_last_write_wins = false;
    /// Versions are numbered within their key, so only a replica that holds all of them can create the next one.
    bool numbers_per_key = false;
};

}  // namespace ashlar::tables
