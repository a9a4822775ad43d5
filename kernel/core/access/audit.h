// The audit log: who changed what, who was refused, who reads whole tables, and who connects from where. It never has
// keys, values or single reads.
//
// Its lines go to the node's log with the field `audit`, by which the host knows them. No client can flood it: equal
// refusals and scans become one line a minute, and what is said daily is remembered within a bound. Loop only.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>

#include "ashlar/host.h"
#include "ledger/changes.h"
#include "port/user.h"

namespace ashlar::access {

/// "'ann'", "node 'n1'", "an anonymous client"
std::string name_words(const port::User& user);
/// "'ann' from 10.0.0.4"
std::string user_words(const port::User& user);

class Audit {
public:
    static constexpr std::size_t kinds_max = 100;
    static constexpr std::size_t daily_max = 4096;
    using Edit = std::function<Result<void>(ledger::Agreed&)>;

    Audit(const ledger::Changes& changes, Log& log) : changes_(changes), log_(log) {}

    /// An operator's change of the agreed state. The edit also adds the difference to the history, unless there is
    /// none, so that all members know who made it. `then` logs the outcome.
    void follow(const port::Turn& turn, const port::AdminRequest& request, Edit& edit, ledger::Changes::Then& then);
    /// Logs the changes that other members were asked for, and those whose outcome this node did not know in time.
    void learned(const ledger::Agreed& before, const ledger::Agreed& now);
    /// An operator's call that is no such change.
    void asked(const port::User& user, View what);
    void refused(Instant now, const port::User& user, View why);
    /// The first page of a scan, which has a user.
    void scans(Instant now, const port::Request& scan);
    /// A client has begun to read a change feed without a position.
    void follows(Instant now, const port::Request& changes);
    /// A change of a node's own security, which no user of the cluster has made.
    void configured(View what);
    /// Logs "USER from ADDRESS what" unless it has done so in the last 24 hours.
    void daily(Instant now, View kind, const port::User& user, View what);

    void pump(Instant now) {
        if (minute_ends_ <= now) end_minute(now);
    }
    Instant due() const { return minute_ends_; }

private:
    struct Repeats {
        std::string user;
        std::uint64_t times = 0;  ///< since the last line
    };
    /// The lines of one kind that were written in the last minute.
    struct Repeated {
        View kind;
        View left_out_words;
        std::map<std::string, Repeats> lines{};
        std::uint64_t left_out = 0;  ///< lines for which there was no room
    };
    void write(View kind, View user, View line);
    void write_or_count(Instant now, Repeated& among, const port::User& user, std::string line);
    void begin_minute(Instant now);
    void end_minute(Instant now);

    const ledger::Changes& changes_;
    Log& log_;
    Repeated refusals_{"refusal", "refusals and connections"};
    Repeated scans_{"scan", "scans"};
    /// Stated purposes have their own room, which ordinary scans cannot use up.
    Repeated bulk_{"scan", "exports and bulk removals"};
    std::multiset<WallTime> undecided_;  ///< when this node began the changes whose outcome it has yet to log
    Instant minute_ends_ = port::never;
    std::map<std::string, Instant> daily_;  ///< by line: when it may be said again
    Instant daily_tidied_{0};
};

}  // namespace ashlar::access
