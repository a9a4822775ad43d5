"""Checks that every plugin which needs an additional library is packaged separately from the server.

usage: plugin_packages.py PLUGINS_TXT DAEMON MODULE...

A library is additional if neither the daemon nor the default storage engine links against it.
"""
import pathlib
import subprocess
import sys


def needed(path: str) -> set[str]:
    headers = subprocess.run(["objdump", "-p", path], capture_output=True, text=True, check=True).stdout
    return {line.split()[1] for line in headers.splitlines() if "NEEDED" in line}


def main() -> int:
    listed, daemon, modules = pathlib.Path(sys.argv[1]).read_text(), sys.argv[2], sys.argv[3:]
    own = {line.split()[0].replace("/", "_") for line in listed.splitlines() if line.strip() and not line.startswith("#")}
    names = {pathlib.Path(module).stem: module for module in modules}
    usual = needed(daemon) | needed(names["storage_engine_lsm"])
    # A separately packaged plugin is built only if its library is installed, so look for it among the sources.
    sources = {f"{path.parent.name}_{path.name}" for path in pathlib.Path(sys.argv[1]).resolve().parents[1].glob("plugins/*/*")}
    bad = [f"packaging/plugins.txt names {name}, which is no plugin" for name in sorted(own - sources)]
    for name in sorted(own & set(names)):
        if any(name.rpartition("_")[2] in library for library in usual):
            bad.append(f"the server links the library of {name}")
    for name, module in sorted(names.items()):
        if name not in own and needed(module) - usual:
            bad.append(f"{name} needs {', '.join(sorted(needed(module) - usual))}: name it in packaging/plugins.txt")
    print("\n".join(bad) or f"{len(names)} plugins, {len(own)} in packages of their own")
    return 1 if bad else 0


sys.exit(main())
