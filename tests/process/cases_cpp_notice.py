"""The Debian package of the C++ library declares that it contains Thrift. Only the packaging steps that need no build are run."""

import os
import pathlib
import shutil
import subprocess
import unittest

from harness import PATIENCE_S, ROOT, Workspace, clean_environment

PACKAGE = "libashlar-client-dev"


@unittest.skipUnless(shutil.which("dh_gencontrol") and shutil.which("make"), "needs debhelper")
class ThriftNotice(unittest.TestCase):
    def test_the_debian_package_includes_the_thrift_notice_and_names_the_thrift_version(self):
        with Workspace() as workspace:
            tree = pathlib.Path(workspace.file("source"))
            shutil.copytree(os.path.join(ROOT, "packaging", "debian"), tree / "debian")
            shutil.copytree(os.path.join(ROOT, "packaging", "client"), tree / "packaging/client")
            maintainer = "Nobody <nobody@ashlar.example>"
            (tree / "debian/control").write_text((tree / "debian/control").read_text().replace("@MAINTAINER@", maintainer))
            (tree / "debian/changelog").write_text("ashlar (1) unstable; urgency=medium\n\n  * None.\n\n -- %s  Thu, 01 Jan 2026 00:00:00 +0000\n" % maintainer)
            (tree / "debian/contracts").write_text("")
            environment = clean_environment(ASHLAR_BUILD="unused", DH_OPTIONS="-p" + PACKAGE, DEB_RULES_REQUIRES_ROOT="no")
            for command in ["dh_installdocs"], ["make", "-f", "debian/rules", "override_dh_gencontrol"]:
                done = subprocess.run(command, cwd=tree, env=environment, capture_output=True, text=True, timeout=PATIENCE_S)
                self.assertEqual(done.returncode, 0, done.stderr)
            package = tree / "debian" / PACKAGE
            self.assertRegex((package / "DEBIAN/control").read_text(), r"(?m)^Static-Built-Using: thrift \(= \d[^)]*\)$")
            for name in "NOTICE", "copyright":
                self.assertRegex((package / "usr/share/doc" / PACKAGE / name).read_text(), "(?s)Apache Software Foundation.*Apache")
