#include "node/disk_verdict.h"

#include <algorithm>

#include "kit/invariant.h"
#include "member/roster.h"

namespace ashlar::node {
namespace {

bool shows_lost_lease(const DiskInquiry& inquiry, const MemberReport& report) {
    const auto& run = inquiry.run;
    const std::uint64_t lease = report.lease.value_or(0);
    if (report.incarnation != inquiry.disk.incarnation || lease <= inquiry.disk.lease) return false;
    return !run || run->incarnation != report.incarnation || lease < run->first_lease || lease > run->lease;
}

bool shows_lost_incarnation(const DiskInquiry& inquiry, const MemberReport& report) {
    const auto& run = inquiry.run;
    if (report.incarnation <= inquiry.disk.incarnation || !is_plausible(inquiry.disk, report.incarnation)) return false;
    if (!run) return true;
    // A running node leaves gossiped entries of other incarnations to the membership, because they may describe a
    // duplicate process. So may a note of a later incarnation, if the members have confirmed the disk.
    if (report.lease && !report.is_note) return false;
    if (report.incarnation <= run->incarnation) return report.incarnation < run->incarnation;
    return report.is_note && !run->is_confirmed;
}

/// Returns how much newer a member's data is than the disk. Both times were recorded while the nodes ran, so later
/// changes of a clock do not affect the result.
Duration lead_over_disk(const DiskRecord& disk, const MemberReport& report, bool is_skipped) {
    const UnconfirmedStart& start = disk.last_run.start;
    const bool predates_start = is_skipped || (!start.unheard.empty() && start.life == disk.incarnation);
    const WallTime copied = predates_start ? start.ran_until : disk.last_run.until;
    return Duration{copied.us > 0 && report.contact > copied ? report.contact.us - copied.us : 0};
}

}  // namespace

bool is_plausible(const DiskRecord& disk, std::uint32_t incarnation) {
    return incarnation != no_incarnation &&
           (incarnation <= disk.incarnation || incarnation - disk.incarnation <= member::life_leap_max);
}

DiskVerdict judge_disk(const DiskInquiry& inquiry, std::span<const MemberReport> reports, const DiskVerdict& earlier) {
    using State = DiskVerdict::State;
    const DiskRecord& disk = inquiry.disk;
    const bool is_confirmed = inquiry.run && inquiry.run->is_confirmed;
    DiskVerdict out = earlier;
    for (const MemberReport& report : reports) {
        if (disk.incarnation == no_incarnation || report.incarnation == no_incarnation) continue;
        const bool is_skipped = report.lease && disk.last_run.start.has_skipped(report.incarnation, *report.lease);
        const bool is_lost = shows_lost_lease(inquiry, report) || shows_lost_incarnation(inquiry, report);
        if (!is_skipped && !is_lost) continue;
        out.state = std::max(out.state, State::suspect);
        if (is_skipped)
            out.skipped_incarnation = report.incarnation;
        else if (report.incarnation == disk.incarnation)
            out.lost_lease = std::max(out.lost_lease, *report.lease);
        else
            out.lost_incarnation = std::max(out.lost_incarnation, report.incarnation);
        out.members_lead = std::max(out.members_lead, lead_over_disk(disk, report, is_skipped));

        // A digest is no proof. Nor is a lost run after the members have confirmed the disk, because a clone made it.
        if (!report.lease || (is_confirmed && !is_skipped)) continue;
        if (!report.is_note && (is_lost || inquiry.run)) out.witnesses.insert(report.member);
        out.is_outvoted = out.is_outvoted || (!out.witnesses.empty() && out.witnesses.size() * 2 >= inquiry.voters);
        // A member that purges a tombstone has recorded a time at least half a grace period after the deletion
        // (watermark_writer.h), so the disk can lack a purged tombstone only if the members are that far ahead.
        const bool is_too_old = out.members_lead.us > 0 && out.members_lead.us >= inquiry.tombstone_grace.us / 2;
        if (out.is_outvoted || is_too_old) out.state = State::outdated;
    }
    const bool has_evidence = out.lost_incarnation != 0 || out.lost_lease != 0 || out.skipped_incarnation != 0;
    kit::invariant(has_evidence == (out.state != State::current), "a disk is current unless a member knows more");
    kit::invariant(out.state >= earlier.state, "the verdict on a disk never improves");
    kit::invariant(!is_confirmed || out.state != State::outdated || out.skipped_incarnation != 0,
                   "only a skipped run stops a node whose disk was confirmed");
    return out;
}

}  // namespace ashlar::node
