// The admin call of `ashlar slow`, and its answer: the slow requests of all nodes, with names in place of IDs.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "port/request.h"
#include "port/user.h"

namespace ashlar::server {

/// Asks all members for their slow requests.
struct AskSlow {
    Duration since = seconds(600);
    std::string table{};  ///< If empty, all tables are included.
    wire::TraceId trace{};
    bool hides_keys = false;  ///< Keys are withheld even if the user may read them.
    port::Need need() const {
        return {.rights = kit::right::status, .what = "view slow requests", .may_be_late = true};
    }
};

/// A group of slow requests or a single one, as wire::SlowEntry describes it.
struct SlowRow {
    std::string table;  ///< Empty if the table has been dropped.
    std::string call;
    wire::ClientName client;
    bool many_clients = false;
    wire::WaitCause cause = wire::WaitCause::none;
    std::string node;
    std::string from;
    std::string waited_for;  ///< `cause`, `node` and `from` in words, such as "disk of n3".
    std::uint64_t count = 0;
    std::uint64_t failed = 0;
    Duration latest_ago{0};
    Duration took{0};
    Duration waited{0};
    Duration ago{0};
    std::string coordinator;
    std::string key;  ///< Empty if the user may not read it.
    bool key_cut = false;
    /// If the key is withheld, a positive number that stands for it throughout this report. Otherwise 0.
    std::uint32_t hidden_key = 0;
    std::string trace;  ///< 32 hex digits, or empty.
};

struct SlowReport {
    std::string summary;
    Duration since{0};
    std::uint64_t requests = 0;    ///< The number of client requests to all tables.
    std::uint64_t slow = 0;        ///< The number of slow requests, including those that `groups` omits.
    std::vector<SlowRow> groups;   ///< The largest group comes first.
    std::vector<SlowRow> slowest;  ///< Single requests. The slowest comes first.
    // The names of the members whose requests are missing in whole or in part, because they did not respond (`silent`)
    // or started within the period (`restarted`).
    std::vector<std::string> silent, restarted;
    std::vector<std::string> notes;  ///< The same gaps, as sentences for the operator.
};

}  // namespace ashlar::server
