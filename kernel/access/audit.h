// The audit log: who changed what, who was refused, and who connects from where. Never keys, values or single reads.
//
// Its lines go to the node's log with the field `audit`, by which the host knows them. No client can flood it: equal
// refusals become one line a minute, and what is said daily is remembered within a bound. Loop only.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "ashlar/host.h"
#include "ledger/changes.h"
#include "port/user.h"

namespace ashlar::access {

/// "'ann'", "node 'n1'", "somebody without a name"
std::string name_words(const port::User& user);
/// "'ann' from 10.0.0.4"
std::string user_words(const port::User& user);

class Audit {
public:
    static constexpr std::size_t kinds_max = 100;
    static constexpr std::size_t daily_max = 4096;
    using Edit = std::function<Result<void>(ledger::Agreed&)>;

    Audit(const ledger::Changes& changes, Log& log) : changes_(changes), log_(log) {}

    /// An operator's change of the agreed state. The edit also notes it there, so that all members know who made it,
    /// and `then` logs what became of it.
    void follow(const port::Turn& turn, const port::AdminRequest& request, Edit& edit, ledger::Changes::Then& then);
    /// Logs the changes that other members were asked for.
    void learned(const ledger::Agreed& before, const ledger::Agreed& now);
    /// An operator's call that is no such change.
    void asked(const port::User& user, View what);
    void refused(Instant now, const port::User& user, View why);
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
    void write(View kind, View user, View line);
    void begin_minute(Instant now);
    void end_minute(Instant now);

    const ledger::Changes& changes_;
    Log& log_;
    std::map<std::string, Repeats> refusals_;  ///< by line
    std::uint64_t left_out_ = 0;               ///< lines for which there was no room, in this minute
    Instant minute_ends_ = port::never;
    std::map<std::string, Instant> daily_;  ///< by line: when it may be said again
    Instant daily_tidied_{0};
};

}  // namespace ashlar::access
