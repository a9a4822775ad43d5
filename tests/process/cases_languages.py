"""The programs in docs/examples, which connect over TLS with Thrift's own library in each language.

Each writes with `replace` and prints the `value` that it reads back. docs/client_author.md gives the generator's options.
`tools/setup languages` installs what the programs need, apart from Go, Java and Node.js.
"""

import glob
import os
import pathlib
import re
import shutil
import ssl
import subprocess
import unittest

from client import *  # noqa: F403
from harness import ASHLAR, BUILD, PATIENCE_S, ROOT, Workspace, clean_environment

PROGRAMS = os.path.join(ROOT, "docs/examples")
CONTRACT = os.path.join(ROOT, "interfaces", "thrift", "ashlar.thrift")
CPP = os.path.join(BUILD, "interfaces", "thrift")
JARS = ":".join("/usr/share/java/%s.jar" % name for name in ("thrift", "slf4j-api", "slf4j-nop"))
QUICK_JVM = "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"

# The private /etc/hosts of the programs. It has the name of a node, and a name that no certificate covers.
HOSTS = "127.0.0.1 localhost n1.example\n127.0.0.2 other.example\n"
NAMED = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"']


class Languages(unittest.TestCase):
    """Each program must connect to a node with a valid certificate, and refuse nodes whose certificate has the wrong address or CA."""

    long = True

    @classmethod
    def setUpClass(cls):
        cls.workspace = Workspace()
        cls.addClassCleanup(cls.workspace.close)
        for folder in "keys", "foreign":
            cls.keys(folder, "init")
            cls.keys(folder, "client", "app")
        cls.right = cls.node("keys", "n1", "127.0.0.1")
        elsewhere = cls.node("keys", "n2", "127.0.0.2")
        hosts = cls.workspace.file("hosts", HOSTS)
        named = subprocess.run([*NAMED, hosts, "true"], capture_output=True, check=False).returncode == 0
        cls.command = [*NAMED, hosts] if named else []
        cls.right_hosts = ["127.0.0.1", "n1.example"] if named else ["127.0.0.1"]
        cls.wrong = [(elsewhere, "127.0.0.2"), (cls.node("foreign", "n3", "127.0.0.1"), "127.0.0.1")]
        if named:
            cls.wrong.append((elsewhere, "other.example"))

    @classmethod
    def keys(cls, folder, *words):
        subprocess.run([ASHLAR, "cert", *words, "--dir", cls.workspace.file(folder)], check=True, capture_output=True)

    @classmethod
    def node(cls, folder, name, address):
        """Starts a node whose certificate covers its name, NAME.example, localhost and 127.0.0.1."""
        cls.keys(folder, "node", name, "--address", name + ".example")
        bundle = cls.workspace.file("%s/node-%s.pem" % (folder, name))
        node = cls.workspace.daemon(name, listen__clients=address + ":0", limits__entry_bytes="1MiB", security__mode="required",
                                    security__bundle=bundle, limits__handshake_timeout="1 h").start()  # A Java program starts slowly.
        node.tls = ssl.create_default_context(cafile=cls.workspace.file(folder + "/authority.crt"))
        node.tls.load_cert_chain(*(cls.workspace.file("%s/client-app/client.%s" % (folder, end)) for end in ("crt", "key")))
        return node

    def generator(self, language, program):
        """Returns the argument of `thrift --gen` from the manual's table of languages."""
        with open(os.path.join(ROOT, "docs", "client_author.md"), encoding="utf-8") as text:
            return re.search(r"^\| %s \| `([^`]+)` \|" % re.escape("[%s](examples/%s)" % (language, program)), text.read(), re.MULTILINE).group(1)

    def build(self, folder, program, compile_it, source, environment):
        """Writes the program into the directory that has the generated code, and compiles it there."""
        with open(os.path.join(folder, program), "w", encoding="utf-8") as out:
            out.write(source)
        if compile_it:
            self.run_in(folder, *compile_it, expected=0, **environment)

    def run_in(self, folder, *command, expected=None, **environment):
        done = subprocess.run(command, cwd=folder, env=clean_environment(**environment), stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=5 * PATIENCE_S, check=False)
        if expected is not None:
            self.assertEqual(done.returncode, expected, (command, done.stdout[-1000:], done.stderr[-3000:]))
        return done

    def check(self, language, name, program, run, compile_it=None, needs=(), **environment):
        """Builds and tests one program. `needs` lists the required commands and files. `run` and `compile_it` are commands that
        run in the directory with the generated code."""
        missing = [need for need in needs if not (glob.glob(need) if "/" in need else shutil.which(need))]
        if missing:
            self.skipTest("%s: needs %s; see CONTRIBUTING.md" % (language, ", ".join(missing)))
        folder = self.workspace.file(name)
        os.makedirs(folder)
        os.symlink("../keys/client-app", os.path.join(folder, "client-app"))
        self.run_in(folder, "thrift", "--gen", self.generator(language, program), "-out", ".", CONTRACT, expected=0)

        def start(daemon, host, value="tea"):
            return self.run_in(folder, *self.command, *run, host, str(daemon.client_port), name, value, **environment)

        with open(os.path.join(PROGRAMS, program), encoding="utf-8") as text:
            source = text.read()
        self.build(folder, program, compile_it, source, environment)
        # Run the program at least twice, so that a blind put would show up as a sibling.
        for number, host in enumerate(["127.0.0.1", *self.right_hosts]):
            value = "%04d " % number * 20000  # The value spans several TLS records.
            before = self.asked(self.right)
            done = start(self.right, host, value)
            self.assertEqual((done.returncode, done.stdout), (0, value + "\n"), (host, done.stderr[-3000:]))
            self.assertGreater(self.asked(self.right), before)
        with Store(self.right.client_port, tls=self.right.tls) as store:
            self.assertEqual(store.exists(ExistsRequest(table="default", key=name.encode())).siblings, 1)
        for daemon, host in self.wrong:
            before = self.asked(daemon)
            done = start(daemon, host)
            self.assertNotEqual(done.returncode, 0, host)
            self.assertEqual(done.stdout, "", host)
            # Allow 31 bytes, because some libraries send a TLS close_notify when they refuse the node.
            self.assertLess(self.asked(daemon), before + 32, "a request was sent to a node that is not the right one")

        without = re.sub(r".*(client-app/client\.(crt|key)|setKeyStore).*\n", "", source)
        self.assertNotEqual(without, source)
        self.build(folder, program, compile_it, without, environment)
        done = start(self.right, "127.0.0.1")
        self.assertEqual(done.returncode, 0, done.stderr[-3000:])
        self.assertRegex(done.stdout, "^rejected: %d .*no certificate was presented.*ashlar cert client" % constants.ERROR_NOT_AUTHORIZED)

    def asked(self, daemon):
        """Returns the number of bytes that a node has received from clients, excluding handshakes."""
        with Operator(daemon.admin_port, tls=daemon.tls) as operator:
            counters = operator.status(admin.StatusRequest(counters=True)).counters
        return int(next(one.text for one in counters if one.name == "front_clients_received_bytes"))

    def test_the_c_example_connects_only_to_a_verified_node(self):
        flags = "-O0 -w $(pkg-config --cflags thrift_c_glib)"
        self.check("C", "c", "first.c", ["./first"], [
            "sh", "-ec", "for part in ashlar_ashlar ashlar_ashlar_types; do [ -f $part.o ] || cc %s -c $part.c; done; "
            "cc %s first.c *.o -o first $(pkg-config --libs thrift_c_glib) -lssl -lcrypto" % (flags, flags)],
            needs=["cc", "/usr/include/openssl/ssl.h", "/usr/include/thrift/c_glib/thrift.h"])

    def test_the_cpp_example_connects_only_to_a_verified_node(self):
        self.check("C++", "cpp", "first.cc", ["./first"], [
            "g++", "-O0", "-I" + CPP, "first.cc", os.path.join(CPP, "libashlar-thrift.a"), "-o", "first", "-lthrift", "-lssl", "-lcrypto"],
            needs=["g++", "/usr/include/openssl/ssl.h"])

    def test_the_java_example_connects_only_to_a_verified_node(self):
        self.check("Java", "java", "First.java", ["java", *QUICK_JVM, "-cp", ".:" + JARS, "First"],
                   ["javac", *("-J" + word for word in QUICK_JVM), "-proc:none", "-nowarn", "-cp", ".:" + JARS, "First.java"],
                   needs=["javac", *JARS.split(":")])

    def test_the_perl_example_connects_only_to_a_verified_node(self):
        self.check("Perl", "perl", "first.pl", ["perl", "-I.", "first.pl"],
                   needs=["/usr/lib/*/perl5/*/Bit/Vector.pm", *("/usr/share/perl5/%s.pm" % name for name in (
                       "Thrift/SSLSocket", "Class/Accessor", "IO/Socket/SSL"))])

    def test_the_php_example_connects_only_to_a_verified_node(self):
        self.check("PHP", "php", "first.php", ["php", "first.php"], needs=["php", "/usr/lib/php/Transport/TSocket.php"])

    def test_the_ruby_example_connects_only_to_a_verified_node(self):
        self.check("Ruby", "ruby", "first.rb", ["ruby", "-I.", "first.rb"],
                   needs=["ruby", "/usr/lib/*/rubygems-integration/*/gems/thrift-*"])


@unittest.skipUnless(shutil.which("thrift"), "the Thrift compiler is not installed")
class Generators(unittest.TestCase):
    def test_every_language_that_the_api_names_gets_the_call_replace(self):
        with open(CONTRACT, encoding="utf-8") as text:
            languages = re.findall(r"^namespace (\w+)", text.read(), re.MULTILINE)
        self.assertIn("go", languages)
        for language in languages:
            with self.subTest(language), Workspace() as workspace:
                done = subprocess.run(["thrift", "--gen", language, "-out", workspace.path, CONTRACT], capture_output=True, text=True,
                                      timeout=PATIENCE_S, check=False)
                self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
                code = b"".join(path.read_bytes() for path in pathlib.Path(workspace.path).rglob("*") if path.is_file())
                self.assertTrue(re.search(rb"""["']replace["']""", code), "the generated code does not name the call")


if __name__ == "__main__":
    unittest.main()
