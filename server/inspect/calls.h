// The admin calls of the modules in this directory, and their answers.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "kit/text.h"
#include "port/admin_calls.h"
#include "server/inspect/explanation.h"

namespace ashlar::server {

/// The call behind `ashlar key explain`. Its answer is an Explanation.
struct ExplainKey {
    std::string table;
    Bytes key;
    port::Need need() const {
        return {.rights = kit::right::read,
                .what = "read " + port::table_words(table),
                .table = table,
                .may_be_late = true};
    }
};

struct Scrub {
    port::Need need() const { return {kit::right::operate, "start a scrub"}; }
};
struct Repair {
    std::string table;  ///< If empty, all tables are repaired.
    TokenRange tokens{};
    std::string datacentre{};  ///< If empty, all data centres take part.
    bool as_first = false;     ///< Covers only the partitions whose first live replica is this node.
    bool dry_run = false;
    port::Need need() const {
        return {kit::right::operate,
                kit::text(dry_run ? "verify " : "repair ", table.empty() ? "all tables" : port::table_words(table))};
    }
};
struct CancelJob {
    std::uint64_t job = 0;
    port::Need need() const { return {kit::right::operate, kit::text("cancel job ", job)}; }
};
/// The answer to a call that starts or cancels a background job.
struct JobStarted {
    std::uint64_t number = 0;
};

/// Asks whether these nodes can be stopped together without loss of availability or data.
struct CheckStop {
    std::vector<std::string> nodes;             ///< Each is a node name, a node ID or "machine:NAME".
    std::vector<std::string> ignored_tables{};  ///< The availability and the data of these tables are not checked.
    port::Need need() const { return {kit::right::status, "check whether a node is safe to stop"}; }
};
/// The answer to CheckStop.
struct StopReport {
    struct Member {
        NodeId node;
        std::uint32_t incarnation = 0;
        std::string name{}, clients_at{}, datacentre{}, rack{}, machine{};
        std::string trouble{};  ///< Why the member is unreliable now, such as "is down", or empty.
        bool is_down = false;
    };
    std::vector<std::string> reasons;  ///< Why the nodes must not be stopped. Empty if stopping is safe.
    bool lasting = false;              ///< At least one reason would hold even if all members were healthy.
    std::vector<std::string> notes;
    std::vector<Member> members;                 ///< Sorted by name.
    std::vector<std::string> passing_reasons{};  ///< The reasons that can clear without an operator.
    bool only_in_memory = false;                 ///< A node to be stopped may hold the last copy of some data.
    std::set<std::string> missed_members{};      ///< The unhealthy members whose replicas the reasons refer to.
};

}  // namespace ashlar::server
