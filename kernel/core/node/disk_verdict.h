// Decides whether a node's disk is an outdated copy, such as a backup or a snapshot, from what the other members
// remember of the node. Both a starting node (identity_check.h) and a running one (older_copy.h) ask judge_disk().
// Decision 131 explains the rules.
#pragma once

#include <set>
#include <span>

#include "node/last_run.h"
#include "node/member_report.h"

namespace ashlar::node {

/// What the disk recorded about the node's earlier runs when the node started.
struct DiskRecord {
    std::uint32_t incarnation = no_incarnation;  ///< The last one that was announced, or none if no member was asked.
    std::uint64_t lease = 0;                     ///< The highest version counter that was reserved.
    LastRun last_run{};
};

/// What a running node has added to its disk's record since it started.
struct PresentRun {
    std::uint32_t incarnation = no_incarnation;
    std::uint64_t first_lease = 0;
    std::uint64_t lease = 0;
    bool is_confirmed = false;  ///< At the start, the members confirmed that the disk was current.
};

struct DiskInquiry {
    DiskRecord disk;
    std::optional<PresentRun> run{};  ///< Empty while the node is starting.
    std::size_t voters = 0;           ///< The number of members of which half must contradict the disk.
    Duration tombstone_grace{0};
};

struct DiskVerdict {
    enum class State : std::uint8_t {
        current,   ///< No member knows more than the disk.
        suspect,   ///< The disk lacks writes, so the node must not count for reads until it has been repaired.
        outdated,  ///< The disk could bring back deleted data, so the node must not serve.
    };
    State state = State::current;
    /// Whether the disk is outdated because half of the voters are witnesses, and not only because of its age.
    bool is_outvoted = false;
    /// The members that have kept running since they saw a run that the disk lacks.
    std::set<NodeId> witnesses{};
    std::uint32_t lost_incarnation = 0;     ///< The latest reported incarnation after the disk's, or 0.
    std::uint64_t lost_lease = 0;           ///< The highest reported lease above the disk's, or 0.
    std::uint32_t skipped_incarnation = 0;  ///< The incarnation of a run that the disk has skipped (last_run.h), or 0.
    Duration members_lead{0};  ///< How much newer the reporting members' data is than the disk, or 0 if unknown.
};

/// Returns the verdict that follows from `reports`, together with those that led to the verdict `earlier`. A verdict
/// never improves. The reports need not be validated, because those that are implausible are ignored.
DiskVerdict judge_disk(const DiskInquiry& inquiry, std::span<const MemberReport> reports,
                       const DiskVerdict& earlier = {});

/// Whether a reported incarnation can be true. One that is too far ahead of the disk's is taken to be false.
bool is_plausible(const DiskRecord& disk, std::uint32_t incarnation);

}  // namespace ashlar::node
