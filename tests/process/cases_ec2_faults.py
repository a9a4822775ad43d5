"""The autoscaler's scripts for clouds meet failed calls, kills, stale look-ups and rivals. These cases need neither AWS nor moto."""

import base64
import fnmatch
import io
import itertools
import json
import os
import random
import re
import shlex
import subprocess
import tarfile
import textwrap
import time
import unittest
from unittest import mock

from harness import ASHLAR, ASHLARD, PATIENCE_S, ROOT, Workspace, clean_environment, manual_section, plugin_directory
from simulated_aws import CallFailed, Killed, SimulatedAws, refusal  # This import also makes the package ec2 importable.

from ec2 import Failure, launch_record, machine
from ec2.settings import read_settings

SCRIPTS = os.path.join(ROOT, "packaging", "autoscale")
KEY = "-----BEGIN PGP PUBLIC KEY BLOCK-----\n\nbWFkZSB1cA==\n-----END PGP PUBLIC KEY BLOCK-----\n"


class Configured(unittest.TestCase):
    """Provides a CA and the manual's settings file."""

    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)
        os.mkdir(self.workspace.file("bin"))
        os.symlink(ASHLAR, self.workspace.file("bin/ashlar"))
        self.enterContext(mock.patch.dict(os.environ, PATH=self.workspace.file("bin") + ":/usr/bin:/bin"))
        self.workspace.file("ashlar.asc", KEY)
        self.config = self.configure()

    def configure(self, name="ec2.conf", ca_directory="ca", **changes):
        if not os.path.exists(self.workspace.file(ca_directory)):
            subprocess.run([ASHLAR, "cert", "init", "--cluster", "shop", "--dir", self.workspace.file(ca_directory)], check=True, capture_output=True)
        text = textwrap.dedent(re.search(r"^ *\[ec2\].*?(?=```)", manual_section("scaling_ec2", "Set it up"), re.S | re.M)[0])
        for key, value in {"ca_directory": ca_directory, "repository_key": "ashlar.asc", **changes}.items():
            text = re.sub(r"(?m)^%s = .*\n" % key, "", text).replace("[ec2]\n", "[ec2]\n%s = %s\n" % (key, value))
        return self.workspace.file(name, text)


class Simulated(Configured):
    def setUp(self):
        super().setUp()
        self.reset()

    def reset(self, **options):
        self.aws = SimulatedAws(**options)
        for module in machine, launch_record:
            self.enterContext(mock.patch.object(module, "time", self.aws.clock))
        self.enterContext(mock.patch.object(launch_record, "random", self.aws.random))

    def add(self, rack="rack1", config=None):
        return machine.Machine(read_settings(config or self.config), self.aws, "node-1").add("dc1", rack)

    def remove(self, config=None, created_after=0):
        return machine.Machine(read_settings(config or self.config), self.aws, "node-1").remove(created_after)

    def files(self):
        secret, = self.aws.secrets().values()
        with tarfile.open(fileobj=io.BytesIO(base64.b64decode(secret["Value"]))) as archive:
            return {entry.name: archive.extractfile(entry).read().decode() for entry in archive}

    def assert_one_node(self):
        """Exactly one instance is running, and the only stored files are those for that instance, its address and its zone."""
        instance, = self.aws.live()
        (name, secret), = self.aws.secrets().items()
        files = self.files()
        self.assertIn(name, instance["request"]["UserData"])
        self.assertEqual(secret["Tags"], [{"Key": "ashlar:instance", "Value": "arn:aws:ec2:eu-west-1:123456789012:instance/" + instance["id"]}])
        self.assertEqual(files["instance"], instance["id"])
        self.assertIn('peers: "%s:7313"' % instance["address"], files["node.yaml"])
        rack = re.search(r'rack: "(.*)"', files["node.yaml"])[1]
        self.assertEqual(instance["request"]["SubnetId"], read_settings(self.config).subnets[rack])
        self.assertEqual(self.aws.most_live, 1)

    def assert_nothing_left(self):
        self.assertEqual((self.aws.live(), self.aws.secrets()), ([], {}))
        self.assertFalse(os.path.exists(self.workspace.file("ca/node-node-1.pem")))

    def interrupt(self, action, then, before=lambda: None):
        """Lets `action` fail at each of its calls in each way, and runs `then` after each failure."""
        self.reset()
        before()
        first = len(self.aws.calls)
        action()
        calls = range(len(self.aws.calls) - first)
        self.assertGreater(len(calls), 4)
        faults = (Killed(), False), (Killed(), True), (refusal("RequestLimitExceeded"), False), (CallFailed("no response"), True)
        for number, fault, lag_s in itertools.product(calls, faults, (0, 200)):
            with self.subTest(call=number, fault=fault, lag_s=lag_s):
                self.reset(ec2_lag_s=lag_s, ssm_lag_s=lag_s / 20)
                before()
                self.aws.faults[len(self.aws.calls) + number] = fault
                with self.assertRaises(type(fault[0])):
                    action()
                then()


class InterruptedEc2Node(Simulated):
    def remove_everything(self):
        self.remove()
        self.assert_nothing_left()

    def test_a_repeated_add_starts_no_second_instance_in_the_same_or_another_rack(self):
        def add_again(rack):
            self.add(rack)
            self.assert_one_node()
            self.assertEqual(len(self.aws.instances), 1)

        self.interrupt(self.add, then=lambda: add_again("rack1"))
        self.interrupt(self.add, then=lambda: add_again("rack2"))

    def test_remove_finds_the_instance_of_an_interrupted_add(self):
        self.interrupt(self.add, then=self.remove_everything)

    def test_an_interrupted_remove_is_completed_by_the_next(self):
        self.interrupt(self.remove, before=self.add, then=self.remove_everything)

    def test_an_add_after_an_interrupted_remove_succeeds_only_with_a_running_instance(self):
        def add_again():
            try:
                self.add()
            except Failure:  # The terminated instance is still listed as running.
                self.aws.clock.sleep(200)
                self.add()
            self.assert_one_node()

        self.interrupt(self.remove, before=self.add, then=add_again)

    def test_a_retry_with_other_settings_adopts_the_first_instance(self):
        self.reset(ec2_lag_s=200)
        self.aws.faults["run-instances"] = Killed(), True
        self.assertRaises(Killed, self.add)
        self.aws.faults.clear()
        self.add(config=self.configure("newer.conf", packages="ashlar-server=9"))
        self.assert_one_node()

    def test_a_refused_retry_does_not_forget_the_instance_of_the_first_request(self):
        self.reset(ec2_lag_s=200)
        for fault in (CallFailed("no response"), True), (refusal("UnauthorizedOperation"), False):
            self.aws.faults["run-instances"] = fault
            self.assertRaises(CallFailed, self.add)
        self.aws.faults.clear()
        self.add("rack2")
        self.assert_one_node()

    def test_a_retry_of_the_same_request_relies_on_the_client_token_and_not_on_a_look_up(self):
        self.reset(ec2_lag_s=10 ** 6)
        self.aws.faults["run-instances"] = Killed(), True
        self.assertRaises(Killed, self.add)
        self.aws.faults.clear()
        self.add()
        self.assert_one_node()


class RivalEc2Nodes(Simulated):
    def race(self, seed, *actions):
        def late(action):
            self.aws.clock.sleep(self.aws.random.uniform(0, 12))
            return action()

        results = self.aws.clock.together(*(lambda action=action: late(action) for action in actions))
        for result in results:
            self.assertIsInstance(result, (str, Failure), "seed %d" % seed)
        return results

    def test_two_autoscalers_start_one_instance(self):
        for seed in range(60):
            with self.subTest(seed=seed):
                self.reset(ec2_lag_s=seed % 3 * 100, ssm_lag_s=seed % 5, seed=seed)
                results = self.race(seed, self.add, lambda: self.add("rack%d" % (1 + seed % 2)))
                self.assert_one_node()
                self.assertEqual(len(self.aws.instances), 1)
                self.assertIn(str, map(type, results))

    def test_an_add_that_races_with_a_remove_leaves_a_complete_node_or_nothing(self):
        outcomes = set()
        for seed in range(60):
            with self.subTest(seed=seed):
                self.reset(ec2_lag_s=seed % 3 * 100, ssm_lag_s=seed % 5, seed=seed)
                added, removed = self.race(seed, self.add, self.remove)
                self.assertIsInstance(removed, str)
                outcomes.add(len(self.aws.live()))
                if self.aws.live():
                    self.assertIsInstance(added, str)
                    self.assert_one_node()
                else:
                    self.assertEqual(self.aws.secrets(), {})
        self.assertEqual(outcomes, {0, 1})

    def test_clusters_with_the_same_node_names_keep_their_own_instances(self):
        other = self.configure("other.conf", ca_directory="other", cluster="shop2")
        self.add()
        self.add(config=other)
        self.assertEqual(len(self.aws.live()), 2)
        self.remove()
        self.assertEqual([one["tags"]["ashlar:cluster"] for one in self.aws.live()], ["shop2"])

    def test_a_second_cluster_of_the_same_name_is_refused_until_it_has_its_own_label(self):
        self.add()
        other = self.configure("other.conf", ca_directory="other")
        for action in self.add, self.remove:
            with self.assertRaisesRegex(Failure, "set a different label"):
                action(config=other)
        self.assert_one_node()
        self.add(config=self.configure("other.conf", ca_directory="other", label="staging"))
        self.assertEqual(len(self.aws.live()), 2)

    def test_a_rejected_concurrent_write_is_retried(self):
        self.aws.faults[2] = refusal("TooManyUpdates"), False
        self.add()
        self.assertEqual(self.aws.calls[2][1], "put-parameter")
        self.assert_one_node()


class Ec2NodeLifeCycle(Simulated):
    def test_adding_twice_and_removing_twice_have_no_further_effect(self):
        self.add()
        self.assert_one_node()
        self.aws.delete_parameters(list(self.aws.secrets()))  # The instance has fetched its files.
        self.add("rack2")
        self.assertEqual((len(self.aws.instances), self.aws.secrets()), (1, {}))
        self.assertEqual([self.remove(), self.remove()], ["terminated i-1 of node-1", "node-1 has no instance"])
        self.assert_nothing_left()

    def test_a_name_is_reused_more_often_than_a_parameter_keeps_versions(self):
        for number in range(1, 26):
            self.add()
            self.assert_one_node()
            self.assertEqual(self.aws.live()[0]["id"], "i-%d" % number)
            self.remove()
        self.assertGreater(len(self.aws.parameters["/ashlar/shop/launches/node-1"]), 100)
        with open(self.workspace.file("ca/issued.jsonl"), encoding="utf-8") as issued:
            addresses = json.loads(issued.readlines()[-1])["addresses"]
        self.assertEqual([one for one in addresses if one.startswith("10.")], ["10.0.1.25"])

    def test_an_instance_that_was_terminated_elsewhere_is_replaced(self):
        for later_s in 0, 7200:
            self.reset()
            self.add()
            self.aws.set_state(self.aws.instances[0], "terminated")
            self.aws.clock.sleep(later_s)
            self.add("rack2")
            self.assert_one_node()

    def test_a_zone_without_capacity_fails_and_another_zone_is_used_without_polling(self):
        self.aws.full_subnets.add("subnet-0aaa")
        with self.assertRaisesRegex(Failure, "InsufficientInstanceCapacity"):
            self.add()
        self.aws.calls.clear()
        self.add("rack2")
        self.assert_one_node()
        operations = [call[1] for call in self.aws.calls]
        self.assertEqual(operations[:operations.index("run-instances")].count("describe-instances"), 1)

    def test_add_fails_with_the_reason_if_ec2_abandons_the_launch(self):
        self.reset(ec2_lag_s=30)
        self.aws.launch_error = "Client.InvalidKMSKey.InvalidState"
        self.assertRaisesRegex(Failure, "i-1 is terminated instead of running: Client.InvalidKMSKey", self.add)
        self.assertEqual(self.aws.secrets(), {})
        self.aws.launch_error = ""
        self.add()
        self.assert_one_node()

    def test_add_fails_until_the_instance_is_listed_as_running(self):
        self.reset(ec2_lag_s=400)
        self.assertRaisesRegex(Failure, "i-1 is not listed as running", self.add)
        self.aws.clock.sleep(120)
        self.add()
        self.assert_one_node()

    def test_remove_finds_an_instance_that_was_added_while_the_clock_was_slow(self):
        self.reset(ec2_lag_s=100)
        with mock.patch.object(self.aws.clock, "time", lambda: self.aws.clock.now - 290):
            self.add()
        self.remove()
        self.assert_nothing_left()

    def test_remove_spares_a_copy_of_the_instance_and_fails_while_the_copy_has_its_tags(self):
        self.add()
        self.aws.run_instances(**{**self.aws.instances[0]["request"], "ClientToken": "restored"})
        self.assertRaisesRegex(Failure, "i-2 has this node's tags, but this script did not start it", self.remove)
        del self.aws.instances[1]["tags"]["ashlar:node"]
        self.remove()
        self.assertEqual([one["id"] for one in self.aws.live()], ["i-2"])

    def test_remove_spares_the_instance_of_another_cluster_that_has_lost_its_record(self):
        self.add()
        self.aws.parameters.clear()
        self.assertRaisesRegex(Failure, "did not start it", self.remove, self.configure("other.conf", ca_directory="other"))
        self.assertEqual(len(self.aws.live()), 1)

    def test_the_running_instance_of_a_force_removed_node_is_not_passed_off_as_a_new_one(self):
        self.add()
        self.aws.clock.sleep(7200)
        self.assertRaisesRegex(Failure, "i-1 is running, was requested 120 minutes ago", self.add)
        self.assert_one_node()
        self.aws.set_state(self.aws.instances[0], "terminated")
        self.add()
        self.assert_one_node()

    def test_a_stopped_instance_is_neither_restarted_nor_replaced_but_can_be_removed(self):
        self.add()
        self.aws.set_state(self.aws.instances[0], "stopped")
        with self.assertRaisesRegex(Failure, "i-1 is stopped"):
            self.add()
        self.assertEqual([one["states"][-1][1] for one in self.aws.instances], ["stopped"])
        self.remove()
        self.assert_nothing_left()

    def test_an_instance_that_has_lost_its_tags_is_still_found(self):
        self.add()
        self.aws.instances[0]["tags"].clear()
        self.aws.clock.sleep(1800)
        self.add()
        self.assert_one_node()
        self.remove()
        self.assert_nothing_left()

    def test_an_instance_that_has_lost_its_record_is_not_duplicated_and_can_be_removed(self):
        self.add()
        self.aws.parameters.clear()
        with self.assertRaisesRegex(Failure, "i-1 has this node's tags, but no record"):
            self.add()
        self.assertEqual(len(self.aws.live()), 1)
        self.remove()
        self.assert_nothing_left()

    def test_remove_fails_unless_the_termination_is_confirmed(self):
        self.add()
        self.aws.terminate_instances = lambda InstanceIds: {"TerminatingInstances": []}
        self.assertRaisesRegex(Failure, "did not confirm", self.remove)

    def test_the_node_accepts_its_files_and_the_user_data_holds_none_of_them(self):
        self.workspace.file("shared.yaml", "log: {level: debug}  # hush\n")
        self.add(config=self.configure(node_settings="shared.yaml"))
        files = self.files()
        os.mkdir(self.workspace.file("conf.d"))
        bundle = self.workspace.file("node.pem", files["node.pem"])
        os.chmod(bundle, 0o600)
        for name in "cluster.yaml", "node.yaml":
            self.workspace.file("conf.d/" + name, files[name].replace("/etc/ashlar/node.pem", bundle))
        main = self.workspace.file("ashlar.yaml", "node: {data_directory: %s}" % self.workspace.file("data"))
        checked = subprocess.run([ASHLARD, "--config", main, "--plugins", plugin_directory(), "--check-config"], capture_output=True, text=True,
                                 env=clean_environment(), check=False)
        self.assertEqual((checked.returncode, checked.stdout), (0, "ok\n"), checked.stderr)
        self.assertIn("hush", files["cluster.yaml"])
        request = self.aws.instances[0]["request"]
        self.assertEqual(request["InstanceInitiatedShutdownBehavior"], "terminate")
        for secret in "hush", "PRIVATE KEY", files["node.pem"].splitlines()[1]:
            self.assertNotIn(secret, request["UserData"])

    def test_the_files_are_encrypted_with_the_configured_key_or_else_with_that_of_the_account(self):
        for config, key in (self.config, "alias/shop-nodes"), (self.configure("shared.conf", kms_key=""), "alias/aws/ssm"):
            self.reset()
            self.add(config=config)
            name, = self.aws.secrets()
            self.assertEqual([version["KeyId"] for version in self.aws.parameters[name]], [key])

    def test_wrong_settings_start_no_instance(self):
        self.workspace.file("private.asc", KEY + KEY.replace("PUBLIC", "PRIVATE"))
        self.workspace.file("large.yaml", random.Random(1).randbytes(4000).hex())
        for changes, expected in (({"repository": "https://ann:secret@example.com"}, "without credentials"), ({"seeds": ""}, "must set seeds"),
                                  ({"repository_key": "private.asc"}, "only the repository's public key"), ({"label": "sho*"}, "label in"),
                                  ({"regoin": "eu-west-1"}, "unknown settings: regoin"), ({"node_settings": "large.yaml"}, "fit into a parameter"),
                                  ({"kms_key": "my key"}, "kms_key in")):
            with self.subTest(changes), self.assertRaisesRegex(Failure, expected):
                self.add(config=self.configure("wrong.conf", **changes))
        self.assertRaisesRegex(Failure, "no subnet for rack 'rack9'", self.add, "rack9")
        os.remove(self.workspace.file("ca/authority.key"))
        self.assertRaisesRegex(Failure, "authority.key must exist", self.add)
        self.assertEqual(self.aws.instances, [])

    def test_the_policies_of_the_manual_name_every_call_and_its_parameter(self):
        def allows(policy, service, operation, request):
            action = service + ":" + operation.title().replace("-", "")
            names = request.get("Names") or [request.get("Name")]
            return any(action in ([one["Action"]] if isinstance(one["Action"], str) else one["Action"]) and (
                service != "ssm" or fnmatch.fnmatchcase("arn:aws:ssm:r:1:parameter" + names[0], one["Resource"])) for one in policy["Statement"])

        autoscaler, node = map(json.loads, re.findall(r"```json\n(.*?)```", manual_section("scaling_ec2", "IAM policies"), re.S))
        self.add()
        name, = self.aws.secrets()
        self.remove()
        self.assertEqual([call[:2] for call in self.aws.calls if not allows(autoscaler, *call)], [])
        calls = re.findall(r"\baws (ec2|ssm) ([\w-]+)", self.aws.instances[0]["request"]["UserData"])
        self.assertEqual([allows(node, *call, {"Name": name}) for call in calls], [True] * 3)


class Ec2UserData(Simulated):
    def test_the_setup_finishes_although_an_earlier_attempt_has_deleted_the_parameter(self):
        self.add()
        state = self.workspace.file("state")
        os.mkdir(state)
        for name in "install_packages", "fetch_files", "instance":
            self.workspace.file("state/" + name, "i-1")
        for command, text in ("aws", '[ "$2" != delete-parameter ]'), ("ashlard", ""), ("sync", ""):
            os.chmod(self.workspace.file("bin/" + command, "#!/bin/sh\n%s\n" % text), 0o755)
        script, count = re.subn(r"(?m)^state=.*", "state=" + shlex.quote(state), self.aws.instances[0]["request"]["UserData"])
        self.assertEqual(count, 1)
        # Only the last steps may run on this machine, so the PATH offers no command that installs anything.
        for command in "cat", "touch":
            os.symlink("/bin/" + command, self.workspace.file("bin/" + command))
        subprocess.run(["/bin/sh", self.workspace.file("user-data", script), "attempt"], env={"PATH": self.workspace.file("bin")}, check=True)
        self.assertTrue(os.path.exists(state + "/done"))


class Ec2InstancesThatNeverJoined(Simulated):
    def test_an_instance_is_terminated_only_if_it_is_newer_than_the_autoscalers_request(self):
        before = self.aws.clock.time()
        self.add()
        self.aws.clock.sleep(600)
        with self.assertRaisesRegex(Failure, "older than the autoscaler's request"):
            self.remove(created_after=self.aws.clock.time())
        self.assert_one_node()
        self.remove(created_after=before)
        self.assertEqual(list(self.aws.live()), [])


class CloudScriptExitCodes(Configured):
    """Runs the scripts themselves, with commands on the PATH that fail."""

    def run_script(self, script, action, command, text, **variables):
        os.chmod(self.workspace.file("bin/" + command, "#!/bin/sh\necho \"$*\" >>%s\n%s\n" % (self.workspace.file("calls", ""), text)), 0o755)
        self.workspace.file("cloud", "key")
        done = subprocess.run([os.path.join(SCRIPTS, script), action, "--config", self.config], capture_output=True, text=True, timeout=PATIENCE_S,
                              env=clean_environment(ASHLAR_NODE="node-1", ASHLAR_RACK="rack1", CREDENTIALS_DIRECTORY=self.workspace.path, **variables),
                              check=False)
        with open(self.workspace.file("calls"), encoding="utf-8") as calls:
            return done, calls.read().splitlines()

    def test_ec2_node_fails_if_aws_fails_or_prints_no_response(self):
        throttled = "echo 'An error occurred (ThrottlingException) when calling the GetParameterHistory operation' >&2; exit 254"
        for action, (text, expected) in itertools.product(("add", "remove"), (
                (throttled, "ThrottlingException"), ("kill -9 $$", "exit code -9"), ("exit 0", "no valid response"))):
            done, calls = self.run_script("ec2-node", action, "aws", text)
            self.assertEqual((done.returncode, done.stdout, len(calls)), (1, "", 1), done.stderr)
            self.assertRegex(done.stderr, "^ec2-node: cannot %s node-1: aws ssm get-parameter-history .*%s" % (action, expected))

    def test_cloud_node_fails_if_its_search_fails(self):
        for action in "add", "remove":
            done, calls = self.run_script("cloud-node", action, "curl", "exit 22")
            self.assertEqual((done.returncode, len(calls)), (22, 1))

    def test_cloud_node_starts_a_missing_machine_and_releases_an_existing_one(self):
        for action, found, last in (("add", "[]", "--data"), ("add", '[{"id": "m7"}]', "?name=node-1"),
                                    ("remove", '[{"id": "m7"}]', "/machines/m7"), ("remove", "[]", "?name=node-1")):
            done, calls = self.run_script("cloud-node", action, "curl", "echo '%s'" % found)
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertIn(last, calls[-1])

    def test_cloud_node_deletes_a_machine_that_never_joined_only_if_it_is_known_to_be_newer_than_its_request(self):
        for created, is_deleted in ((', "created": 1000', True), (', "created": 999', False), (', "created": 1700000000000', False), ("", False),
                                    (', "created": 999, "ip": {"created": 1001}', False)):
            done, calls = self.run_script("cloud-node", "remove", "curl", "echo '{\"id\": \"m7\"%s}'" % created, ASHLAR_CREATED_AFTER="1000")
            self.assertEqual((done.returncode == 0, "DELETE" in calls[-1]), (is_deleted, is_deleted), done.stderr)

    def test_local_node_keeps_a_directory_that_is_older_than_its_request(self):
        nodes, later = self.workspace.file("nodes"), str(int(time.time()) + 3600)
        for action, created_after, code, exists in ("add", "", 0, True), ("remove", later, 1, True), ("remove", "1000", 0, False), ("remove", later, 0, False):
            done, _ = self.run_script("local-node", action, "unused", "", ASHLAR_NODES=nodes, ASHLAR_SEEDS="unused", ASHLARD="true",
                                      ASHLAR_CREATED_AFTER=created_after)
            self.assertEqual((done.returncode, os.path.isdir(os.path.join(nodes, "node-1"))), (code, exists), done.stderr)


if __name__ == "__main__":
    unittest.main()
