"""Tests the Debian packages in minimal root file systems: installation, the service, removal, purging, and an upgrade and downgrade
under load.

tools/package builds the packages and runs these cases with ASHLAR_PACKAGES=all. tools/check sets it to "short", which selects only
the quick cases.
"""

import contextlib
import glob
import os
import re
import shutil
import unittest

import machine
import roots
from client import *  # noqa: F403
from harness import LSM_MODULE, ROOT, Workspace, clean_environment, command_again, manual_section, wait_until
from http_api import put_and_get_with_curl
from offer import Offer
from patient_client import Client
from roots import PACKAGES, RELEASED, Root, debs, field, needed, run
from traffic import ALL, Traffic, missing

WANTED = os.environ.get("ASHLAR_PACKAGES", "no")
CONFIGURATION = "/etc/ashlar/ashlar.yaml"
LSM_OF_0_15 = os.path.join(ROOT, "build-released-0.15.0", "plugins", LSM_MODULE)


def load_tests(_loader, cases, _pattern):
    """Loads no cases unless ASHLAR_PACKAGES is set."""
    return unittest.TestSuite() if WANTED == "no" else cases


@unittest.skipIf(os.geteuid() != 0, "roots of their own need root")
class Packages(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        roots.enter_own_mounts()

    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)

    def offer(self):
        """Publishes the packages on a local web server, signed with a new key."""
        keyring = clean_environment(GNUPGHOME=self.workspace.file("gnupg"))
        os.mkdir(keyring["GNUPGHOME"], 0o700)
        self.addCleanup(run, "gpgconf", "--kill", "all", env=keyring)
        run(os.path.join(ROOT, "tools", "package"), "--repository", self.workspace.file("web/ashlar"), env=keyring)
        return Offer(self, self.workspace.file("web"))

    def serves(self, root):
        root.start()
        root.run("ashlar", "put", "greeting", "good morning")
        self.assertEqual(root.run("ashlar", "get", "greeting"), "good morning")
        self.assertEqual(root.stop(), 0)


class Installed(Packages):
    def test_the_node_serves_on_loopback_and_keeps_its_data_until_a_purge(self):
        root = Root(self.workspace)
        root.install(debs(PACKAGES, "ashlar", "ashlar-server"))
        root.start()
        root.run("ashlar", "put", "greeting", "good morning")
        self.assertEqual(root.run("ashlar", "get", "greeting"), "good morning")
        self.assertEqual(root.stop(), 0)

        edited = root.read(CONFIGURATION) + "  rack: shelf\n"
        root.write(CONFIGURATION, edited)
        root.install(debs(PACKAGES, "ashlar-server"))
        self.assertEqual(root.read(CONFIGURATION), edited)

        self.assertNotIn("/var/lib/ashlar", root.run("dpkg", "--remove", "ashlar-server"))
        self.assertFalse(os.path.exists(root.file("/usr/sbin/ashlard")))
        self.assertEqual(root.read(CONFIGURATION), edited)
        root.install(debs(PACKAGES, "ashlar-server"))
        root.start()
        self.assertEqual(root.run("ashlar", "get", "greeting"), "good morning")
        self.assertEqual(root.stop(), 0)

        said = root.run("dpkg", "--purge", "ashlar-server")
        self.assertIn("Deleting the data of this node in /var/lib/ashlar", said)
        for place in ("/var/lib/ashlar", "/etc/ashlar"):
            self.assertFalse(os.path.exists(root.file(place)), place)

    def test_the_server_installs_if_its_user_exists_without_its_group(self):
        root = Root(self.workspace)
        root.run("useradd", "--system", "--gid", "users", "ashlar")
        root.install(debs(PACKAGES, "ashlar", "ashlar-server"))
        self.serves(root)

    def test_the_server_installs_if_its_data_directory_links_to_a_disk_that_is_not_mounted(self):
        root = Root(self.workspace)
        os.symlink("/disk/ashlar", root.file("/var/lib/ashlar"))
        root.install(debs(PACKAGES, "ashlar-server"))
        self.assertEqual(os.readlink(root.file("/var/lib/ashlar")), "/disk/ashlar")
        self.assertFalse(os.path.exists(root.file("/disk")))

    def test_a_purge_succeeds_and_empties_data_directories_that_are_mount_points(self):
        root = Root(self.workspace)
        root.install(debs(PACKAGES, "ashlar-server"))
        engine = root.file("/var/lib/ashlar/engine")
        os.mkdir(engine)
        os.mkdir(root.file("/etc/ashlar/conf.d"))
        for place in (engine, root.file("/etc/ashlar/conf.d")):
            run("mount", "-t", "tmpfs", "tmpfs", place)
            self.addCleanup(run, "umount", place)
            with open(place + "/file", "w") as out:
                out.write("x")
        said = root.run("dpkg", "--purge", "ashlar-server")
        self.assertIn("were not deleted:\n/var/lib/ashlar/engine\n", said)
        self.assertIn("were not deleted:\n/etc/ashlar/conf.d\n", said)
        self.assertEqual((os.listdir(engine), os.listdir(root.file("/etc/ashlar/conf.d"))), ([], []))
        self.assertNotIn("ashlar-server", root.run("dpkg-query", "--show"))

    def test_a_purge_deletes_only_the_files_of_the_nodes(self):
        for data in "/var/lib/ashlar", "/shared":
            root = Root(self.workspace, os.path.basename(data))
            if data == "/shared":
                os.mkdir(root.file(data))
                os.symlink(data, root.file("/var/lib/ashlar"))
            root.install(debs(PACKAGES, "ashlar-server"))
            with open(os.path.join(ROOT, "kernel/host/files/node_file_names.h")) as header:
                own = re.findall(r'"([a-z.]+)"', header.read())
            self.assertIn("ledger", own)
            for name in own:
                for node in data, data + "/node-2":
                    root.write("%s/%s%s" % (node, name, "/below/file" if name in ("engine", "feed") else ""), "x")
            mounted = ["backups", "engine/backups"]
            for place in mounted:  # A bind mount has the same device number as the directory above it.
                root.write("/disk/%s/manifest" % place, "x")
                os.mkdir(root.file(data + "/" + place))
                run("mount", "--bind", root.file("/disk/" + place), root.file(data + "/" + place))
            root.write(data + "/exports/orders.jsonl", "x")
            said = root.run("dpkg", "--purge", "ashlar-server")
            self.assertIn("were not deleted:\n/var/lib/ashlar/backups\n", said)
            self.assertEqual(set(root.run("find", data, "-type", "f", "-printf", "%P ").split()),
                             {"exports/orders.jsonl", *(place + "/manifest" for place in mounted)})

    def test_every_package_that_contains_thrift_has_its_notice(self):
        packages = [deb for deb in debs(PACKAGES) if "thrift" in field(deb, "Static-Built-Using")]
        self.assertTrue(packages)
        for deb in packages:
            self.assertIn("/usr/share/doc/%s/NOTICE\n" % field(deb, "Package"), run("dpkg-deb", "--contents", deb))

    def test_purging_one_package_leaves_the_files_of_the_other(self):
        of_server = {"conf.d/node.yaml", "nodes/2.yaml", "node.pem"}
        of_operator = {"backup.key", "client-autoscale/client.key"}
        for purged, kept in ("ashlar-server", {"mirror-orders.env"}), ("ashlar", {"ashlar.yaml", *of_server}):
            root = Root(self.workspace, purged)
            root.install(debs(PACKAGES, "ashlar", "ashlar-server"))
            for name in ("mirror-orders.env", *of_server, *of_operator):
                root.write("/etc/ashlar/" + name, "x")
            root.run("chown", "--recursive", "ashlar", "/etc/ashlar")  # Operators do this when the node cannot read a file.
            root.run("dpkg", "--purge", purged)
            self.assertEqual(set(root.run("find", "/etc/ashlar", "-type", "f", "-printf", "%P ").split()), kept | of_operator, purged)

    def test_the_packages_contain_the_manual_and_the_changelog(self):
        root = Root(self.workspace)
        root.install(debs(PACKAGES, "ashlar", "ashlar-server"))
        for package in ("ashlar", "ashlar-server"):
            pages = "/usr/share/doc/%s/docs/" % package
            operators = ("install", "operations", "machines", "scaling", "backup", "tls", "access_control", "import_export", "troubleshooting",
                         "reference", "compatibility")
            named = re.findall(r"\]\(([^)#:]+\.md)", "".join(root.read("%s%s.md" % (pages, page)) for page in operators))
            self.assertIn("../CHANGELOG.md", named)
            for page in [*named, "README.md", "internals/protocols.md"]:
                self.assertTrue(os.path.exists(root.file(pages + page)), page)

    def test_the_packages_depend_on_neither_thrift_nor_qt(self):
        """Debian's Thrift library would pull in Qt, which is larger than everything else together."""
        words = ["--no-" + kind for kind in ("recommends", "suggests", "conflicts", "breaks", "replaces", "enhances")]
        found = run("apt-cache", "depends", "--recurse", *words, *needed(debs(PACKAGES, "ashlar", "ashlar-server")))
        self.assertIn("\nlibsystemd0\n", "\n" + found)
        self.assertNotRegex(found, "(?m)^lib(qt5|thrift)")

    def test_only_the_package_of_the_rocksdb_engine_brings_librocksdb(self):
        engine, = debs(PACKAGES, "ashlar-storage-engine-rocksdb")
        for deb in debs(PACKAGES):
            self.assertEqual("librocksdb" in field(deb, "Depends") or "libashlar-rocksdb" in run("dpkg-deb", "--contents", deb), deb == engine, deb)
            self.assertEqual("storage_engine_rocksdb.so" in run("dpkg-deb", "--contents", deb), deb == engine, deb)

    @unittest.skipIf(WANTED == "short", "tools/package --test prepares a root with the library")
    def test_rocksdb_works_after_installing_its_package_and_changing_one_setting(self):
        root = Root(self.workspace, over="rocksdb")
        root.install(debs(PACKAGES, "ashlar", "ashlar-server", "ashlar-storage-engine-rocksdb"))
        root.write(CONFIGURATION, root.read(CONFIGURATION) + "storage_engine: {use: rocksdb}\n")
        self.serves(root)
        self.assertTrue(os.path.exists(root.file("/var/lib/ashlar/engine/CURRENT")))

    def test_a_plugin_package_that_needs_an_unsupported_contract_cannot_be_installed(self):
        root = Root(self.workspace)
        root.install(debs(PACKAGES, "ashlar-server"))
        contracts = field(debs(PACKAGES, "ashlar-server")[0], "Provides").split(", ")
        self.assertEqual(len({name.rsplit("-", 2)[0] for name in contracts}), 5)
        by_hash = next(name for name in contracts if name.startswith("ashlar-storage-engine-a5f00a5c4734df37-"))
        for contract, is_installed in ((by_hash, True), ("ashlar-storage-engine-revision-5", True), ("ashlar-storage-engine-revision-99", False)):
            tree = self.workspace.file("plugin-" + contract)
            os.makedirs(tree + "/DEBIAN")
            with open(tree + "/DEBIAN/control", "w") as control:
                control.write("Package: ashlar-mine\nVersion: 1\nArchitecture: all\nMaintainer: me\nDescription: mine\n"
                              "Depends: %s\n" % contract)
            plugin = self.workspace.file("mine.deb")
            run("dpkg-deb", "--build", tree, plugin)
            if is_installed:
                root.install([plugin])
                root.run("dpkg", "--purge", "ashlar-mine")
            else:
                with self.assertRaisesRegex(AssertionError, "Depends: " + contract):
                    root.install([plugin])


class Service(Packages):
    def boot(self):
        reason = machine.reason_against()
        if reason:
            self.skipTest(reason)
        root = Root(self.workspace, over=None if WANTED == "short" else "systemd")
        for deb in debs(PACKAGES, "ashlar", "ashlar-server"):
            shutil.copy(deb, root.file("/root"))
        with contextlib.suppress(FileNotFoundError):
            os.remove(root.file("/usr/sbin/policy-rc.d"))  # Container images use this file to forbid starting services.
        booted = machine.Machine(root.path)
        self.addCleanup(booted.close)
        return booted

    def install(self, booted):
        done = booted("sh", "-c", "dpkg --install /root/ashlar*.deb")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertEqual(booted("systemctl", "show", "--value", "--property", "NeedDaemonReload", "ashlard").stdout, "no\n")
        return booted("systemctl", "is-active", "ashlard").stdout.strip()

    def test_an_installation_starts_the_node_unless_it_was_stopped(self):
        booted = self.boot()
        self.assertEqual(self.install(booted), "active")
        first = booted("systemctl", "show", "--value", "--property", "MainPID", "ashlard").stdout
        self.assertEqual(self.install(booted), "active")
        self.assertNotEqual(booted("systemctl", "show", "--value", "--property", "MainPID", "ashlard").stdout, first)
        booted("systemctl", "stop", "ashlard")
        self.assertEqual(self.install(booted), "inactive", "an upgrade")
        booted("systemctl", "start", "ashlard")
        self.assertEqual(self.install(booted), "active", "the note of the last upgrade counts no more")

        # A node that is running is restarted by an upgrade even if its unit is disabled.
        booted("systemctl", "disable", "ashlard")
        self.assertEqual(self.install(booted), "active")

        def starts():
            return booted("journalctl", "--unit", "ashlard", "--output", "cat").stdout.count("ready: ")
        wait_until("the journal to have the last start", lambda: starts() >= 5)
        self.assertEqual(starts(), 5, "one start for each time")
        booted("systemctl", "enable", "ashlard")

        # A node that failed to start is started again, because the new version may succeed.
        booted.write("/etc/ashlar/conf.d/x.yaml", "no_such: {thing: 1}\n")
        self.assertEqual(self.install(booted), "failed")
        booted("rm", "/etc/ashlar/conf.d/x.yaml")
        self.assertEqual(self.install(booted), "active")

        booted("dpkg", "--remove", "ashlar-server")
        self.assertNotEqual(booted("systemctl", "is-active", "ashlard").stdout, "active\n")
        self.assertEqual(self.install(booted), "active", "anew, with the data and configuration that stayed")

    def test_the_service_serves_the_http_api_once_it_is_enabled_as_the_manual_says(self):
        booted = self.boot()
        self.assertEqual(self.install(booted), "active")
        address = re.search(r"set `listen.api` to `(\S+)`", manual_section("http_api", "The HTTP API"))[1]
        with self.assertRaisesRegex(AssertionError, "Failed to connect"):
            put_and_get_with_curl(booted.first, "http://" + address, "none")

        booted.write("/etc/ashlar/conf.d/api.yaml", "listen: {api: '%s'}\n" % address)
        for command in ("systemctl", "restart", "ashlard"), ("ashlar", "token", "create", "shop"):
            done = command_again(lambda: booted(*command))
            self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(put_and_get_with_curl(booted.first, "http://" + address, done.stdout.strip()), "tea")
        self.assertEqual(booted("ashlar", "get", "ann").stdout, "tea")

    def test_a_masked_service_is_not_started_by_the_installation(self):
        booted = self.boot()
        command = re.search(r"^ +sudo (systemctl mask \S+)$", manual_section("install", "Install a node"), re.M).group(1)
        self.assertEqual(booted(*command.split()).returncode, 0)
        self.assertEqual(self.install(booted), "inactive")
        self.assertIn("--read-backup", booted("ashlard", "--help").stdout)


class PackageScript(unittest.TestCase):
    def test_building_one_package_format_keeps_the_packages_of_the_other_format(self):
        """Runs tools/package itself, with stubs of the build tools that only create the files."""
        workspace = Workspace()
        self.addCleanup(workspace.close)
        for directory in ("tools", "packaging/rpm", "packaging/portable", "bin", "build"):
            os.makedirs(workspace.file(directory))
        shutil.copy(os.path.join(ROOT, "tools", "package"), workspace.file("tools/package"))
        made = {"tools/setup": "", "packaging/layout.py": 'mkdir -p "$1"; echo "$2" >version', "bin/lintian": "", "bin/rpmlint": "",
                "packaging/portable/target.py": "echo True", "bin/meson": "echo '{\"version\": \"1.2\"}'", "bin/rpmbuild": "touch build-packages/ashlar-1.2-1.x86_64.rpm",
                "bin/dpkg-buildpackage": "touch ../ashlar_1.2_amd64.deb ../ashlar_1.2_amd64.changes"}
        for name, script in made.items():
            os.chmod(workspace.file(name, "#!/bin/sh\n%s\n" % script), 0o755)
        os.mkdir(workspace.file("build-packages"))
        workspace.file("build-packages/ashlar_1.1_amd64.deb", "old")
        workspace.file("build-packages/ashlar-1.1-1.x86_64.rpm", "old")
        for kind, rpm in (("--deb", "1.1"), ("--rpm", "1.2"), ("--deb", "1.2")):
            run(workspace.file("tools/package"), kind, env=clean_environment(PATH=workspace.file("bin") + ":" + os.environ["PATH"]))
            there = {name for name in os.listdir(workspace.file("build-packages")) if name.endswith((".deb", ".rpm"))}
            self.assertEqual(there, {"ashlar_1.2_amd64.deb", "ashlar-%s-1.x86_64.rpm" % rpm}, kind)

        environment = clean_environment(PATH=workspace.file("bin") + ":" + os.environ["PATH"])
        run(workspace.file("tools/package"), "--revision", "7", "--deb", env=environment)
        with open(workspace.file("version")) as version:
            self.assertEqual(version.read(), "1.2+7\n")
        for words in ["--revision"], ["--revision", "--deb"], ["--revision", "1-2"]:
            with self.assertRaisesRegex(AssertionError, "needs a positive number"):
                run(workspace.file("tools/package"), *words, env=environment)


@unittest.skipIf(WANTED == "short", "tools/package --test runs it")
class AptRepository(Packages):
    def test_apt_installs_the_packages_from_a_web_server_with_the_commands_of_the_manual(self):
        root = Root(self.workspace, over="curl")
        os.remove(root.file("/etc/apt/sources.list"))  # Debian's mirrors are not reachable from the tests.
        root.write("/etc/apt/apt.conf.d/no-terminal", 'Dpkg::Use-Pty "false";\n')
        said = root.run("bash", "-ec", self.offer().lines("apt install"))
        self.assertNotRegex(said, "(?m)^[WE]: ")
        self.serves(root)


@unittest.skipIf(WANTED == "short", "tools/package --test runs it")
class PluginTemplate(Packages):
    def test_the_plugin_template_builds_into_a_package_that_the_server_loads(self):
        """The plugin is built in a root file system that has only ashlar-dev and the tools that it recommends."""
        root = Root(self.workspace, over="author")
        root.install(debs(PACKAGES, "ashlar-dev"))
        root.run("cp", "-r", "/usr/share/ashlar/template", "/root/plugin")
        # The build also runs the contract suite.
        root.run("sh", "-c", "cd /root/plugin && dpkg-buildpackage --build=binary --no-sign 2>&1")
        plugin, = glob.glob(root.file("/root/ashlar-failure-detector-fixed-timeout_1.0.0_*.deb"))
        mine = self.workspace.file("mine.deb")
        shutil.copy(plugin, mine)

        root = Root(self.workspace, "server")
        with self.assertRaisesRegex(AssertionError, "Depends: ashlar-failure-detector-"):
            root.install([mine])
        root.install([*debs(PACKAGES, "ashlar-server"), mine])
        root.write("/etc/ashlar/conf.d/mine.yaml", "failure_detector: {use: fixed_timeout}\n")
        root.start()
        self.assertIn("using fixed timeouts", root.log())
        self.assertEqual(root.stop(), 0)


class CppLibraryPackage(Packages):
    def test_the_cpp_example_builds_with_its_package_alone(self):
        """The root file system has neither Thrift nor Boost headers, unless ASHLAR_PACKAGES is "short"."""
        root = Root(self.workspace, over=None if WANTED == "short" else "application")
        root.install(debs(PACKAGES, "libashlar-client-dev", "ashlar", "ashlar-server"))
        shutil.copytree(os.path.join(ROOT, "docs", "examples", "cpp"), root.file("/root/cart"))
        root.run("sh", "-ec", "cd /root/cart; g++ -std=c++20 cart.cc $(pkg-config --cflags --libs ashlar-client) -o cart; "
                              "cmake -B build -G Ninja; cmake --build build")
        root.start()
        for program in ("/root/cart/cart", "/root/cart/build/cart"):
            self.assertEqual(root.run(program), "ann/cart: tea and milk\n")
        self.assertEqual(root.stop(), 0)


@unittest.skipIf(WANTED == "short", "tools/package --test runs it")
class Systemd(Packages):
    def test_an_upgrade_restarts_the_node_exactly_once_with_a_clean_shutdown(self):
        reason = machine.reason_against()
        if reason:
            self.skipTest(reason)
        released, today = debs(RELEASED), debs(PACKAGES, "ashlar", "ashlar-server")
        root = Root(self.workspace, over="systemd")
        for name, packages in (("released", released), ("today", today)):
            os.makedirs(root.file("/root/" + name))
            for deb in packages:
                shutil.copy(deb, root.file("/root/" + name))
        booted = machine.Machine(root.path)
        self.addCleanup(booted.close)

        def does(*words):
            done = booted(*words)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            return done.stdout

        def serves():
            return "ready: " in does("journalctl", "--unit", "ashlard", "--output", "cat")

        def starts():
            return does("journalctl", "--unit", "ashlard", "--output", "cat").count("ready: ")

        install = "DEBIAN_FRONTEND=noninteractive apt-get install --yes -o Dpkg::Use-Pty=false /root/%s/*.deb"
        does("sh", "-c", install % "released")
        wait_until("the service to serve after its installation", serves)
        does("ashlar", "put", "greeting", "good morning")
        does("sh", "-c", install % "today")
        self.assertEqual(does("systemctl", "is-active", "ashlard"), "active\n")
        wait_until("the journal to have the second start", lambda: starts() >= 2)
        self.assertEqual(starts(), 2, "once more")
        self.assertIn("the last shutdown was clean", does("journalctl", "--unit", "ashlard", "--output", "cat"))
        self.assertEqual(does("ashlar", "get", "greeting"), "good morning")
        does("dpkg", "--remove", "ashlar-server")
        self.assertNotEqual(booted("systemctl", "is-active", "ashlard").returncode, 0)
        self.assertTrue(os.path.exists(root.file("/var/lib/ashlar/ledger")))


@unittest.skipIf(WANTED == "short", "tools/package --test runs it")
class Upgrade(Packages):
    long = True

    def node(self, number):
        """Installs one of three nodes on its own loopback address, with the released packages."""
        root = Root(self.workspace, "n%d" % (number + 1), over="released")
        address = "127.0.0.%d" % (number + 1)
        root.write("/etc/ashlar/conf.d/cluster.yaml", """
cluster: {name: shop, seeds: "127.0.0.1:7314,127.0.0.2:7314", initial_size: 3}
node: {name: n%d}
listen: {clients: "%s:7311", admin: "%s:7312", peers: "%s:7313", background: "%s:7314"}
""" % (number + 1, address, address, address, address))
        root.install(self.released)
        return root

    def settled(self, nodes):
        """Waits until all nodes are up and no hints are pending, as the manual advises before the next restart."""
        for number in range(len(nodes)):
            with Operator(7312, "127.0.0.%d" % (number + 1)) as operator:
                wait_until("a settled cluster", lambda: self.is_settled(operator.status(admin.StatusRequest())))

    @staticmethod
    def is_settled(status):
        return status.epoch > 0 and len(status.nodes) == 3 and all(
            node.state == "alive" and node.hints_owed == 0 for node in status.nodes)

    def test_a_rolling_upgrade_and_downgrade_of_the_packages_under_load_loses_no_write(self):
        self.released = debs(RELEASED)
        today = debs(PACKAGES, "ashlar", "ashlar-server")
        nodes = [self.node(number) for number in range(3)]
        for node in nodes:
            node.launch()
        for node in nodes:
            node.wait_ready()
        self.settled(nodes)
        endpoints = ["127.0.0.%d:7311" % (number + 1) for number in range(3)]
        traffic = Traffic([lambda at=at: contextlib.closing(Client(endpoints[at:] + endpoints[:at])) for at in range(3)], "upgrade")

        def turn(node, packages, keep_disk_format):
            """Installs the packages while the node runs and then restarts it once, as the package scripts would."""
            node.install(packages)
            if keep_disk_format:  # The packaged module would migrate the SSTables, and so prevent the downgrade.
                installed, = glob.glob(node.file("/usr/lib/*/ashlar/plugins/" + LSM_MODULE))
                os.remove(installed)
                shutil.copyfile(LSM_OF_0_15, installed)
                os.chmod(installed, 0o644)
            self.assertEqual(node.stop(), 0)
            node.start()
            self.settled(nodes)
            count = len(traffic.acknowledged)
            wait_until("more writes", lambda: len(traffic.acknowledged) > count + 50 or traffic.errors)

        try:
            for packages, keep_disk_format in (today, True), (self.released, False), (today, False):
                for node in nodes:
                    turn(node, packages, keep_disk_format)
                    self.assertEqual(node.run("ashlard", "--version").split()[1], field(packages[0], "Version").split("+")[0])
        finally:
            traffic.join()
        self.assertEqual(traffic.errors[:5], [])
        self.whole(traffic.acknowledged)

    def whole(self, keys):
        for number in range(3):
            with Store(7311, host="127.0.0.%d" % (number + 1)) as store:
                wait_until("all keys at all three", lambda: not missing(store, keys, ALL))


if __name__ == "__main__":
    unittest.main()
