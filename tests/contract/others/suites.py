"""Tests the contract suites themselves: every plugin that meets its contract must pass, and every planted flaw must be found.

The examples from the template must pass as well. One resolver is also run in the simulator.

usage: suites.py KIND ASHLAR_PLUGIN_TEST MODULE...     (KIND as in CASES)
       suites.py simulated ASHLAR_SIM MODULE...
"""
from __future__ import annotations

import os
import re
import subprocess
import sys

# A case is a module, its options, and the test that must fail (for the simulator, the expected error), or None if all must pass.
Case = tuple[str, str, str | None]
# These settings make an engine based on lsm flush, compact and delete files even within a short test.
SMALL = " ".join("--set " + one for one in (
    "memtable_bytes=64KiB", "log_segment_bytes=16KiB", "log_reserve_bytes=4KiB", "block_bytes=512", "block_cache_bytes=16KiB",
    "table_bytes=16KiB", "l0_compact_tables=2", "l0_stop_tables=6", "level_base_bytes=64KiB", "level_ratio=2", "disk_reserve_bytes=0",
    "manifest_bytes=4KiB"))
CASES: dict[str, list[Case]] = {
    "examples": [(name, "", None) for name in ("by_prefix", "rack_aware", "fixed_timeout", "greatest", "sorted_map")],
    "simulated": [
        ("other", "--seeds 12 --set shows=greatest", None),
        ("other", "--seeds 12 --set shows=greatest --nodes any", None),
        ("other", "--seeds 12 --set shows=greatest --set flaw=replaces_unseen", "lost: an acknowledged value is missing"),
        ("other", "--seeds 12 --set shows=sum", "only whole numbers can be added up"),
        ("threaded", "--seeds 2", "declares own_threads"),
    ],
    "resolver": [
        *((module, "--set shows=" + way, None) for module in ("other", "replacing")
          for way in ("all", "greatest", "smallest", "earliest", "latest", "joined")),
        ("other", "--set shows=sum --promise numbers=1", None),
        ("replacing", "--set shows=sum --promise numbers=1", None),
        *(("other", f"--set shows=greatest --set flaw={flaw}", "ReadingsNameWhatIsKeptAndNotShown")
          for flaw in ("forgets_hidden", "tells_hidden")),
        *(("other", f"--set flaw={flaw}", found) for flaw, found in (
            ("wrong_tag", "EntriesHaveTheTagOfThePluginsNameAndTheFormatOfARemove"),
            ("shows_expired", "NoValueIsShownUnlessAStoredValueIsLive"),
            ("expires_late", "SettlingChangesAnEntryExactlyAtItsExpiries"),
            ("forgets_late", "AnEntryIsPurgedExactlyAfterItsEnd"))),
        ("other", "--set shows=sum --set flaw=trusts_counters --promise numbers=1", "ReadersSeeExactlyWhatNothingReplaced"),
        *(("other", f"--set shows={way} --set flaw={flaw}", found) for way in ("all", "greatest") for flaw, found in (
            ("replaces_unseen", "ReadersSeeExactlyWhatNothingReplaced"),
            ("replaces_nothing", "ReadersSeeExactlyWhatNothingReplaced"),
            ("trusts_counters", "ReadersSeeExactlyWhatNothingReplaced"),
            ("drops_hidden", "JoinIsCommutativeAssociativeAndIdempotent"),
            ("prefers_first", "JoinIsCommutativeAssociativeAndIdempotent"),
            ("stores_retries", "ARetryThroughAnotherCoordinatorIsTheSameWrite"),
            ("grows", "BlindPutsBetweenCausalOnesFoldOnceTheirActorWritesWithAContext"),
            ("forgets_early", "OnlyOldTombstonesAreForgottenAndOnlyAllTogether"),
            ("never_forgets", "OnlyOldTombstonesAreForgottenAndOnlyAllTogether"),
            ("checks_nothing", "BytesThatWereChangedAreRefusedOrJoinLikeAnyOther"))),
    ],
    "detector": [
        ("other", "--promise down_within_ms=30000", None),
        ("other", "--set patience=20min --set heartbeats=10 --promise down_within_ms=1200000", None),
        ("other", "--set patience=20min", "SilenceIsFirstSuspectThenDown"),
        ("other", "--set patience=2s", "LossOfAFifthOfAllMessagesCondemnsNobody"),
        *(("other", "--promise down_within_ms=30000 --set flaw=" + flaw, found) for flaw, found in (
            ("convicts_nobody", "ADeathIsFoundInBadWeatherToo"),
            ("keeps_convictions", "ANewIncarnationBeginsAnew"),
            ("keeps_all_witnesses", "MemoryIsBoundedByThePeers"),
            ("believes_echoes", "AnEchoOfAnOldHeartbeatIsNoLife"),
            ("believes_hearsay", "HearsayThatAPeerLivesDoesNotKeepItAlive"),
            ("has_one_reason", "WhoeverIsDownHasTwoChannelsAgainstIt"),
            ("probes_twice", "ProbesNameWatchedPeersOnlyAndOnceEach"),
            ("forgets_in_its_sleep", "ADeathIsFoundInBadWeatherToo"),
            ("blames_others_for_its_sleep", "AnObserverThatSleptConvictsNobody"))),
    ],
    "engine": [
        ("in_place", "", None),
        ("other", "", None),
        ("other", SMALL, None),
        ("other", SMALL + " --set flaw=reads_live_map", "BackgroundWorkReadsNoDataThatTheEventLoopChanges"),
        ("flawed", "--set flaw=none_but_no_checkpoints --gtest_filter=*Backup*:*Checkpoint*/flawed", None),
        ("flawed", "--set flaw=load_uses_reserve --set disk_reserve_bytes=1MiB", "FailsWithNoSpaceBeforeItUsesTheReserve"),
        ("flawed", "--set flaw=hides_stop --promise revision=4 --gtest_filter=*AFailedSync*/flawed", None),
        ("flawed", "--set flaw=none_but_no_loads --gtest_filter=*EngineLoad*/flawed", None),
        ("flawed", SMALL + " --gtest_filter=*EngineLoad*/flawed", None),
        ("flawed", "--set flaw=counts_log_twice", "ReportedDataAndLogBytesAddUpToTheDiskSpaceUsed"),
        *(("flawed", f"{SMALL} --set flaw={flaw}", found) for flaw, found in (
            ("files_elsewhere", "AtEveryCall"),
            ("files_elsewhere", "AfterACleanStopLosesNothing"),
            ("files_elsewhere", "AFlippedBitIsNeverServed"),
            ("never_purges", "EventuallyPurgesEveryTombstoneThatItMay"),
            ("never_frees", "EventuallyFreesTheSpaceOfADroppedTable"),
            ("reads_back_at_start", "IsReadTheWayARestoreReadsIt"),
            ("nested_checkpoint", "IsReadTheWayARestoreReadsIt"),
            ("late_checkpoint", "HasLaterWritesOnlyIfItIsNotDeclaredExact"),
            ("restarts_sequence", "KeepsAPrefixOfTheWritesAndNumbersNewOnesAfterIt"),
            ("hides_stop", "AFailedSyncStopsWritesForGood"),
            ("hides_full_disk", "WritesResumeWhenAFullDiskHasSpaceAgain"),
            ("stops_on_full_disk", "ASyncThatFailsForLackOfSpaceSucceedsOnceThereIsSpace"),
            ("stays_full", "WritesResumeWhenAFullDiskHasSpaceAgain"),
            ("needs_space_to_start", "StartsOnAFullDiskAndAcceptsWritesOnceThereIsSpace"),
            ("load_sorts", "RejectsEntriesThatAreUnsortedOrOutsideItsRange"),
            ("load_shows_early", "ShowsNothingBeforeTheCommitAndJoinsEverythingAfterIt"),
            ("load_is_not_durable", "AFaultAtAnyCallLeavesAllOfItOrNothing"),
            ("load_is_never_cancelled", "ARetirementAtAnyStepCancelsItForGood"),
            ("load_is_never_cancelled", "ADiscardedBlockCancelsItButNotTheNextOne"),
            ("load_is_hidden_by_update", "IsNotHiddenByAnUpdateThatWasPreparedDuringItsCommit"),
            ("load_leaves_its_file", "AnAbandonedLoadFreesItsSpaceWithoutDiskCallsOnTheEventLoop"),
            ("load_cleans_up_on_the_loop", "AnAbandonedLoadFreesItsSpaceWithoutDiskCallsOnTheEventLoop"),
            ("lists_on_the_loop", "BlockingDiskCallsHappenOnlyInBackgroundWork"))),
    ],
    "partitioner": [
        ("other", "--promise chosen=1", None),
        ("other", "--set deals=in_turn --promise moved_milli=30000", None),
        ("other", "--set deals=in_turn", "JoiningMovesLittleMoreThanItMust"),
        *(("other", "--set flaw=" + flaw, found) for flaw, found in (
            ("forgets_the_ring", "RingsAreSound"),
            ("leaves_a_gap", "RingsAreSound"),
            ("stays_at_its_epoch", "RingsAreSound"),
            ("gives_all_to_one", "SharesAreEqual"),
            ("lets_standbys_own", "StandbysOwnNothing"),
            ("differs_each_time", "IsPure"),
            ("hashes_nothing", "TokensSpreadOverTheCircle"),
            ("says_nothing", "NobodyWithCapacityIsRefusedInWords"))),
    ],
    "replicator": [
        *(("other", "--set places=" + way, None) for way in ("by_hash", "few_stand_ins", "knows_one_site")),
        *(("other", "--set flaw=" + flaw, found) for flaw, found in (
            ("differs_in_a_partition", "WalksOfGeneratedRingsAreWhole"),
            ("asks_standbys", "StandbysAreNobodysOwnersOrStandIns"),
            ("names_one_twice", "WalksNameEveryNodeOnceOwnersFirst"),
            ("places_too_few", "WalksNameEveryNodeOnceOwnersFirst"),
            ("names_owners_only", "OwnersHaveStandIns"),
            ("counts_who_is_not_there", "SmallRingsCountTheNodesThereAre"),
            ("quorums_that_miss", "LevelsCountWhatTheySay"),
            ("says_nothing", "WhatCannotBeIsRefusedWithWhatCan"),
            ("takes_no_replicas", "ReplicationsItCannotPlaceAreRefused"))),
    ],
}


def run(program: str, module: str, options: str, found: str | None) -> str:
    """Runs the suite, and describes what is wrong with its result. Returns an empty string if the result is as expected."""
    # For a flawed plugin, run only the test that must detect the flaw.
    only = [] if found is None else [f"--gtest_filter=*.{found}/*"]
    done = subprocess.run([program, module, *options.split(), "--gtest_brief=1", *only], stdin=subprocess.DEVNULL, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=600, check=False,
                          env={**os.environ, "ASHLAR_BRIEF": "1"})
    wanted = "[  FAILED  ] " if found else "[  PASSED  ] "
    # The output must contain no source locations or raw object dumps, which would mean nothing to a plugin's author.
    unclear = re.search(r"\S+\.(cc|h):\d+|\d-byte object <.*", done.stdout)
    if unclear:
        return f"{done.stdout}\n{module} {options}: the author of the plugin is told {unclear[0]}"
    if done.returncode == (1 if found else 0) and wanted in done.stdout:
        return ""
    verdict = f"{found} should fail" if found else "it should pass"
    return f"{done.stdout}\n{module} {options}: ended with {done.returncode}, but {verdict}"


def simulate(program: str, module: str, options: str, found: str | None) -> str:
    """Like run(), but runs the simulator instead of a contract suite."""
    done = subprocess.run([program, "--plugin", module, "--jobs", "2", *options.split()], stdin=subprocess.DEVNULL, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=600, check=False)
    if done.returncode in ((1, 2) if found else (0,)) and (found or " 0 failed; ") in done.stdout:
        return ""
    return f"{done.stdout}\n{module} {options}: ended with {done.returncode}, but it should {'say: ' + found if found else 'pass'}"


def main() -> int:
    kind, program, *modules = sys.argv[1:]
    by_name = {os.path.basename(path).removesuffix(".so"): path for path in modules}
    wrong = 0
    for name, options, found in CASES[kind]:
        module, = (path for stem, path in by_name.items() if stem.endswith("_" + name))
        if said := (simulate if kind == "simulated" else run)(program, module, options, found):
            print(said)
            wrong += 1
    print(f"{len(CASES[kind])} plugins, {wrong} wrong verdicts")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
