// The admin calls that go through the state machine, and their answers. Calls that only inspect this node use the
// methods of Node instead.
//
// need() returns the permission that a call requires. The views in an answer are valid only during Effects::answer.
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
    Table table;  ///< It has no ID yet. Fields that equal those of kit::unsaid_table() get their defaults.
    Need need() const;
};
struct DropTable {
    std::string name;
    Need need() const;
};
struct AlterTable {
    std::string name;
    kit::SettingTexts settings;
    bool anyway = false;  ///< Applies the change even if a client would lose access.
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
    std::string table;  ///< If empty, all tables are repaired.
    TokenRange tokens{};
    std::string datacentre{};  ///< If empty, all data centres take part.
    bool as_first = false;     ///< Covers only the partitions whose comparison this node starts.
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
/// Creates a checkpoint, describes an existing one, or removes it.
struct AskCheckpoint {
    std::uint64_t number = 0;  ///< If 0, a new checkpoint is created.
    std::string files_after{};
    bool remove = false;
    bool complete = false;  ///< With `remove`, a backup has copied the whole checkpoint.
    bool count = false;     ///< Counts the entries of a new checkpoint.
    Need need() const;
};
struct ReadCheckpoint {
    std::uint64_t number = 0;
    std::string file;
    std::uint64_t offset = 0;
    std::uint32_t bytes = 0;
    Need need() const;
};
/// Changes the cluster's settings, and in the same epoch any table settings that move no data.
struct AlterCluster {
    kit::SettingTexts settings;
    std::map<std::string, kit::SettingTexts> tables{};
    bool anyway = false;
    Need need() const;
};
/// Asks all members which users have made requests without a grant.
struct AskUnnamed {
    Need need() const;
};
/// Asks whether these nodes can be stopped together without loss of availability or data.
struct CheckStop {
    std::vector<std::string> nodes;             ///< Each is a node name, a node ID or "machine:NAME".
    std::vector<std::string> ignored_tables{};  ///< The availability and the data of these tables are not checked.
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
    Instant deadline{};  ///< If 0, the default deadline for metadata changes applies.
    Ticket ticket{};
    User user = node_user();
};

/// Reports which members have applied a change of settings, with any notes for the operator.
struct Confirmation {
    std::uint32_t members = 0;             ///< The number of members that were asked to confirm.
    std::vector<std::string> unconfirmed;  ///< The names of the members that did not confirm.
    std::vector<std::string> notes;
};
/// The answer to creating, altering, renaming or dropping a table.
struct TableChanged {
    Table table;
    Confirmation confirmation{};
};
struct ClusterChanged {
    kit::ClusterSettings settings;
    Confirmation confirmation;
};
/// The answer to a call that starts or cancels a background job.
struct JobStarted {
    std::uint64_t number = 0;
};
/// Part of a checkpoint's file. It is shorter than requested only at the end of the file.
struct CheckpointPiece {
    View bytes;
};
/// The requests that one user has made without a grant, summed over all members.
struct UnnamedUse {
    std::string user;   ///< Empty for an anonymous client.
    std::string table;  ///< Empty for a cluster permission.
    kit::Rights right = kit::right::none;
    std::uint64_t times = 0;
    Duration ago{0};      ///< The time since the last such request.
    std::string address;  ///< The client address of the last such request.
};
struct UnnamedUses {
    std::vector<UnnamedUse> uses;
    std::vector<std::string> silent;  ///< The names of the members that did not respond.
    bool are_counted = false;         ///< False before the first grant, when nothing is counted.
};
/// The answer to CheckStop.
struct StopReport {
    struct Member {
        NodeId node;
        std::uint32_t incarnation = 0;
        std::string name{}, clients_at{}, datacentre{}, rack{}, machine{};
        std::string trouble{};  ///< Why the member is unreliable now, such as "is down", or empty.
    };
    std::vector<std::string> reasons;  ///< Why the nodes must not be stopped. Empty if stopping is safe.
    bool lasting = false;              ///< At least one reason would hold even if all members were healthy.
    std::vector<std::string> notes;
    std::vector<Member> members;                 ///< Sorted by name.
    std::vector<std::string> passing_reasons{};  ///< The reasons that can clear without an operator.
};

using AdminAnswer = std::variant<TableChanged, ClusterChanged, JobStarted, Explanation, RingReport, Checkpoint,
                                 CheckpointPiece, UnnamedUses, StopReport, SlowReport>;

}  // namespace ashlar::port
