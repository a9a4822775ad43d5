// The audit log, which records changes, refusals, scans of whole tables and connections, each with its user. It never
// contains keys, values or single reads.
//
// Audit lines go to the node's log with the field `audit`, by which the host recognises them. No client can flood the
// log: identical refusals and scans are merged into one line per minute, and the lines of daily() are limited in
// number. Event loop only.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>

#include "ashlar/host.h"
#include "ledger/changes.h"
#include "port/user.h"

namespace ashlar::access {

/// Returns "'ann'", "node 'n1'" or "an anonymous client".
std::string name_words(const port::User& user);
/// Returns text such as "'ann' from 10.0.0.4".
std::string user_words(const port::User& user);

class Audit {
public:
    static constexpr std::size_t kinds_max = 100;
    static constexpr std::size_t daily_max = 4096;
    using Edit = std::function<Result<void>(ledger::Agreed&)>;

    Audit(const ledger::Changes& changes, Log& log) : changes_(changes), log_(log) {}

    /// Makes an operator's change to the cluster metadata auditable. It wraps `edit` to add the change and its author
    /// to the cluster's history, and wraps the completion callback `then` to log the outcome.
    void follow(const port::Turn& turn, const port::AdminRequest& request, Edit& edit, ledger::Changes::Then& then);
    /// Logs the changes that the new cluster metadata `now` adds to `before`. A change that this node proposed is
    /// skipped if its completion callback has yet to run, because that callback logs it.
    void learned(const ledger::Agreed& before, const ledger::Agreed& now);
    /// Logs an admin call that does not change the cluster metadata.
    void asked(const port::User& user, View what);
    void refused(Instant now, const port::User& user, View why);
    /// Logs the first page of a scan. The request must have a user.
    void scans(Instant now, const port::Request& scan);
    /// Logs that a client has begun to read a change feed without a position.
    void follows(Instant now, const port::Request& changes);
    /// Logs a change of a node's security configuration, which has no user.
    void configured(View what);
    /// Logs a line such as "'ann' from 10.0.0.4 " plus `what`, unless the same line was logged in the last 24 hours.
    void daily(Instant now, View kind, const port::User& user, View what);

    void pump(Instant now) {
        if (minute_ends_ <= now) end_minute(now);
    }
    Instant due() const { return minute_ends_; }

private:
    struct Repeats {
        std::string user;
        std::uint64_t times = 0;  ///< The number of repetitions since the line was last written.
    };
    /// The audit lines of one kind that were written in the last minute, kept so that repetitions are only counted.
    struct Repeated {
        View kind;
        View left_out_words;
        std::map<std::string, Repeats> lines{};
        std::uint64_t left_out = 0;  ///< The number of lines dropped because `lines` already held `kinds_max`.
    };
    void write(View kind, View user, View line);
    void write_or_count(Instant now, Repeated& among, const port::User& user, std::string line);
    void begin_minute(Instant now);
    void end_minute(Instant now);

    const ledger::Changes& changes_;
    Log& log_;
    Repeated refusals_{"refusal", "refusals and connections"};
    Repeated scans_{"scan", "scans"};
    /// Exports and bulk removals have their own line limit, so that ordinary scans cannot crowd them out of the log.
    Repeated bulk_{"scan", "exports and bulk removals"};
    std::multiset<WallTime> undecided_;  ///< The start times of this node's changes whose outcome is not logged yet.
    Instant minute_ends_ = port::never;
    std::map<std::string, Instant> daily_;  ///< When each line may next be written.
    Instant daily_tidied_{0};
};

}  // namespace ashlar::access
