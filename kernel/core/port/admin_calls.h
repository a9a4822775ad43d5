// The calls of operators that the node works on, and its answers: a struct for each. Calls that only look at this node
// ask Node directly.
//
// Each call says what it needs. Views in an answer are valid during Effects::answer only.
#pragma once

#include <map>
#include <string>
#include <variant>
#include <vector>

#include "port/checkpoint.h"
#include "port/explanation.h"
#include "port/request.h"
#include "port/ring_request.h"
#include "port/slow_report.h"
#include "port/user.h"

namespace ashlar::port {

struct CreateTable {
    Table table;  ///< without an id; what it has as kit::unsaid_table() does becomes the default
    Need need() const;
};
struct DropTable {
    std::string name;
    Need need() const;
};
struct AlterTable {
    std::string name;
    kit::SettingTexts settings;
    bool anyway = false;  ///< although somebody would be refused from then on
    Need need() const;
};
struct RenameTable {
    std::string name;
    std::string new_name;
    std::string move_existing_to{};  ///< If not empty, the table that is called `new_name` gets this name.
    bool force = false;              ///< The two tables may differ in their permissions and deletion protection.
    Need need() const;
};
struct ExplainKey {
    std::string table;
    Bytes key;
    Need need() const;
};
struct Scrub {
    Need need() const;
};
struct Repair {
    std::string table;  ///< empty: all
    TokenRange tokens{};
    std::string datacentre{};  ///< empty: all
    bool as_first = false;     ///< only partitions that this node is the first to compare
    bool dry_run = false;
    Need need() const;
};
struct CancelJob {
    std::uint64_t job = 0;
    Need need() const;
};
struct ChangeRing {
    RingRequest ring;
    Need need() const;
};
/// Makes a checkpoint, tells of one, or removes it.
struct AskCheckpoint {
    std::uint64_t number = 0;  ///< 0: make one
    std::string files_after{};
    bool remove = false;
    bool complete = false;  ///< with remove: it is in a backup
    bool count = false;     ///< when making one: also count its entries
    Need need() const;
};
struct ReadCheckpoint {
    std::uint64_t number = 0;
    std::string file;
    std::uint64_t offset = 0;
    std::uint32_t bytes = 0;
    Need need() const;
};
/// Settings of the cluster, and in the same step those of tables that move no data.
struct AlterCluster {
    kit::SettingTexts settings;
    std::map<std::string, kit::SettingTexts> tables{};
    bool anyway = false;
    Need need() const;
};
/// Asks all members who uses what without having been granted it.
struct AskUnnamed {
    Need need() const;
};
/// Asks whether these nodes can be stopped together without loss of availability or data.
struct CheckStop {
    std::vector<std::string> nodes;             ///< names, IDs or "machine:NAME"
    std::vector<std::string> ignored_tables{};  ///< their availability and data do not count
    Need need() const;
};
/// Asks all members for their slow requests.
struct AskSlow {
    Duration since = seconds(600);
    std::string table{};  ///< If empty, all tables are included.
    wire::TraceId trace{};
    bool hides_keys = false;  ///< Keys are withheld even if the user may read them.
    Need need() const;
};

using AdminCall =
    std::variant<CreateTable, DropTable, AlterTable, ExplainKey, Scrub, Repair, CancelJob, ChangeRing, AskCheckpoint,
                 ReadCheckpoint, AlterCluster, AskUnnamed, CheckStop, AskSlow, RenameTable>;

struct AdminRequest {
    AdminCall call;
    Instant deadline{};  ///< {0}: the usual one of a change
    Ticket ticket{};
    User user = node_user();
};

/// Who obeys a change of settings by now, and what an operator should know of it.
struct Confirmation {
    std::uint32_t members = 0;             ///< 0: nobody was asked
    std::vector<std::string> unconfirmed;  ///< of them, by name
    std::vector<std::string> notes;
};
/// Created, altered, renamed or dropped.
struct TableChanged {
    Table table;
    Confirmation confirmation{};
};
struct ClusterChanged {
    kit::ClusterSettings settings;
    Confirmation confirmation;
};
/// Long work was begun, or asked to end; Node::jobs tells how far it is.
struct JobStarted {
    std::uint64_t number = 0;
};
/// Fewer bytes than were asked for only at the end of the file.
struct CheckpointPiece {
    View bytes;
};
/// What a user has done without having been granted it, at all members together.
struct UnnamedUse {
    std::string user;   ///< empty: without a name
    std::string table;  ///< empty: the cluster
    kit::Rights right = kit::right::none;
    std::uint64_t times = 0;
    Duration ago{0};      ///< the last time,
    std::string address;  ///< and from where
};
struct UnnamedUses {
    std::vector<UnnamedUse> uses;
    std::vector<std::string> silent;  ///< members that did not say, by name
    bool are_counted = false;         ///< somebody is named, so others are counted
};
/// The answer to CheckStop.
struct StopReport {
    struct Member {
        NodeId node;
        std::uint32_t incarnation = 0;
        std::string name{}, clients_at{}, datacentre{}, rack{}, machine{};
        std::string trouble{};  ///< why it cannot be relied on now, such as "is down"; empty if it can
    };
    std::vector<std::string> reasons;  ///< why the nodes must not be stopped; empty if they can be
    bool lasting = false;              ///< one of the reasons would hold even if all members were healthy
    std::vector<std::string> notes;
    std::vector<Member> members;                 ///< sorted by name
    std::vector<std::string> passing_reasons{};  ///< the reasons that can go away without an operator's decision
};

using AdminAnswer = std::variant<TableChanged, ClusterChanged, JobStarted, Explanation, RingReport, Checkpoint,
                                 CheckpointPiece, UnnamedUses, StopReport, SlowReport>;

}  // namespace ashlar::port
