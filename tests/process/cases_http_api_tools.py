"""Checks the OpenAPI description with independent tools, and uses clients that are generated from it.

Debian 12 does not package the tools, so each case is skipped unless its tool is on the PATH:

    python3 -m venv /tmp/openapi && /tmp/openapi/bin/pip install openapi-spec-validator schemathesis openapi-python-client
    npm install --prefix /tmp/openapi openapi-typescript openapi-fetch typescript@5
    PATH=$PATH:/tmp/openapi/bin:/tmp/openapi/node_modules/.bin tests/process/run.py cases_http_api_tools

ASHLAR_OPENAPI_EXAMPLES sets how many requests schemathesis generates for each call and table (default 50).
"""

import os
import shutil
import subprocess
import unittest

from harness import PATIENCE_S, clean_environment
from http_api import DESCRIPTION_FILE, ApiNode, succeed
from monitoring import metrics

CHECKS = ("not_a_server_error,status_code_conformance,content_type_conformance,response_headers_conformance,"
          "response_schema_conformance,negative_data_rejection,ignored_auth,unsupported_method")
# The description states only in words that a body needs exactly one field of a pair such as key and key_base64, because client
# generators cannot handle the schema for that. The hook makes valid bodies obey it, and drops most invented contexts, so that they reach the
# node. It also raises short timeouts, which are a valid reason for a 5xx status.
HOOKS = """
import schemathesis

def complete(fields, *required):
    for name in "key", "value", "keys", "prefix", "from_key", "to_key":
        if name + "_base64" in fields:
            fields.pop(name, None)
        elif name in required:
            fields.setdefault(name, ["k"] if name == "keys" else "k")
    if "ttl_s" in fields:
        fields.pop("ttl_ms", None)
    for name in "context", "page", "position":
        if len(fields.get(name, "")) % 4:
            del fields[name]

@schemathesis.hook
def before_call(context, case, kwargs):
    if not isinstance(case.body, dict):
        return
    if type(case.body.get("timeout_ms")) is int and 0 < case.body["timeout_ms"] < 30000:
        case.body["timeout_ms"] = 30000
    if type(case.body.get("wait_ms")) is int and 10 < case.body["wait_ms"] < 2**31:
        case.body["wait_ms"] = 10
    if case.meta.generation.mode.is_positive:
        required = {"put": ["key", "value"], "get_many": ["keys"], "put_many": [], "scan": [], "changes": []}
        complete(case.body, *required.get(case.path.split("/")[-1], ["key"]))
        for item in case.body.get("items", []):
            complete(item, "key", "value")
"""

PYTHON_PROGRAM = """
import sys
from generated import AuthenticatedClient
from generated.api.tables import get, put
from generated.models import Error, GetRequest, PutRequest

client = AuthenticatedClient(sys.argv[1], sys.argv[2])
entry = get.sync("counters", client=client, body=GetRequest(key="cart"))
update = PutRequest(key="cart", value=entry.value + ", milk", context=entry.context)
assert put.sync("counters", client=client, body=update).context
stale = put.sync("counters", client=client, body=update)
assert isinstance(stale, Error) and stale.code == "conflict", stale
"""

TYPESCRIPT_PROGRAM = """
import createClient from "openapi-fetch";
import type { paths } from "./generated.js";

const client = createClient<paths>({ baseUrl: "URL", headers: { Authorization: "Bearer TOKEN" } });
const params = { path: { table: "counters" } };
const { data: entry } = await client.POST("/v1/tables/{table}/get", { params, body: { key: "cart" } });
const body = { key: "cart", value: `${entry?.value}, milk`, context: entry?.context };
await client.POST("/v1/tables/{table}/put", { params, body });
const { error } = await client.POST("/v1/tables/{table}/put", { params, body });
if (error?.code !== "conflict") throw new Error(JSON.stringify(error));
"""


def needs(tool):
    return unittest.skipUnless(shutil.which(tool), "%s is not on the PATH: cases_http_api_tools.py says how to install it" % tool)


class OpenApiTools(ApiNode):
    long = True

    def setUp(self):
        super().setUp()
        self.url = "http://127.0.0.1:%d" % self.daemon.api_port
        self.api.ok("counters", "put", key="cart", value="tea")

    def run_tool(self, *command, **environment):
        done = subprocess.run(command, cwd=self.workspace.path, env=clean_environment(**environment), stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=20 * PATIENCE_S, check=False)
        self.assertEqual(done.returncode, 0, done.stdout[-8000:])
        return done.stdout

    def served_requests(self):
        return sum(count for (name, labels), count in metrics(self.daemon).items() if name == "ashlar_requests_total" and '"ok"' in labels)

    @needs("openapi-spec-validator")
    def test_the_description_is_valid(self):
        self.run_tool("openapi-spec-validator", DESCRIPTION_FILE)

    @needs("schemathesis")
    def test_no_generated_request_gets_a_server_error_or_an_undocumented_response(self):
        self.workspace.file("hooks.py", HOOKS)
        for resolver in "dotted_version_vector", "vector_clock", "last_write_wins", "serial", "crdt":
            with self.subTest(resolver):
                succeed(self.cli, "table", "create", resolver, "--resolver", resolver, "--changes", "1h")
                self.workspace.file("schemathesis.toml", 'hooks = "hooks.py"\n[parameters]\ntable = "%s"\n' % resolver)
                served = self.served_requests()
                self.run_tool("schemathesis", "run", self.url + "/v1/openapi.json", "--header", "Authorization: Bearer " + self.token,
                              "--checks", CHECKS, "--max-examples", os.environ.get("ASHLAR_OPENAPI_EXAMPLES", "50"))
                self.assertGreater(self.served_requests() - served, 100, "too few generated requests were valid")

    @needs("openapi-python-client")
    def test_a_generated_python_client_reads_modifies_and_writes_a_key(self):
        printed = self.run_tool("openapi-python-client", "generate", "--url", self.url + "/v1/openapi.json", "--meta", "none",
                                "--output-path", "generated", "--fail-on-warning")
        python = os.path.join(os.path.dirname(shutil.which("openapi-python-client")), "python3")
        self.run_tool(python, self.workspace.file("program.py", PYTHON_PROGRAM), self.url, self.token)
        self.assertEqual(self.api.ok("counters", "get", key="cart")["value"], "tea, milk", printed)

    @needs("openapi-typescript")
    def test_a_generated_typescript_client_reads_modifies_and_writes_a_key(self):
        programs = os.path.dirname(shutil.which("openapi-typescript"))
        os.symlink(os.path.dirname(programs), self.workspace.file("node_modules"))
        self.run_tool("openapi-typescript", self.url + "/v1/openapi.json", "--output", "generated.d.ts")
        self.workspace.file("program.mts", TYPESCRIPT_PROGRAM.replace("URL", self.url).replace("TOKEN", self.token))
        self.run_tool(programs + "/tsc", "--strict", "--skipLibCheck", "--target", "es2022", "--module", "nodenext", "program.mts")
        self.run_tool("node", "program.mjs")
        self.assertEqual(self.api.ok("counters", "get", key="cart")["value"], "tea, milk")
