"""Makes every call of the HTTP API with the Java, C# and PHP clients that OpenAPI Generator produces with its default options.

Debian 12 packages neither the generator nor .NET, so each case is skipped unless its tools are present:

    mvn dependency:copy -Dartifact=org.openapitools:openapi-generator-cli:7.27.0 -DoutputDirectory=/tmp/openapi
    apt install php-cli php-mbstring php-guzzlehttp-guzzle
    micromamba create -p /tmp/openapi/conda -c conda-forge dotnet=10
    export ASHLAR_OPENAPI_GENERATOR=/tmp/openapi/openapi-generator-cli-7.27.0.jar PATH=$PATH:/tmp/openapi/conda/lib/dotnet
    tests/process/run.py cases_openapi_generator

The Java case takes the client's dependencies from Maven's local repository, because the tests have no network. To fetch them:

    java -jar $ASHLAR_OPENAPI_GENERATOR generate -g java -i server/http_api/openapi.json -o /tmp/openapi/java
    mvn -f /tmp/openapi/java dependency:build-classpath

Each program sets only the fields that it needs, so that the client supplies its own defaults for the others, and prints a line for each call.
"""

import base64
import glob
import os
import shutil
import subprocess
import unittest

from harness import PATIENCE_S, clean_environment
from http_api import DESCRIPTION, DESCRIPTION_FILE, ApiNode, new_request_id, succeed

GENERATOR = os.environ.get("ASHLAR_OPENAPI_GENERATOR", "")
GUZZLE = "/usr/share/php/GuzzleHttp/autoload.php"
JAVA = ("java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC")
# Generated clients check values against the description's patterns, and a long one can exhaust their regular expression engine.
LONG_VALUE = base64.b64encode(bytes(range(256)) * 200).decode()

EXPECTED = """\
put conflict
get tea
put_many 2
get_many tea milk
scan a/1 a/2
changes 3
increment 1 out_of_bounds
settle 1
remove found
ready
openapi
"""

JAVA_PROGRAM = """
import java.util.*;
import org.openapitools.client.*;
import org.openapitools.client.api.*;
import org.openapitools.client.model.*;

public class Program {
  static String refusal(java.util.concurrent.Callable<?> call) throws Exception {
    try {
      return "accepted " + call.call();
    } catch (ApiException refused) {
      return org.openapitools.client.model.Error.fromJson(refused.getResponseBody()).getCode();
    }
  }

  public static void main(String[] arguments) throws Exception {
    ApiClient client = new ApiClient().setBasePath(arguments[0]).setReadTimeout(0);
    client.setBearerToken(arguments[1]);
    TablesApi api = new TablesApi(client);
    String table = arguments[2], id = arguments[3];

    api.put("counters", new PutRequest().key(table).value("tea"), null);
    System.out.println("put " + refusal(() -> api.put("counters", new PutRequest().key(table).value("milk").ifAbsent(true), null)));
    System.out.println("get " + api.get("counters", new GetRequest().key(table), null).getValue());
    String bytes = api.get(table, new GetRequest().key("long").base64(true), null).getValueBase64();
    api.put("default", new PutRequest().key(table).valueBase64(bytes), null);
    var items = List.of(new PutItem().key("a/1").value("tea"), new PutItem().key("a/2").value("milk"));
    var stored = api.putMany(table, new PutManyRequest().items(items), null).getItems();
    System.out.println("put_many " + stored.stream().filter(item -> item.getError() == null).count());
    var text = api.getMany(table, new GetManyRequest().addKeysItem("a/1"), null).getItems().get(0);
    var binary = api.getMany(table, new GetManyRequest().addKeysBase64Item("YS8y"), null).getItems().get(0);
    System.out.println("get_many " + text.getValue() + " " + binary.getValue());

    api.scan(table, new ScanRequest(), null);
    var keys = new TreeSet<String>();
    var scan = new ScanRequest().prefix("a/").limit(1);
    do {
      var page = api.scan(table, scan, null);
      page.getEntries().forEach(entry -> keys.add(entry.getKey()));
      scan.page(page.getPage());
    } while (scan.getPage() != null);
    System.out.println("scan " + String.join(" ", keys));
    var feed = api.changes(table, new ChangesRequest(), null);
    for (;; feed = api.changes(table, new ChangesRequest().position(feed.getPosition()), null)) {
      feed.getChanges().forEach(entry -> keys.add(entry.getKey()));
      if (feed.getCaughtUp()) break;
    }
    System.out.println("changes " + keys.size());

    long count = api.increment("counters", new IncrementRequest().key(id).requestId(id), null).getValue();
    System.out.println("increment " + count + " " + refusal(() -> api.increment("counters", new IncrementRequest().key(id).max(1L), null)));
    System.out.println("settle " + api.settle("counters", new SettleRequest().key(id).requestId(id), null).getValue());
    System.out.println("remove " + (api.remove(table, new RemoveRequest().key("a/1"), null).getFound() ? "found" : "missing"));
    if (new NodeApi(client).readyWithHttpInfo().getStatusCode() == 200) System.out.println("ready");
    if (new NodeApi(client).openapi() instanceof Map) System.out.println("openapi");
  }
}
"""

# The generated project also needs Polly from NuGet, but only for its optional retry helpers. ASP.NET Core contains its other dependencies.
CSHARP_PROJECT = """
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup>
    <OutputType>Exe</OutputType>
    <TargetFramework>net$(BundledNETCoreAppTargetFrameworkVersion)</TargetFramework>
    <EnableDefaultItems>false</EnableDefaultItems>
    <RunAnalyzers>false</RunAnalyzers>
  </PropertyGroup>
  <ItemGroup>
    <FrameworkReference Include="Microsoft.AspNetCore.App" />
    <Compile Include="Program.cs;csharp/src/Org.OpenAPITools/**/*.cs" Exclude="**/IHttpClientBuilderExtensions.cs" />
  </ItemGroup>
</Project>
"""

CSHARP_PROGRAM = """
using System;
using System.Collections.Generic;
using System.Linq;
using Microsoft.Extensions.DependencyInjection;
using Org.OpenAPITools.Api;
using Org.OpenAPITools.Client;
using Org.OpenAPITools.Extensions;
using Org.OpenAPITools.Model;

var services = new ServiceCollection();
services.AddApi(host => host.AddTokens(new BearerToken(args[1])).AddApiHttpClients(client => client.BaseAddress = new Uri(args[0])));
var provider = services.BuildServiceProvider();
var api = provider.GetRequiredService<ITablesApi>();
string table = args[2], id = args[3];
T Ok<T>(IOk<T> response) => response.Ok() ?? throw new Exception(response.RawContent);

Ok(await api.PutAsync("counters", new() { Key = table, Value = "tea" }));
Console.WriteLine("put " + (await api.PutAsync("counters", new() { Key = table, Value = "milk", IfAbsent = true })).Conflict().Code);
Console.WriteLine("get " + Ok(await api.GetAsync("counters", new() { Key = table })).Value);
var bytes = Ok(await api.GetAsync(table, new() { Key = "long", Base64 = true })).ValueBase64;
Ok(await api.PutAsync("default", new() { Key = table, ValueBase64 = bytes }));
var stored = Ok(await api.PutManyAsync(table, new([new() { Key = "a/1", Value = "tea" }, new() { Key = "a/2", Value = "milk" }]))).Items;
Console.WriteLine("put_many " + stored.Count(item => item.Error == null));
var text = Ok(await api.GetManyAsync(table, new() { Keys = ["a/1"] })).Items[0];
var binary = Ok(await api.GetManyAsync(table, new() { KeysBase64 = ["YS8y"] })).Items[0];
Console.WriteLine($"get_many {text.Value} {binary.Value}");

Ok(await api.ScanAsync(table, new()));
var keys = new SortedSet<string>();
var scan = new ScanRequest { Prefix = "a/", Limit = 1 };
do {
    var page = Ok(await api.ScanAsync(table, scan));
    keys.UnionWith(page.Entries.Select(entry => entry.Key));
    scan.Page = page.Page;
} while (scan.Page != null);
Console.WriteLine("scan " + string.Join(" ", keys));
for (var feed = Ok(await api.ChangesAsync(table, new()));; feed = Ok(await api.ChangesAsync(table, new() { Position = feed.Position }))) {
    keys.UnionWith(feed.Changes.Select(entry => entry.Key));
    if (feed.CaughtUp) break;
}
Console.WriteLine("changes " + keys.Count);

var count = Ok(await api.IncrementAsync("counters", new() { Key = id, RequestId = id })).Value;
Console.WriteLine($"increment {count} " + (await api.IncrementAsync("counters", new() { Key = id, Max = 1 })).Conflict().Code);
Console.WriteLine("settle " + Ok(await api.SettleAsync("counters", new(id) { Key = id })).Value);
Console.WriteLine("remove " + (Ok(await api.RemoveAsync(table, new() { Key = "a/1" })).Found ? "found" : "missing"));
var node = provider.GetRequiredService<INodeApi>();
if ((await node.ReadyAsync()).IsOk) Console.WriteLine("ready");
if ((await node.OpenapiAsync()).Ok() != null) Console.WriteLine("openapi");
"""

PHP_PROGRAM = r"""<?php
use OpenAPI\Client\{Api, ApiException, Configuration, Model};

[, $url, $token, $table, $id, $guzzle] = $argv;
require $guzzle;
spl_autoload_register(fn($name) => require "php/lib/" . strtr(substr($name, strlen("OpenAPI/Client/")), "\\", "/") . ".php");

function refusal($call) {
    try {
        return "accepted " . $call();
    } catch (ApiException $refused) {
        return $refused->getResponseObject()->getCode();
    }
}

$configuration = (new Configuration())->setHost($url)->setAccessToken($token);
$api = new Api\TablesApi(null, $configuration);

$api->put("counters", new Model\PutRequest(["key" => $table, "value" => "tea"]));
echo "put ", refusal(fn() => $api->put("counters", new Model\PutRequest(["key" => $table, "value" => "milk", "if_absent" => true]))), "\n";
echo "get ", $api->get("counters", new Model\GetRequest(["key" => $table]))->getValue(), "\n";
$bytes = $api->get($table, new Model\GetRequest(["key" => "long", "base64" => true]))->getValueBase64();
$api->put("default", (new Model\PutRequest())->setKey($table)->setValueBase64($bytes));
$items = [new Model\PutItem(["key" => "a/1", "value" => "tea"]), new Model\PutItem(["key" => "a/2", "value" => "milk"])];
$stored = $api->putMany($table, new Model\PutManyRequest(["items" => $items]))->getItems();
echo "put_many ", count(array_filter($stored, fn($item) => $item->getError() === null)), "\n";
$text = $api->getMany($table, new Model\GetManyRequest(["keys" => ["a/1"]]))->getItems()[0];
$binary = $api->getMany($table, new Model\GetManyRequest(["keys_base64" => ["YS8y"]]))->getItems()[0];
echo "get_many {$text->getValue()} {$binary->getValue()}\n";

$api->scan($table, new Model\ScanRequest());
$keys = [];
$scan = new Model\ScanRequest(["prefix" => "a/", "limit" => 1]);
do {
    $page = $api->scan($table, $scan);
    foreach ($page->getEntries() as $entry) $keys[$entry->getKey()] = true;
} while ($page->getPage() !== null && $scan->setPage($page->getPage()));
ksort($keys);
echo "scan ", implode(" ", array_keys($keys)), "\n";
$changes = new Model\ChangesRequest();
do {
    $feed = $api->changes($table, $changes);
    foreach ($feed->getChanges() as $entry) $keys[$entry->getKey()] = true;
    $changes->setPosition($feed->getPosition());
} while (!$feed->getCaughtUp());
echo "changes ", count($keys), "\n";

$count = $api->increment("counters", new Model\IncrementRequest(["key" => $id, "request_id" => $id]))->getValue();
echo "increment $count ", refusal(fn() => $api->increment("counters", new Model\IncrementRequest(["key" => $id, "max" => 1]))), "\n";
echo "settle ", $api->settle("counters", new Model\SettleRequest(["key" => $id, "request_id" => $id]))->getValue(), "\n";
echo "remove ", $api->remove($table, new Model\RemoveRequest(["key" => "a/1"]))->getFound() ? "found" : "missing", "\n";
$node = new Api\NodeApi(null, $configuration);
if ($node->readyWithHttpInfo()[1] === 200) echo "ready\n";
if ($node->openapi()) echo "openapi\n";
"""


def needs(*tools):
    missing = [tool for tool in tools if not shutil.which(tool) and not os.path.isfile(tool)]
    return unittest.skipIf(missing, "%s is missing: cases_openapi_generator.py says how to install it" % " and ".join(missing))


@unittest.skipUnless(GENERATOR, "ASHLAR_OPENAPI_GENERATOR is not set: cases_openapi_generator.py says how to install the generator")
class GeneratedClients(ApiNode):
    long = True
    settings = {"limits__entry_bytes": 65536}

    def run_tool(self, *command):
        environment = clean_environment(DOTNET_CLI_HOME=self.workspace.path, DOTNET_CLI_TELEMETRY_OPTOUT="1", DOTNET_NOLOGO="1",
                                        DOTNET_CLI_WORKLOAD_UPDATE_NOTIFY_DISABLE="1", DOTNET_GENERATE_ASPNET_CERTIFICATE="false",
                                        DOTNET_SYSTEM_GLOBALIZATION_INVARIANT="1", no_proxy="127.0.0.1")
        done = subprocess.run(command, cwd=self.workspace.path, env=environment, capture_output=True, text=True, timeout=20 * PATIENCE_S,
                              check=False)
        self.assertEqual(done.returncode, 0, done.stdout[-4000:] + done.stderr[-4000:])
        return done.stdout

    def generate(self, language):
        self.run_tool(*JAVA, "-jar", os.path.abspath(GENERATOR), "generate", "-g", language, "-i", DESCRIPTION_FILE, "-o", language)

    def check_program(self, table, command, *more):
        self.assertEqual({line.split()[0] for line in EXPECTED.splitlines()},
                         {path.split("/")[-1].removesuffix(".json") for path in DESCRIPTION["paths"]}, "the programs must make every call")
        succeed(self.cli, "table", "create", table, "--changes", "1h")
        self.api.ok(table, "put", key="long", value_base64=LONG_VALUE)
        url = "http://127.0.0.1:%d" % self.daemon.api_port
        self.assertEqual(self.run_tool(*command, url, self.token, table, new_request_id(), *more), EXPECTED)
        self.assertEqual(self.api.ok("default", "get", key=table)["value_base64"], LONG_VALUE)
        self.assertFalse(self.api.ok(table, "get", key="a/1")["exists"])

    @needs("javac", "mvn")
    def test_the_java_client_makes_every_call(self):
        self.generate("java")
        self.run_tool("mvn", "--offline", "--quiet", "-f", "java", "dependency:build-classpath", "-Dmdep.outputFile=classpath")
        with open(self.workspace.file("java/classpath"), encoding="utf-8") as jars:
            classpath = "classes:" + jars.read()
        sources = glob.glob(self.workspace.file("java/src/main/**/*.java"), recursive=True)
        self.run_tool("javac", "-encoding", "UTF-8", "-cp", classpath, "-d", "classes", self.workspace.file("Program.java", JAVA_PROGRAM), *sources)
        self.check_program("java", [*JAVA, "-cp", classpath, "Program"])

    @needs("java", "dotnet")
    def test_the_csharp_client_makes_every_call(self):
        self.generate("csharp")
        self.workspace.file("Program.cs", CSHARP_PROGRAM)
        self.workspace.file("nuget.config", "<configuration><packageSources><clear /></packageSources></configuration>")
        self.run_tool("dotnet", "build", self.workspace.file("program.csproj", CSHARP_PROJECT), "--disable-build-servers", "--output", "built")
        self.check_program("csharp", ["dotnet", "built/program.dll"])

    @needs("java", "php", GUZZLE)
    def test_the_php_client_makes_every_call(self):
        self.generate("php")
        self.check_program("php", ["php", self.workspace.file("program.php", PHP_PROGRAM)], GUZZLE)
