"""Runs the packages and the tarball of a portable build on other systems than the one that built them. See cases_packages.py."""

import glob
import os
import re
import shutil
import unittest

import oldest
from cases_packages import WANTED, Packages, load_tests  # noqa: F401
from harness import ROOT
from roots import NEWER, PACKAGES, Root, debs, field, run

TARBALLS = glob.glob(PACKAGES + "/ashlar-*-linux-*.tar.gz")
PLACE = "/tmp/my downloads"


@unittest.skipUnless(TARBALLS, "the build is not portable")
class Portable(Packages):
    def unpack(self, root):
        """Unpacks the tarball as an unprivileged user with a permissive umask, and returns its directory in the root."""
        os.mkdir(root.file(PLACE))
        os.chown(root.file(PLACE), oldest.NOBODY, oldest.NOBODY)
        run("sh", "-c", 'exec <"$0" && umask 0 && cd "$1" && setpriv --reuid=$2 --regid=$2 --clear-groups tar --extract --gzip',
            TARBALLS[0], root.file(PLACE), str(oldest.NOBODY))
        name, = os.listdir(root.file(PLACE))
        return PLACE + "/" + name

    def plays(self, root, ashlar, *options):
        playground = oldest.Playground(self, root, ashlar, *options)
        self.assertEqual(playground.put_and_get(), "good morning")
        return playground


class Contents(Portable):
    def test_the_tarball_serves_a_tls_cluster_from_any_directory_without_root(self):
        root = Root(self.workspace)
        self.assertEqual(self.plays(root, self.unpack(root) + "/bin/ashlar").stop(), 0)

    @unittest.skipUnless(shutil.which("cmake"), "needs cmake")
    def test_cmake_finds_the_library_in_the_tarball_without_debians_directories(self):
        run("tar", "--extract", "--file", TARBALLS[0], "--directory", self.workspace.path)
        tree, = glob.glob(self.workspace.file("ashlar-*-linux-*"))
        with open(self.workspace.file("CMakeLists.txt"), "w") as project:
            project.write("cmake_minimum_required(VERSION 3.16)\nproject(trial CXX)\nunset(CMAKE_LIBRARY_ARCHITECTURE)\n"
                          "find_package(ashlar-client REQUIRED)\nlist(GET ASHLAR_CLIENT_INCLUDE_DIRS 0 searched_first)\n"
                          'file(WRITE found "${searched_first}/ashlar/client.h;${pkgcfg_lib_ASHLAR_CLIENT_ashlar-client}")\n')
        run("cmake", "-G", "Ninja", "-S", self.workspace.path, "-B", self.workspace.file("build"), "-DCMAKE_PREFIX_PATH=" + tree)
        header, library = run("cat", self.workspace.file("found")).split(";")
        self.assertTrue(os.path.samefile(header, tree + "/include/ashlar/client.h"))
        self.assertEqual([library], glob.glob(tree + "/lib/*/libashlar-client.a"))

    def test_the_debian_packages_need_only_the_libraries_of_every_supported_system(self):
        for deb in debs():
            run("dpkg-deb", "--extract", deb, self.workspace.file("unpacked"))
        run(os.path.join(ROOT, "packaging", "portable", "requirements.py"), "check", self.workspace.file("unpacked"))
        self.assertEqual(field(debs(PACKAGES, "ashlar-server")[0], "Depends"),
                         "adduser, libc6 (>= 2.34), libgcc-s1 (>= 11), libssl3 (>= 3.0.0), libstdc++6 (>= 11), libsystemd0")

    def test_a_debian_package_declares_its_libraries_with_their_versions_and_licences(self):
        server, = debs(PACKAGES, "ashlar-server")
        version = run("dpkg-query", "--show", "--showformat=${source:Version}", "libzmq3-dev")
        self.assertIn("zeromq3 (= %s)" % version, field(server, "Static-Built-Using"))
        run("dpkg-deb", "--extract", server, self.workspace.file("unpacked"))
        licences = self.workspace.file("unpacked/usr/share/doc/ashlar-server/licences/")
        self.assertRegex(run("cat", licences + "README"), r"zeromq +4\.3\.4 +LGPL-3.0-or-later +zeromq3 " + re.escape(version))
        self.assertIn("As a special exception", run("zcat", licences + "zeromq.txt.gz"))


@unittest.skipIf(WANTED == "short", "tools/package --test runs it")
class Debian13(Portable):
    def test_the_packages_install_and_serve_with_either_storage_engine(self):
        root = Root(self.workspace, base=NEWER)
        self.assertIn('VERSION_ID="13"', root.read("/usr/lib/os-release"))
        root.install(debs(PACKAGES, "ashlar", "ashlar-server", "ashlar-storage-engine-rocksdb"))
        self.serves(root)
        self.plays(root, "/usr/bin/ashlar", "--set", "storage_engine.use=rocksdb")

    def test_a_plugin_and_an_application_that_are_built_there_work(self):
        root = Root(self.workspace, over="newer-author", base=NEWER)
        root.install(debs(PACKAGES, "ashlar", "ashlar-server", "ashlar-dev", "libashlar-client-dev"))
        shutil.copy(os.path.join(ROOT, "docs", "examples", "cpp", "cart.cc"), root.file("/tmp"))
        root.run("sh", "-ec", "cd /tmp; /usr/share/ashlar/template/create failure_detector mine; meson setup --buildtype=plain mine/build mine; "
                              "meson install -C mine/build; g++ -std=c++20 cart.cc $(pkg-config --cflags --libs ashlar-client) -o cart")
        playground = self.plays(root, "/usr/bin/ashlar", "--set", "failure_detector.use=mine")
        self.assertEqual(playground.run("/tmp/cart"), "ann/cart: tea and milk\n")


@unittest.skipIf(WANTED == "short", "tools/package --test runs it")
@unittest.skipIf(oldest.reason_against(), oldest.reason_against())
class OldestLibraries(Portable):
    def test_the_tarball_serves_a_tls_cluster(self):
        root = oldest.oldest_root(self.workspace)
        self.assertEqual(self.plays(root, self.unpack(root) + "/bin/ashlar").stop(), 0)

    def test_the_tarball_serves_a_tls_cluster_with_rocksdb(self):
        root = oldest.oldest_root(self.workspace)
        self.plays(root, self.unpack(root) + "/bin/ashlar", "--set", "storage_engine.use=rocksdb")
        self.assertEqual(len(glob.glob(root.file("/tmp/nodes/**/engine/CURRENT"), recursive=True)), 3)

    def test_a_plugin_and_an_application_that_are_built_with_gcc_11_work(self):
        root = oldest.oldest_root(self.workspace)
        tree = self.unpack(root)
        here = root.file(tree)
        os.mkdir(self.workspace.file("include"))
        shutil.copy("/usr/include/xxhash.h", self.workspace.file("include"))
        compiler = [oldest.COMPILER, "-std=c++20", "-I" + here + "/include", "-I" + self.workspace.file("include")]
        plugins, = glob.glob(glob.escape(here) + "/lib/*/ashlar/plugins")
        run(*compiler, "-shared", "-fPIC", "-Wl,--version-script=" + here + "/share/ashlar/one_symbol.map", here + "/share/ashlar/template/plugin.cc",
            "-o", plugins + "/failure_detector_fixed_timeout.so", umask=0o022)
        for kind in glob.glob(glob.escape(here) + "/share/ashlar/template/kinds/*.cc"):
            run(*compiler, "-fsyntax-only", kind)
        run(*compiler, os.path.join(ROOT, "docs", "examples", "cpp", "cart.cc"), plugins + "/../../libashlar-client.a", "-L" + oldest.RUNTIME + "/lib",
            "-lssl", "-lcrypto", "-pthread", "-Wl,-rpath-link," + root.file("/lib64"), "-o", root.file("/tmp/cart"), umask=0o022)
        playground = self.plays(root, tree + "/bin/ashlar", "--set", "failure_detector.use=fixed_timeout")
        self.assertEqual(playground.run("/tmp/cart"), "ann/cart: tea and milk\n")


if __name__ == "__main__":
    unittest.main()
