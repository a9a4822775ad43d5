"""Builds the packages of the Node.js and Go libraries, installs them offline and runs the examples of their documentation.

Each example must print the text of the comments after its `console.log` or `fmt.Println` calls.
"""

import filecmp
import json
import os
import re
import shutil
import subprocess
import tempfile
import unittest

from client import Operator, admin
from harness import ASHLAR, PATIENCE_S, ROOT, Workspace, clean_environment

CLIENTS = os.path.join(ROOT, "clients")
MODULES = os.path.join(ROOT, "build-languages", "node_modules")
TYPES = [one for one in (os.path.join(MODULES, "@types"), "/usr/share/nodejs/@types") if os.path.isdir(os.path.join(one, "node"))]
TSC = shutil.which("tsc", path=os.path.join(MODULES, ".bin")) or shutil.which("tsc")
with open(os.path.join(CLIENTS, "go", "go.mod"), encoding="utf-8") as go_mod:
    GO_PATH = go_mod.read().split()[1]
# Keeps npm offline. Otherwise even `npm pack` would ask the registry for a newer npm.
NPM_ALONE = {"npm_config_offline": "true", "npm_config_update_notifier": "false"}


def needs(package):
    return unittest.skipUnless(shutil.which("node") and os.path.isdir(os.path.join(MODULES, package)),
                               "there is no %s here: tools/setup --packages-only languages npm installs it" % package)


def examples(language, fences):
    """Returns the examples in a library's README, with longer timeouts than the default 2 s because the machine may be busy."""
    with open(os.path.join(CLIENTS, language, "README.md"), encoding="utf-8") as text:
        found = re.findall(r"```(?:%s)\n(.*?)```" % fences, text.read(), re.DOTALL)
    return [one.replace("connect()", "connect(undefined, { timeout: 30_000 })")
            .replace("{ timeout: 500 }", "{ timeout: 30_000 }").replace("timeout=0.5)", "timeout=30)")
            .replace('ashlar.Open("")', 'ashlar.Open("", ashlar.Options{Timeout: 30e9})') for one in found]


def printed(example):
    return re.findall(r"(?:console\.log|fmt\.Println)\(.*\) +// (.*)$", example, re.MULTILINE)


IN_NODE = """
import { connect } from '%s/node/index.js'

const table = connect(undefined, { tls: process.argv[2], timeout: 10_000 }).table('default')
try {
  await table.put('cup', Buffer.alloc(5000))
  console.log((await table.get('cup')).value.length)
} catch (why) {
  console.log(why.name, why.message)
}
""" % CLIENTS

# A program that blocks its event loop past a call's timeout. A response that arrived meanwhile must still be used. The program
# blocks for longer on each attempt, because the response may be slow.
BUSY_NODE = """
import { connect } from '%s/node/index.js'

const cups = connect().table('playground')
await cups.put('busy', Buffer.alloc(3_000_000), { timeout: 30_000 })
for (let busy = 1500; busy < 60_000; busy *= 2) {
  const cup = cups.get('busy', { timeout: 300 })
  await new Promise(resolve => setTimeout(resolve, 0))
  for (const end = Date.now() + busy; Date.now() < end;);
  const length = await cup.then(found => found.value.length, () => 0)
  if (length) {
    console.log(length)
    break
  }
}
""" % CLIENTS

# A program that checks that the types allow the callback of `together` to return a value.
TOGETHER = """
import { connect } from 'ashlar'

const visits = connect(undefined, { timeout: 30_000 }).table('hits').counter('visits-together')
await visits.together(it => it.add(2))
console.log(await visits.value())  // 2
"""

# A program that checks that an increment by a JavaScript number fails instead of being rounded beyond the safe integers. The shared
# client suite covers only bigints.
SAFE_INTEGERS = """
import { connect, OutOfBounds } from 'ashlar'

const counters = connect(undefined, { timeout: 30_000 }).table('counters')
const most = Number.MAX_SAFE_INTEGER
const refusal = (call: Promise<unknown>) => call.catch(why => why instanceof OutOfBounds ? why.value : why.name)
console.log(await counters.increment('a', most - 1), await counters.increment('a'))  // 9007199254740990 9007199254740991
console.log(await refusal(counters.increment('a')), await refusal(counters.increment('a', 1, { min: 0 })))  // Overflow Overflow
console.log(await refusal(counters.increment('a', 1, { max: 5 })), await counters.increment('a', 2n))  // 9007199254740991 9007199254740993n
console.log(await refusal(counters.increment('a', 1, { max: 5 })), await refusal(counters.increment('a', 1n, { max: 5 })))  // Overflow 9007199254740993n
console.log(await counters.increment('a', -3), await counters.increment('b', -most), await refusal(counters.increment('b', -1)))  // 9007199254740990 -9007199254740991 Overflow
console.log(await refusal(counters.increment('c', 0.5)), await refusal(counters.increment('c', most + 1)))  // Rejected Rejected
console.log(await refusal(counters.increment('c', 1, { max: 2n ** 60n })), (await counters.get('c')).exists)  // Rejected false
"""

# A program that checks the package's entry point for bundlers (`module`). Bundled code cannot `require` the built-in modules of Node.js, so
# that entry point must import them and pass them to the library.
AS_BUNDLED = """
import { connect } from 'ashlar'
import system from './node_modules/ashlar/lib/system.js'
import { readdirSync, readFileSync } from 'node:fs'

const lib = './node_modules/ashlar/lib/'
const missing = Object.keys(system).filter(name => name !== 'given' && !system.given[name])
const others = readdirSync(lib).filter(name => name !== 'system.js' && readFileSync(lib + name, 'utf8').includes("require('node:"))
console.log(typeof connect, [...missing, ...others])
"""

# Code for a project with strict compiler settings. It only has to compile.
STRICT = """
import { connect, StoreOptions } from 'ashlar'

async function read(key: string, signal?: AbortSignal): Promise<string> {
  const options: StoreOptions = { tls: { servername: 'n1' }, timeout: undefined }
  return (await connect('n1', options).table('names', { values: 'text' }).get(key, { signal })).valueOr('nobody')
}
export default read
"""

# A program that must compile with the settings of `tsc --init` and without the types of Node.js. The library's own declarations are
# checked too.
AS_TSC_BEGINS = """
import { connect, NotAuthorized, Rejected, type StoreOptions } from 'ashlar'

export async function read(key: string, signal?: AbortSignal): Promise<number> {
  const options: StoreOptions = { tls: { servername: 'n1' }, timeout: undefined }
  await using store = connect('n1', options)
  try {
    const { value } = await store.table('cups').get(key, { signal })
    // @ts-expect-error bytes are not `any`
    value satisfies string | undefined
    return value?.length ?? 0
  } catch (why) {
    if (why instanceof NotAuthorized) return why.code
    if (why instanceof Rejected) return why.code
    throw why
  }
}
"""

# A program that wraps the tracing example of the README.
TRACED = """
import { NodeTracerProvider, InMemorySpanExporter, SimpleSpanProcessor } from '@opentelemetry/sdk-trace-node'

const spans = new InMemorySpanExporter()
new NodeTracerProvider({ spanProcessors: [new SimpleSpanProcessor(spans)] }).register()
%s
await tracer.startActiveSpan('request', async request => {
  await store.table('none').put('ann', Buffer.from('tea')).catch(why => console.log(why.name))
  for (const one of spans.getFinishedSpans()) {
    console.log(one.name, one.status.code === SpanStatusCode.ERROR, one.parentSpanContext?.spanId === request.spanContext().spanId)
    console.log(['db.system.name', 'db.operation.name', 'db.collection.name', 'error.type', 'db.response.status_code'].map(name => one.attributes[name]).join())
  }
})
"""

# Code that was written for 0.6.0 and implements the library's interfaces in test doubles. It must still compile, so members added
# since then must be optional.
STAND_INS = """
import { connect, type Entry, type Store, type StoreOptions, type Table, type TableOptions, type Values } from 'ashlar'

const cups = new Map<string, string>()
const cup = (key: string): Entry<string> => ({
  key, keyBytes: Buffer.from(key), value: cups.get(key), exists: cups.has(key), written: undefined, expires: undefined, siblings: []
})
const missing = () => { throw new Error('not in this test') }
const table: Table<string> = {
  name: 'cups', get: async key => cup(String(key)), put: async (key, value) => { cups.set(String(key), value) }, save: missing,
  update: missing, saveIfUnchanged: missing, remove: missing, getMany: missing, putMany: missing, scan: missing, counter: missing,
  set: missing, register: missing, map: missing
}
const store: Store = { table: missing, close() {} }
const joined: TableOptions<string[]> = { merge: all => all.flat() }
const options: StoreOptions = { tls: { ca: 'ca', cert: 'cert', key: 'key' }, onCall: event => { cups.set(event.call, event.node) } }
const tls = typeof options.tls === 'object' ? options.tls.ca : options.tls
const numbers: Values<number> = { encode: value => Buffer.from(String(value)), decode: (data: Buffer) => Number(data.toString('utf8')) }
const bytes: Table<Buffer, Uint8Array> = connect().table('bytes')
const read = async (): Promise<string | undefined> => (await bytes.get('a')).value?.toString('base64')
export default [table, store, joined.merge?.([['tea']]), tls, connect().table('numbers', { values: numbers }), read]
"""

IN_GO = """
package main

import (
    "context"
    "errors"
    "fmt"
    "os"

    ashlar "%s"
)

func main() {
    options := ashlar.Options{Timeout: 10e9}
    if len(os.Args) > 1 {
        options.TLS, _ = ashlar.Keys(os.Args[1])
    }
    store, err := ashlar.Open("", options)
    if err == nil {
        err = store.Table("default").Put(context.Background(), "cup", make([]byte, 5000))
    }
    for name, kind := range map[string]error{"Rejected": ashlar.ErrRejected, "Unavailable": ashlar.ErrUnavailable} {
        if errors.Is(err, kind) {
            fmt.Println(name, err)
            return
        }
    }
    cup, err := store.Table("default").Get(context.Background(), "cup")
    fmt.Println(len(cup.Value))
}
""" % GO_PATH


class Project(unittest.TestCase):
    def run_in(self, folder, *words, **environment):
        done = subprocess.run(words, cwd=folder, capture_output=True, text=True, timeout=4 * PATIENCE_S, check=False,
                              env=clean_environment(ASHLAR_ENDPOINTS=self.daemon.endpoint, HOME=self.workspace.path, **NPM_ALONE, **environment))
        self.assertEqual(done.returncode, 0, "%s\n%s%s" % (" ".join(words), done.stdout, done.stderr))
        return done.stdout

    def project(self, name):
        folder = self.workspace.file(name)
        os.makedirs(folder)
        return folder

    def module(self, alone):
        """Creates a Go module that uses the library without any network access."""
        folder = self.project("shop")
        self.run_in(folder, "go", "mod", "init", "shop", **alone)
        self.run_in(folder, "go", "mod", "edit", "-replace", GO_PATH + "=" + os.path.join(CLIENTS, "go"), **alone)
        self.run_in(folder, "go", "get", GO_PATH, **alone)
        return folder


def go_alone():
    """Returns an environment in which Go downloads nothing and ignores the user's own settings."""
    cache = subprocess.run(["go", "env", "GOCACHE"], capture_output=True, text=True, check=True).stdout.strip()
    return {"GOFLAGS": "-mod=mod", "GOPROXY": "off", "GOTOOLCHAIN": "local", "GOWORK": "off", "GOCACHE": cache}


class Packages(Project):
    long = True

    @classmethod
    def setUpClass(cls):
        cls.workspace = Workspace()
        cls.addClassCleanup(cls.workspace.close)
        cls.daemon = cls.workspace.daemon(limits__entry_bytes="4MiB").start()
        with Operator(cls.daemon.admin_port) as operator:
            operator.create_table(admin.CreateTableRequest(name="playground"))
            operator.create_table(admin.CreateTableRequest(name="hits", resolver="crdt"))
            operator.create_table(admin.CreateTableRequest(name="counters", resolver="serial"))

    def test_the_node_js_package_installs_offline_and_runs_the_readme_examples(self):
        if not shutil.which("npm"):
            self.skipTest("needs npm")
        folder = self.project("node")
        packed = json.loads(self.run_in(folder, "npm", "pack", "--json", os.path.join(CLIENTS, "node")))[0]
        names = {one["path"] for one in packed["files"]}
        self.assertLessEqual({"index.js", "index.d.ts", "README.md", "LICENSE", "lib/store.js"}, names)
        self.assertFalse([one for one in names if one.startswith("test")])
        with open(os.path.join(folder, "package.json"), "w", encoding="utf-8") as file:
            json.dump({"type": "module"}, file)
        self.run_in(folder, "npm", "install", "--offline", "--no-audit", "--no-fund", "--no-update-notifier", "./" + packed["filename"])
        self.assertEqual(os.listdir(os.path.join(folder, "node_modules", "ashlar", "lib")).count("store.js"), 1)
        self.assertEqual(self.run_in(folder, "node", "--input-type=commonjs", "-e", "console.log(typeof require('ashlar').connect)"), "function\n")
        self.assertEqual(self.run_in(folder, "node", "--conditions=module", "--input-type=module", "-e", AS_BUNDLED), "function []\n")
        found = examples("node", "js|ts")
        self.assertGreater(len(found), 3)
        found += [TOGETHER, SAFE_INTEGERS]
        for at, example in enumerate(found):
            with open(os.path.join(folder, "example%d.ts" % at), "w", encoding="utf-8") as file:
                file.write(example)
        if TSC and TYPES:
            for program in (STRICT, STAND_INS):
                with open(os.path.join(folder, "example%d.ts" % len(found)), "w", encoding="utf-8") as file:
                    file.write(program)
                found.append(program)
            self.run_in(folder, TSC, "--strict", "--target", "es2022", "--module", "node16", "--skipLibCheck", "--types", "node",
                        "--exactOptionalPropertyTypes", "--noUncheckedIndexedAccess",
                        "--typeRoots", ",".join(TYPES), "--outDir", ".", *("example%d.ts" % at for at in range(len(found))))
        else:  # Without a compiler, remove the few type annotations that the examples have.
            for at, example in enumerate(found):
                with open(os.path.join(folder, "example%d.js" % at), "w", encoding="utf-8") as file:
                    file.write(example.replace("<string[]>", "").replace(": Promise<unknown>", ""))
        for at, example in enumerate(found):
            with self.subTest(example):
                self.assertEqual(self.run_in(folder, "node", "example%d.js" % at).splitlines(), printed(example))

    def with_library(self, name, files):
        """Creates a project with the library and the given files."""
        folder = self.project(name)
        shutil.copytree(os.path.join(CLIENTS, "node"), os.path.join(folder, "node_modules", "ashlar"))
        for file, text in {"package.json": '{"type": "module"}', **files}.items():
            self.workspace.file(os.path.join(name, file), text)
        return folder

    @needs("esbuild")
    def test_the_node_js_library_works_in_commonjs_and_esm_bundles(self):
        example = examples("node", "js")[0]
        imports, rest = example.split("\n", 1)
        folder = self.with_library("bundles", {"program.js": "%s\nvoid (async () => {%s})()" % (imports, rest)})
        bundles = {"cjs": "bundle.cjs", "esm": "bundle.mjs"}
        for kind, bundle in bundles.items():
            self.run_in(folder, os.path.join(MODULES, ".bin", "esbuild"), "program.js", "--bundle", "--minify", "--platform=node",
                        "--format=" + kind, "--outfile=" + bundle)
        shutil.rmtree(os.path.join(folder, "node_modules"))
        for bundle in bundles.values():
            self.assertEqual(self.run_in(folder, "node", bundle).splitlines(), printed(example))

    @needs("esbuild")
    def test_node_js_bundles_can_use_the_session_store_and_the_default_export(self):
        folder = self.with_library("more-bundles", {
            "store.js": "import { sessionStore } from 'ashlar/express-session'\n"
                        "sessionStore({ Store: class {} }, { table: 'playground' }).get('nobody', (why, found) => console.log(why?.name ?? found))",
            "default.js": "import ashlar from 'ashlar'\nconsole.log(await ashlar.connect().ping({ timeout: 30_000 }))"})
        for name, expected in (("store", "null\n"), ("default", "true\n")):
            self.run_in(folder, os.path.join(MODULES, ".bin", "esbuild"), name + ".js", "--bundle", "--platform=node", "--format=esm", "--outfile=%s.mjs" % name)
            self.assertEqual(self.run_in(folder, "node", name + ".mjs"), expected)

    @needs("typescript")
    def test_the_node_js_library_compiles_in_a_new_typescript_project(self):
        folder = self.with_library("typescript", {"program.ts": AS_TSC_BEGINS})
        self.run_in(folder, TSC, "--init")
        self.run_in(folder, TSC, "--noEmit", "--skipLibCheck", "false", "--skipDefaultLibCheck")

    @needs("@opentelemetry/sdk-trace-node")
    def test_the_node_js_library_records_an_opentelemetry_span_for_each_call(self):
        example, = examples("node", "mjs")
        folder = self.with_library("traces", {"program.js": TRACED % example.replace("around:", "timeout: 30_000, around:")})
        os.symlink(os.path.join(MODULES, "@opentelemetry"), os.path.join(folder, "node_modules", "@opentelemetry"))
        self.assertEqual(self.run_in(folder, "node", "program.js").splitlines(),
                         ["Rejected", "get playground false false", "ashlar,get,playground,,", "put none true true", "ashlar,put,none,Rejected,11"])

    @unittest.skipUnless(shutil.which("node"), "needs Node.js")
    def test_the_node_js_library_uses_a_response_that_arrived_while_its_event_loop_was_blocked(self):
        self.assertEqual(self.run_in(self.workspace.path, "node", "--input-type=module", "-e", BUSY_NODE), "3000000\n")

    def test_go_library_builds_and_passes_its_tests_and_the_readme_examples(self):
        if not shutil.which("go"):
            self.skipTest("needs Go")
        alone = go_alone()
        source = os.path.join(CLIENTS, "go")
        self.assertEqual(self.run_in(source, "gofmt", "-l", "."), "")
        self.run_in(source, "go", "vet", "./...", **alone)
        told = self.run_in(source, "go", "test", "-v", ".", **alone)
        self.assertGreater(told.count("--- PASS: Example"), 5, told)
        folder = self.module(alone)
        for example in examples("go", "go"):
            with open(os.path.join(folder, "main.go"), "w", encoding="utf-8") as file:
                file.write(example)
            self.assertEqual(self.run_in(folder, "go", "run", ".", **alone).splitlines(), printed(example))

    def clone(self):
        """Returns a clone with a single commit, because `git subtree` examines every commit."""
        if subprocess.run(["git", "-C", ROOT, "cat-file", "-e", "HEAD:clients/go"], capture_output=True, check=False).returncode:
            self.skipTest("this is no clone")
        folder = tempfile.mkdtemp(dir=self.workspace.path)
        self.run_in(folder, "git", "clone", "--quiet", "--depth", "1", "file://" + ROOT, "ashlar")
        folder = os.path.join(folder, "ashlar")
        self.run_in(folder, "git", "checkout", "--quiet", "-B", "main")
        return folder

    @unittest.skipUnless(shutil.which("npm"), "needs npm")
    def test_the_node_js_library_can_be_installed_from_a_git_url(self):
        clone, folder = self.clone(), self.project("node-by-git")
        with open(os.path.join(folder, "package.json"), "w", encoding="utf-8") as file:
            json.dump({"type": "module"}, file)
        self.run_in(folder, "npm", "install", "--offline", "--no-audit", "--no-fund", "--no-update-notifier", "git+file://%s" % clone)
        example = examples("node", "js")[0]
        self.assertEqual(self.run_in(folder, "node", "--input-type=module", "-e", example).splitlines(), printed(example))

    def served(self, clone):
        """Returns an environment in which git fetches from the local `clone` instead of git.shop.example, the server in the documentation.

        Nothing else is contacted. GOPRIVATE is used because GOPROXY=direct would look up the module path at example.org. If git is too old
        to support GIT_CONFIG_COUNT, its request fails at a dummy proxy."""
        return {**go_alone(), "GOFLAGS": "-mod=mod -modcacherw", "GOPRIVATE": "git.shop.example", "https_proxy": "http://127.0.0.1:1",
                "GIT_ALLOW_PROTOCOL": "file:https", "GIT_CONFIG_COUNT": "1",
                "GIT_CONFIG_KEY_0": "url.file://%s.insteadOf" % clone, "GIT_CONFIG_VALUE_0": "https://git.shop.example/ashlar"}

    @unittest.skipUnless(shutil.which("go"), "needs Go")
    def test_go_library_works_under_a_custom_module_path(self):
        """The library is copied into a new repository that contains nothing else."""
        clone, folder = self.project("renamed"), self.project("shop-of-renamed")
        source = shutil.copytree(os.path.join(CLIENTS, "go"), os.path.join(clone, "clients", "go"))
        with open(os.path.join(source, "README.md"), encoding="utf-8") as text:
            command, = re.findall(r"clients/go/set-path \S+", text.read())
        self.run_in(clone, *command.split())
        path = command.split()[1]
        self.run_in(source, "go", "list", "-deps", "-test", "./...", **go_alone())  # Fails unless all imports resolve.
        for words in ("init -b main", "add .", "-c user.name=ann -c user.email=ann@shop.example commit -m path"):
            self.run_in(clone, "git", *words.split())
        alone = {**self.served(clone), "GOMODCACHE": self.workspace.file("modules-of-renamed")}
        self.run_in(folder, "go", "mod", "init", "shop", **alone)
        self.run_in(folder, "go", "get", path + "@main", **alone)
        with open(os.path.join(source, "README.md"), encoding="utf-8") as text:
            example = re.findall(r"```go\n(.*?)```", text.read(), re.DOTALL)[1]  # This example uses memory://, so it needs no node.
        self.workspace.file("shop-of-renamed/main.go", example)
        self.assertEqual(self.run_in(folder, "go", "run", ".", **alone).splitlines(), printed(example))

    @unittest.skipUnless(shutil.which("go"), "needs Go")
    def test_go_library_can_be_installed_from_a_git_url(self):
        alone, folder = self.served(self.clone()), self.project("shop-by-git")
        with open(os.path.join(CLIENTS, "go", "README.md"), encoding="utf-8") as text:
            replace, = re.findall(r"go mod edit -replace (\S+@\S+)", text.read())
        self.run_in(folder, "go", "mod", "init", "shop", **alone)
        self.run_in(folder, "go", "mod", "edit", "-replace", replace, **alone)
        self.run_in(folder, "go", "get", GO_PATH, **alone)
        example = examples("go", "go")[0]
        with open(os.path.join(folder, "main.go"), "w", encoding="utf-8") as file:
            file.write(example)
        self.assertEqual(self.run_in(folder, "go", "run", ".", **alone).splitlines(), printed(example))

    def test_each_package_has_the_licence(self):
        for language in ("go", "java", "node", "python", "../packaging/helm/ashlar"):
            self.assertTrue(filecmp.cmp(os.path.join(CLIENTS, language, "LICENSE"), os.path.join(ROOT, "LICENSE"), shallow=False), language)

    def test_the_libraries_have_the_same_version_as_the_server(self):
        version = subprocess.run([ASHLAR, "--version"], capture_output=True, text=True, check=True).stdout.split()[1]
        for path in (os.path.join(CLIENTS, "node", "package.json"), os.path.join(ROOT, "package.json")):
            with open(path, encoding="utf-8") as file:
                self.assertEqual(json.load(file)["version"], version)
        with open(os.path.join(CLIENTS, "node", "lib", "version.js"), encoding="utf-8") as file:
            self.assertIn("VERSION: '%s'" % version, file.read())
        with open(os.path.join(CLIENTS, "go", "ashlar.go"), encoding="utf-8") as file:
            self.assertIn('const Version = "%s"\n' % version, file.read())


class Tls(Project):
    """Tests the libraries against a node that requires client certificates."""

    @classmethod
    def setUpClass(cls):
        cls.workspace = Workspace()
        cls.addClassCleanup(cls.workspace.close)
        for folder, words in (("keys", ["init"]), ("keys", ["node", "n1"]), ("keys", ["client", "app"]), ("others", ["init"]),
                              ("others", ["client", "app"])):
            subprocess.run([ASHLAR, "cert", *words, "--dir", cls.workspace.file(folder)], check=True, capture_output=True)
        cls.daemon = cls.workspace.daemon("n1", security__mode="required", security__bundle=cls.workspace.file("keys/node-n1.pem")).start()

    def check(self, folder, *program):
        right, others = (self.workspace.file(name + "/client-app") for name in ("keys", "others"))
        self.assertEqual(self.run_in(folder, *program, right), "5000\n")
        self.assertEqual(self.run_in(folder, *program, ASHLAR_TLS_DIR=right, ASHLAR_KEYS=others), "5000\n")
        self.assertEqual(self.run_in(folder, *program, ASHLAR_KEYS=right), "5000\n")
        self.assertRegex(self.run_in(folder, *program), "^Rejected .*ashlar cert client")
        self.assertRegex(self.run_in(folder, *program, others), "^Unavailable .*(certificate|authority)")

    @unittest.skipUnless(shutil.which("node"), "needs Node.js")
    def test_the_node_js_library_connects_only_with_a_valid_client_certificate(self):
        folder = self.project("node")
        with open(os.path.join(folder, "cup.mjs"), "w", encoding="utf-8") as file:
            file.write(IN_NODE)
        self.check(folder, "node", "cup.mjs")

    @unittest.skipUnless(shutil.which("go"), "needs Go")
    def test_the_go_library_connects_only_with_a_valid_client_certificate(self):
        alone = go_alone()
        folder = self.module(alone)
        with open(os.path.join(folder, "main.go"), "w", encoding="utf-8") as file:
            file.write(IN_GO)
        self.run_in(folder, "go", "build", "-o", "cup", ".", **alone)
        self.check(folder, "./cup")
