"""Checks the layers: dependencies only point down, and the deterministic code does not touch the outside world.

usage: layers.py includes SOURCE_ROOT
       layers.py symbols SOURCE_ROOT BUILD_ROOT LIBRARY...

`includes` walks every #include of interfaces/, kernel/, server/ and plugins/. `symbols` asks nm which outside functions
the deterministic libraries link against. Both print every violation with its file and exit 1 if there is one.
"""
import pathlib
import re
import subprocess
import sys

# The layer of each module of kernel/core, and of the features, the host and the server. A module may include lower layers and
# its own files, but no other module of its layer. include_cycles.py checks the directories within a layer.
LAYERS = {
    "base": 1,
    "wire": 2,
    "port": 3,
    "ledger": 4,
    "ring": 4,
    "member": 5,
    "access": 5,
    "tables": 6,
    "consensus": 7,
    "request": 7,
    "handoff": 7,
    "repair": 7,
    "balance": 7,
    "node": 8,
    "features": 9,
    "host": 10,
    "server": 11,
}
# The directories of server/ whose code runs inside the node's state machine, and so must be as deterministic as the core.
DETERMINISTIC_IN_SERVER = ("server/planning/", "server/inspect/", "server/backup/", "server/quota/", "server/slow_log/", "server/mirrors/",
                           "server/modules/")
# Headers that deterministic code must not include: clocks, threads, files, sockets, random numbers, and libm.
WORLD = re.compile(
    r"<(chrono|thread|mutex|shared_mutex|condition_variable|future|random|fstream|filesystem|iostream|cstdio|stdio\.h|ctime|time\.h"
    r"|cmath|math\.h|unordered_map|unordered_set|csignal|unistd\.h|fcntl\.h|sys/.*|netinet/.*|pthread\.h|dlfcn\.h|boost/.*|thrift/.*"
    r"|zmq.*|spdlog/.*|yaml-cpp/.*|uuid.*)>"
)
PLUGIN_LIBRARIES = {"storage_engine/lsm": r"<lz4\w*\.h>"}
# Files that may include a header from WORLD. Most need a mutex for a short-lived lock, and explain why.
ALLOWED_WORLD = {
    "plugins/storage_engine/lsm/index_cache.cc": {"<mutex>", "<shared_mutex>"},  # only for the guards of its own lock
    # RocksDB calls these classes from whichever thread is using the database.
    **{f"plugins/storage_engine/rocksdb/{name}.h": {"<mutex>"} for name in ("commit_log", "database", "deferred_disk", "job_queue", "watched_disk")},
    "interfaces/kit/invariant.h": {"<cstdio>"},  # This header prints the name of a failed invariant before the process stops.
}
FORBIDDEN_SYMBOLS = re.compile(
    r"std::chrono::|std::thread|std::random_device|std::filesystem|std::basic_[io]?fstream|std::condition_variable"
    r"|\b(clock_gettime|gettimeofday|time|nanosleep|usleep|pthread_create|fork|socket|connect|accept|open|openat|fopen|read|pread|write"
    r"|pwrite|fsync|fdatasync|rand|random|srand|getrandom|getenv|dlopen)$"
)
INCLUDE = re.compile(r'^\s*#\s*include\s*([<"][^>"]+[>"])', re.M)
violations = []


def violation(path: object, why: str) -> None:
    violations.append(f"{path}: {why}")


def includes_of(path: pathlib.Path) -> list[str]:
    return INCLUDE.findall(path.read_text(errors="replace"))


def sources(folder: pathlib.Path) -> list[pathlib.Path]:
    return sorted(p for p in folder.rglob("*") if p.suffix in {".h", ".cc"})


def module_of(path: str) -> str:
    return path.removeprefix("kernel/").removeprefix("core/").split("/")[0]


def feature_of(path: str) -> str | None:
    """Returns the directory of kernel/features that contains the file, if there is one."""
    parts = path.split("/")
    return parts[2] if parts[:2] == ["kernel", "features"] and len(parts) > 3 else None


def check_layers(root: pathlib.Path) -> None:
    paths = [str(path.relative_to(root)) for path in sources(root / "kernel") + sources(root / "server")]
    for module in sorted(set(LAYERS) - set(map(module_of, paths))):
        violation("tests/house/layers.py", f"gives a layer to '{module}', which has no sources")
    for path in paths:
        module = module_of(path)
        if module not in LAYERS:
            violation(path, f"'{module}' has no layer: give it one in tests/house/layers.py and docs/internals/code.md")
            continue
        is_deterministic = path.startswith(("kernel/core/", "kernel/features/", *DETERMINISTIC_IN_SERVER))
        for include in includes_of(root / path):
            name = include[1:-1]
            target = name.split("/")[0] if include[0] == '"' else None
            if target in ("..", "kernel", "core", "clients", "plugins", "tests"):
                violation(path, f"includes {name}: name a header by its module, as in ring/placement.h or host/os/clocks.h")
            if target in LAYERS and target != module and LAYERS[target] >= LAYERS[module]:
                violation(path, f"includes {name}: {target} (layer {LAYERS[target]}) is not below {module} (layer {LAYERS[module]})")
            if target == "features" and feature_of(path) not in (None, feature_of("kernel/" + name)):
                violation(path, f"includes {name}: a feature reaches other features only through the core")
            if is_deterministic and (WORLD.match(include) or (target in ("host", "server") and not name.startswith(DETERMINISTIC_IN_SERVER))):
                violation(path, f"includes {include}: deterministic code must not use a clock, thread, socket, file or random source")


def check_plugins(root: pathlib.Path) -> None:
    for path in sources(root / "plugins"):
        relative = path.relative_to(root)
        own = "/".join(relative.parts[1:3])
        for include in includes_of(path):
            name = include[1:-1]
            if include[0] == '"':
                here = (path.parent / name).exists() or (root / "plugins" / own / name).exists()
                if not here and not name.startswith(("ashlar/", "kit/")):
                    violation(relative, f"includes {name}: a plugin sees only interfaces/ and its own folder")
            elif WORLD.match(include) and include not in ALLOWED_WORLD.get(str(relative), ()):
                if not re.match(PLUGIN_LIBRARIES.get(own, "$^"), include):
                    violation(relative, f"includes {include}: a plugin reaches the world only through its Host")


def check_interfaces(root: pathlib.Path) -> None:
    for path in sources(root / "interfaces"):
        relative = path.relative_to(root)
        for include in includes_of(path):
            name = include[1:-1]
            is_generated_api = relative.parts[1] == "thrift" and name in ("ashlar_types.h", "ashlar_admin_types.h")
            if include[0] == '"' and not name.startswith(("ashlar/", "kit/")) and not is_generated_api:
                violation(relative, f"includes {name}: the contracts include nothing else")
            if include[0] == '"' and relative.parts[1] == "ashlar" and name.startswith("kit/"):
                violation(relative, f"includes {name}: the kit is for plugin authors, the contracts do not need it")
            if WORLD.match(include) and include not in ALLOWED_WORLD.get(str(relative), ()):
                violation(relative, f"includes {include}: the contracts touch neither the world nor libraries")


def check_symbols(build: pathlib.Path, libraries: list[str]) -> None:
    for library in libraries:
        listing = subprocess.run(["nm", "-C", "-u", library], capture_output=True, text=True, check=True).stdout
        for line in listing.splitlines():
            symbol = re.sub(r"@.*$", "", line.strip().removeprefix("U ").removeprefix("w ").strip())
            if FORBIDDEN_SYMBOLS.search(symbol):
                violation(pathlib.Path(library).relative_to(build), f"links against {symbol}")


def main() -> None:
    what, root = sys.argv[1], pathlib.Path(sys.argv[2]).resolve()
    if what == "includes":
        check_layers(root)
        check_plugins(root)
        check_interfaces(root)
    else:
        check_symbols(pathlib.Path(sys.argv[3]).resolve(), [str(pathlib.Path(p).resolve()) for p in sys.argv[4:]])
    for line in violations:
        print(line)
    print(f"{len(violations)} violations")
    sys.exit(1 if violations else 0)


main()
