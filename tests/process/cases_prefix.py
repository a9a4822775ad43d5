"""The files of `meson install` work after being moved, and a plugin project can use the contracts as a Meson subproject."""

import json
import os
import shutil
import subprocess
import unittest

from client import GetRequest, PutRequest, Store
from harness import BUILD, PATIENCE_S, ROOT, SANITIZER, Cli, Workspace, clean_environment, wait_until

BUILD_TARGET = "package"  # tools/test NAME builds everything that is installed first.
TEMPLATE = os.path.join(ROOT, "interfaces", "template")
KINDS = ("partitioner", "replicator", "failure_detector", "conflict_resolver", "storage_engine")


@unittest.skipIf(SANITIZER != "none", "the plain build is what is installed")
class Prefix(unittest.TestCase):
    long = True  # run.py starts long classes first.

    def setUp(self):
        self.workspace = Workspace()
        self.addCleanup(self.workspace.close)

    def run_all(self, *commands, **environment):
        for command in commands:
            done = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                                  env=clean_environment(**environment), timeout=10 * PATIENCE_S)
            self.assertEqual(done.returncode, 0, "%s\n%s" % (" ".join(command), done.stdout))
        return done.stdout

    def test_a_moved_installation_still_serves_and_builds_plugins(self):
        staged, prefix = self.workspace.file("staged"), self.workspace.file("elsewhere/ashlar")
        # Wait for the build, because tools/test starts the tests once the programs exist and builds the other targets meanwhile.
        listed = json.loads(self.run_all(["meson", "introspect", "--installed", BUILD]))
        targets = json.loads(self.run_all(["meson", "introspect", "--targets", BUILD]))
        linked = {one["filename"][0] for one in targets if one["type"] in ("executable", "shared module", "shared library")}
        # The linker creates its output at once, but makes it executable only when it is complete.
        wait_until("all that is installed to be built", lambda: all(os.access(path, os.X_OK if path in linked else os.F_OK) for path in listed),
                   15 * PATIENCE_S)
        self.run_all(["meson", "install", "-C", BUILD, "--no-rebuild", "--quiet", "--destdir", staged])
        programs, = [path for path, folders, _ in os.walk(staged) if "sbin" in folders]
        os.makedirs(os.path.dirname(prefix))
        os.rename(programs, prefix)
        libraries = next(path for path, folders, _ in os.walk(prefix) if "pkgconfig" in folders)

        installed = {"PATH": prefix + "/bin:" + os.environ["PATH"], "PKG_CONFIG_PATH": libraries + "/pkgconfig"}
        # Choose simulator seeds with few ring changes. Those take minutes, because the template's partitioner divides the ring into
        # many ranges.
        few_seeds = "--seed 2 --seeds 4"
        for kind in KINDS:
            project = self.workspace.file(kind)
            test = ["meson", "test", "-C", project + "/build", "--print-errorlogs", "--timeout-multiplier", "10"]
            self.run_all([prefix + "/share/ashlar/template/create", kind, "my_own", project],
                         ["meson", "setup", "--buildtype=plain", project + "/build", project], ["ninja", "-C", project + "/build"],
                         [*test, "contract"], [*test, "simulation", "--test-args", few_seeds],
                         ["meson", "install", "-C", project + "/build"], **installed, ASHLAR_BRIEF="1")
            self.assertTrue(os.path.exists(os.path.join(libraries, "ashlar", "plugins", kind + "_my_own.so")))
            if shutil.which("dh_gencontrol"):
                self.check_package(kind, project, installed)

        # The server must find its plugins without plugins.directory.
        daemon = self.workspace.daemon(**{kind + "__use": "my_own" for kind in KINDS})
        del daemon.settings["plugins.directory"]
        daemon.command[0] = prefix + "/sbin/ashlard"
        daemon.start()
        self.assertIn("using fixed timeouts", daemon.log())
        cli = Cli(daemon)
        self.assertEqual(cli("put", "greeting", "good morning").returncode, 0)
        said = self.run_all([prefix + "/bin/ashlar", "get", "greeting", "-e", daemon.endpoint])
        self.assertEqual(said, "good morning")
        with Store(daemon.client_port) as store:
            for bid in (b"0980", b"1250", b"0990"):
                store.put(PutRequest(table="default", key=b"lot-7:bid", value=bid))
            self.assertEqual([bid.value for bid in store.get(GetRequest(table="default", key=b"lot-7:bid")).values], [b"1250"])

    def check_package(self, kind, project, installed):
        """Asserts that the package depends on the contract of the plugin's kind, and on no other."""
        name = "ashlar-%s-my-own" % kind.replace("_", "-")
        staged = os.path.join(project, "debian", name, "usr/lib/here/ashlar/plugins")
        os.makedirs(staged)
        shutil.copy(os.path.join(project, "build", kind + "_my_own.so"), staged)
        contract = self.run_all(["pkg-config", "--variable=" + kind, "ashlar-plugin"], **installed).strip()
        self.run_all(["make", "-C", project, "-f", "debian/rules", "override_dh_gencontrol"], **installed)
        with open(os.path.join(project, "debian", name, "DEBIAN", "control"), encoding="utf-8") as control:
            self.assertIn("Depends: %s\n" % contract, control.read())

    def test_invalid_arguments_of_the_template_script_are_refused(self):
        for words, said in ((["detector", "mine"], "unknown kind detector: use partitioner, "),
                            (["replicator", "My-own"], "the name 'My-own' must begin with a letter"),
                            (["replicator"], "KIND and NAME are required"), (["replicator", "mine", self.workspace.path], "exists")):
            done = subprocess.run([TEMPLATE + "/create", *words], capture_output=True, text=True, timeout=PATIENCE_S, cwd=self.workspace.path)
            self.assertEqual(done.returncode, 2)
            self.assertIn(said, done.stderr)
        self.assertFalse(os.path.exists(self.workspace.file("mine")))

    def test_a_plugin_project_can_get_the_contracts_as_a_git_subproject(self):
        project = self.workspace.file("plugin")
        shutil.copytree(TEMPLATE, project)  # The template is a complete project.
        os.mkdir(project + "/subprojects")
        with open(project + "/subprojects/ashlar.wrap", "w") as wrap:
            wrap.write("[wrap-git]\nurl = file://%s\nrevision = HEAD\n[provide]\ndependency_names = ashlar-plugin\n" % ROOT)
        # Hide the server's dependencies, which a plugin must not need.
        self.run_all(["meson", "setup", "--buildtype=plain", project + "/build", project], ["ninja", "-C", project + "/build"],
                     PKG_CONFIG_LIBDIR="/nowhere", CMAKE_PREFIX_PATH="/nowhere")
        self.assertTrue(os.path.exists(os.path.join(project, "build", "failure_detector_fixed_timeout.so")))


if __name__ == "__main__":
    unittest.main()
