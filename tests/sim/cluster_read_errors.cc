// The part of Cluster for --read-errors: sectors that stay bad, sectors that recover, and disks that fail every read.
//
// Only the disk of `unlucky_` gets sectors that stay bad, so a write that two replicas held always survives. The errors
// that pass strike any disk, and the model allows no loss for them.
#include "cluster.h"
#include "kit/text.h"

namespace ashlar::sim {
namespace {

/// This is well below the time after which the lsm engine gives a block up.
constexpr Duration sector_error_most = seconds(4);
constexpr Duration repaired_within = seconds(300);

bool reports_health(const Machine& machine) {
    return machine.node()->facts().problem.empty() && machine.gaps_milli() == 0;
}

}  // namespace

void Cluster::fail_reads() {
    Machine& machine = *any_post().machine;
    if (!persistent_) return;
    if (random_.one_in(3)) {
        machine.fail_all_reads(true);
        agenda_.in(up_to(seconds(25)), [&machine] { machine.fail_all_reads(false); });
    } else if (&machine != posts_[unlucky_]->machine.get()) {
        if (machine.fail_sector(false)) agenda_.in(up_to(sector_error_most), [&machine] { machine.mend_sectors(); });
    } else if (storm_.nodes > 1 && machine.fail_sector(true)) {
        model_->disk_lost();
    }
}

/// Reads a key on a node. If that fails, the node must already report a problem.
void Cluster::check_read_warning() {
    const Machine& machine = *any_post().machine;
    if (!machine.up()) return;
    const auto held = machine.held("default", swarm_.key(random_.below(swarm_.all_keys())), machine.wall());
    if (held || (held.error().code != Code::io && held.error().code != Code::corrupt)) return;
    if (machine.node()->facts().problem.empty())
        complain(kit::text(machine.name(), " reports no problem although a read has failed: ", held.error().detail));
}

/// Lets time pass on a disk that fails, and checks that the node warns for as long as it cannot read all its entries.
void Cluster::expect_warning(Machine& machine, Duration length) {
    const bool has_failed = !machine.is_scrub_clean() && !machine.can_scan();
    for (const Instant until = agenda_.now() + length; agenda_.now() < until && !wrong();) {
        if (has_failed && reports_health(machine) && !machine.can_scan())
            complain(machine.name() + " reports no problem although its disk fails reads");
        agenda_.run(agenda_.now() + milliseconds(500));
    }
}

void Cluster::expect_kept(Machine& machine, Duration length) {
    const std::uint64_t discarded = machine.discarded_blocks();
    expect_warning(machine, length);
    if (machine.discarded_blocks() != discarded) complain(machine.name() + " has discarded a block that it must keep");
}

/// Waits until the node reports no problem. From that moment, it must be able to read all that its replicas hold.
void Cluster::expect_recovery(Machine& machine, Duration within) {
    const Instant until = agenda_.now() + within;
    // A sector can span two blocks, so a second scrub may find another one.
    while (!wrong() && !(reports_health(machine) && machine.is_scrub_clean())) {
        if (until < agenda_.now())
            return complain(kit::text(machine.name(), " has not recovered from read errors after ",
                                      within.us / 1'000'000, " s: ", machine.node()->facts().problem));
        agenda_.run(agenda_.now() + milliseconds(500));
    }
    for (const Place& place : places())
        if (const std::string what = wrong() ? std::string() : difference(place); !what.empty())
            complain(kit::text(machine.name(), " reports no problem after read errors, but ", what));
}

/// Strikes one node of the quiet cluster with each kind of error in turn. No client reads, so nothing but the node's
/// own repair can bring the data back.
void Cluster::check_read_errors() {
    Machine& machine = *serving()[random_.below(serving().size())]->machine;
    if (!persistent_ || !machine.is_scrub_clean()) return;

    machine.fail_all_reads(true);
    expect_kept(machine, seconds(150));
    machine.fail_all_reads(false);
    expect_recovery(machine, seconds(30));

    if (wrong() || !machine.fail_sector(false)) return;
    expect_kept(machine, sector_error_most);
    machine.mend_sectors();
    expect_recovery(machine, seconds(30));

    if (wrong() || !machine.fail_sector(true) || machine.is_scrub_clean()) return;
    if (reports_health(machine)) return complain(machine.name() + " reports no problem after a scrub has failed");
    expect_warning(machine, seconds(60));
    if (!machine.node()->facts().needs_new_disk && machine.discards_blocks())
        return expect_recovery(machine, repaired_within);
    // No other node has the data, or the engine cannot discard a block. The data returns if the sector does.
    expect_kept(machine, seconds(60));
    machine.mend_sectors();
    expect_recovery(machine, repaired_within);
}

}  // namespace ashlar::sim
