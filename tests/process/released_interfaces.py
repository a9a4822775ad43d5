#!/usr/bin/python3
"""Runs the last release's tests of the CLI, the Thrift API and the HTTP API against the current CLI and nodes.

    tests/process/released_interfaces.py [--build DIR] [--jobs N] [--list] [PATTERN...]

These tests are scripts and programs that worked with that release, and use its Thrift definitions. A failure therefore means that a change
has broken the promise of docs/compatibility.md, unless the case belongs in LEFT_OUT. The release is unpacked into
build-released-interfaces (see released_tests.py).

The script reports in the Test Anything Protocol. It fails if a module has passed no test, unless PATTERN restricts the run to the cases
whose names contain it. --list prints each case, and for those that are left out, the reason.
"""

import sys

from released_tests import Report, Tree, argument_parser

RELEASE = "0.16.0"

# The modules whose subject is what a call or a command does. Those about failures of nodes and disks, packages and deployment are not here.
API = ("calls", "crdt", "feed", "frames", "groups", "http_api", "increment", "limits", "quota", "reasons", "released_phrases", "serial", "versions")
COMMANDS = ("aliases", "backup", "backup_clusters", "backup_loss", "backup_place", "bench", "cli", "cli_reasons", "cli_retries", "cli_stub",
            "configuration", "disaster_recovery", "discovery", "doctor", "export", "import", "key", "manners", "mirror", "reconcile", "rename",
            "repair", "restarts", "restore", "rights", "status", "tokens")
MODULES = ["cases_" + name for name in API + COMMANDS]

# Every case of those modules runs, unless it is listed here under the reason for leaving it out.
LEFT_OUT = {
    "It expects the API version or the OpenAPI description of its own release, to which later releases add.":
        ("cases_calls.*.test_hello_names_the_node_and_its_bounds",
         "cases_cli_reasons.Hello.test_every_connection_begins_with_the_name_and_the_api_version",
         "cases_http_api.Calls.test_the_description_and_readiness_need_no_token"),
    "It expects a failure where the command now succeeds: a lost response is retried, a DynamoDB item may have a TTL in milliseconds, and a "
    "node that has never stored anything accepts a new configuration.":
        ("cases_cli_retries.LostResponses.test_in_an_eventually_consistent_table_only_a_blind_put_is_retried_*",
         "cases_import.Files.test_a_file_that_would_be_misread_stores_nothing_*",
         "cases_configuration.Validation.test_settings_that_contradict_the_data_directory_are_refused"),
    "It expects a total of memory that left out several pools.":
        ("cases_doctor.Doctor.test_settings_that_exceed_the_memory_or_the_disk_are_reported",),
    "It tests what the CLI does for nodes before 0.3.0, which it no longer supports.":
        ("cases_cli_stub.ExitCodes.test_an_export_warns_if_the_node_is_too_old_*", "cases_cli_stub.ExitCodes.test_options_reach_the_node"),
    "It has a race, and fails if the resumed node is asked before it has learnt of the table.":
        ("cases_repair.Repair.test_a_node_of_another_epoch_is_compared_once_it_has_caught_up",),
    "It needs an installed service or the libraries' test programs, which this check does not prepare.":
        ("cases_doctor.SystemdService.*", "cases_quota.WithLibraries.*"),
}


def main():
    given = argument_parser(__doc__).parse_args()
    report = Report()
    passed = Tree("build-released-interfaces", RELEASE, given.build).test(MODULES, LEFT_OUT, given, report)
    if given.list:
        return 0
    for module in () if given.pattern else MODULES:
        if not any(case.startswith(module + ".") for case in passed):
            report.add(False, "%s: no case of %s has passed" % (RELEASE, module))
    return report.end()


if __name__ == "__main__":
    sys.exit(main())
