"""Starts three Cassandra nodes on loopback from the artifact cassandra-all, which has neither scripts nor configuration files.

The options and settings here follow the files in the directory conf/ of Cassandra's distribution, which the comments name.
"""

import ctypes.util
import json
import os
import pathlib
import re
import subprocess
import time
import zipfile
from typing import Any

from stores import InvalidRun, Store, harness

NODES = 3
START_PATIENCE_S = 900
IDLE_CORES_MAX = 0.15

EXPORTED = ("java.base/jdk.internal.misc java.base/java.lang.ref java.base/jdk.internal.util java.management.rmi/com.sun.jmx.remote.internal.rmi "
            "java.rmi/sun.rmi.registry java.rmi/sun.rmi.server java.sql/java.sql jdk.unsupported/sun.misc").split()
OPENED = ("java.io java.lang java.lang.module java.lang.reflect java.math java.nio java.util java.util.concurrent java.util.concurrent.atomic "
          "jdk.internal.loader jdk.internal.math jdk.internal.module jdk.internal.ref jdk.internal.reflect jdk.internal.util.jar sun.nio.ch").split()
JVM_OPTIONS = [
    # jvm-server.options
    "-ea", "-da:net.openhft...", "-Xss256k", "-XX:+UseThreadPriorities", "-XX:+AlwaysPreTouch", "-XX:+UseTLAB", "-XX:+ResizeTLAB", "-XX:+UseNUMA",
    "-XX:+PerfDisableSharedMem", "-XX:+ExitOnOutOfMemoryError", "-Djava.net.preferIPv4Stack=true",
    # This one is not from the distribution. A killed process frees its heap before it closes its sockets, which is slow with small pages.
    "-XX:+UseTransparentHugePages",
    # jvm17-server.options
    "-XX:+UseG1GC", "-XX:+ParallelRefProcEnabled", "-XX:MaxTenuringThreshold=2", "-XX:G1HeapRegionSize=16m", "-XX:+UnlockExperimentalVMOptions",
    "-XX:G1NewSizePercent=50", "-XX:G1RSetUpdatingPauseTimePercent=5", "-XX:MaxGCPauseMillis=300", "-XX:InitiatingHeapOccupancyPercent=70",
    "-Djdk.attach.allowAttachSelf=true", "-Dio.netty.tryReflectionSetAccessible=true", "-Dio.netty.allocator.useCacheForAllThreads=true",
    "-Dio.netty.allocator.maxOrder=11", *(f"--add-exports={package}=ALL-UNNAMED" for package in EXPORTED),
    *(f"--add-opens=java.base/{package}=ALL-UNNAMED" for package in OPENED), "--add-opens=jdk.management/com.sun.management.internal=ALL-UNNAMED"]

SETTINGS = {
    "cluster_name": "bench", "partitioner": "org.apache.cassandra.dht.Murmur3Partitioner", "endpoint_snitch": "SimpleSnitch", "num_tokens": 16,
    "listen_address": "127.0.0.1", "rpc_address": "127.0.0.1", "commitlog_sync": "batch",
    # cassandra.yaml, where it differs from the built-in default
    "crypto_provider": [{"class_name": "org.apache.cassandra.security.DefaultCryptoProvider", "parameters": [{"fail_on_missing_provider": "false"}]}],
    # cassandra_latest.yaml, which enables the faster storage formats of Cassandra 5 for new clusters
    "memtable": {"configurations": {"default": {"class_name": "TrieMemtable"}}}, "memtable_allocation_type": "offheap_objects",
    "sstable": {"selected_format": "bti"}, "key_cache_size": "0MiB", "column_index_size": "4KiB", "commitlog_disk_access_mode": "auto",
    "default_compaction": {"class_name": "UnifiedCompactionStrategy", "parameters": {"scaling_parameters": "T4"}}, "trickle_fsync": True,
    "uuid_sstable_identifiers_enabled": True, "storage_compatibility_mode": "NONE"}

LOGGING = """<configuration>
  <appender name="out" class="ch.qos.logback.core.ConsoleAppender"><encoder><pattern>%level %date %msg%n</pattern></encoder></appender>
  <root level="INFO"><appender-ref ref="out"/></root>
</configuration>
"""


def recommended_heap_mib() -> int:
    """Applies the rule of cassandra-env.sh, half of the memory and at most 31 GiB, to a node's share of the machine. The manual's minimum is 2 GiB."""
    share_mib = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") // NODES >> 20
    return max(2048, min(share_mib // 2, 31744))


def check_machine(heap_mib: int) -> None:
    version = subprocess.run(["java", "--version"], capture_output=True, text=True, check=False).stdout.partition("\n")[0]
    if not re.match(r"\S+ 17\b", version):
        raise InvalidRun(f"Cassandra 5.0 needs Java 17, but the java on the PATH is '{version}'")
    available = re.search(r"MemAvailable:\s+(\d+)", pathlib.Path("/proc/meminfo").read_text())
    needed_mib = NODES * (heap_mib + 768) + 1024  # Each node also has memory outside its heap, and YCSB has a heap too.
    if available and int(available[1]) >> 10 < needed_mib:
        raise InvalidRun(f"three Cassandra nodes need about {needed_mib:,} MiB of memory, but {int(available[1]) >> 10:,} MiB are available; "
                         "free some memory or lower --heap-mib")


def is_busy(store: Store) -> bool:
    """Watches the servers for half a second."""
    before = store.usage()
    time.sleep(0.5)
    return store.usage().since(before).cpu_s > 0.5 * IDLE_CORES_MAX


class Node:
    """One JVM. JMX is off, because no port is configured for it."""

    def __init__(self, directory: pathlib.Path, options: list[str], settings: dict[str, Any]) -> None:
        directory.mkdir()
        self.output, self.collections = directory / "output.log", directory / "gc.log"
        (directory / "cassandra.yaml").write_text(json.dumps(settings, indent=1))
        (directory / "logback.xml").write_text(LOGGING)
        # Cassandra's start script also preloads jemalloc where it is installed.
        jemalloc = ctypes.util.find_library("jemalloc")
        environment = {**os.environ, "MALLOC_ARENA_MAX": "4", **({"LD_PRELOAD": jemalloc} if jemalloc else {})}
        with self.output.open("wb") as output:
            self.process = subprocess.Popen(
                ["java", *options, "-Xlog:gc:file=gc.log", "-Dlogback.configurationFile=logback.xml", "-Dcassandra-foreground=yes",
                 f"-Dcassandra.config={(directory / 'cassandra.yaml').as_uri()}", f"-Dcassandra.storagedir={directory}",
                 f"-Djava.io.tmpdir={directory}", *([f"-Dcassandra.libjemalloc={jemalloc}"] if jemalloc else []),
                 "org.apache.cassandra.service.CassandraDaemon"], cwd=directory, env=environment, stdin=subprocess.DEVNULL, stdout=output, stderr=output)

    def is_ready(self) -> bool:
        """Whether it serves clients and has found the other nodes."""
        output = self.output.read_text(errors="replace")
        if self.process.poll() is not None:
            raise InvalidRun(f"Cassandra exited with code {self.process.returncode} instead of serving:\n{output[-2000:]}")
        return "Startup complete" in output and len(set(re.findall(r"(\S+) is now UP", output))) == NODES - 1

    def heap_in_use_bytes(self) -> int:
        """What the latest garbage collection left, which is an upper bound on the live data."""
        sizes = re.findall(r"->(\d+)M\(", self.collections.read_text())
        return int(sizes[-1]) << 20 if sizes else 0

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()


class Cassandra(Store):
    """Three nodes that sync their commit logs before they acknowledge a write."""

    def __init__(self, workspace: Any, class_path: str, heap_mib: int, settings: dict[str, Any]) -> None:
        jars = {os.path.basename(jar).rpartition("-")[0]: jar for jar in class_path.split(os.pathsep)}
        self.title = "Cassandra " + jars["cassandra-all"].rpartition("-")[2].removesuffix(".jar")
        self.directory = workspace.path
        with zipfile.ZipFile(jars["cassandra-all"]) as server:
            compiler_hints = server.extract("META-INF/hotspot_compiler", workspace.path)
        cores = len(os.sched_getaffinity(0))
        # cassandra-env.sh
        options = [*JVM_OPTIONS, f"-Xms{heap_mib}m", f"-Xmx{heap_mib}m", f"-XX:MaxDirectMemorySize={heap_mib // 2}m", f"-XX:ParallelGCThreads={cores}",
                   f"-XX:ConcGCThreads={cores}", f"-XX:CompileCommandFile={compiler_hints}", f"-javaagent:{jars['jamm']}", "-cp", class_path]
        ports: set[int] = set()
        while len(ports) < 2 * NODES:
            ports.add(harness().closed_port())
        peer_ports, client_ports = sorted(ports)[:NODES], sorted(ports)[NODES:]
        # Seeds do not bootstrap, so they can all start at once.
        seeds = [{"class_name": "org.apache.cassandra.locator.SimpleSeedProvider",
                  "parameters": [{"seeds": ",".join(f"127.0.0.1:{port}" for port in peer_ports)}]}]
        self.nodes: list[Node] = []
        for peer_port, client_port in zip(peer_ports, client_ports):
            own = {"seed_provider": seeds, "storage_port": peer_port, "native_transport_port": client_port}
            self.nodes.append(Node(pathlib.Path(workspace.path, f"cassandra{peer_port}"), options, {**SETTINGS, **settings, **own}))
            workspace.daemons.append(self.nodes[-1])
        self.pids = [node.process.pid for node in self.nodes]
        self.hosts = ",".join(f"127.0.0.1:{port}" for port in client_ports)
        harness().wait_until("Cassandra to start", lambda: all([node.is_ready() for node in self.nodes]), START_PATIENCE_S)

    def background_work(self, loaded_at: float) -> str:
        return "compaction or compilation" if is_busy(self) else ""
