"""Builds a storage engine with the headers of 0.2.0, and runs the contract suite and the simulator with it.

usage: released_engine.py ASHLAR_PLUGIN_TEST ASHLAR_SIM

The engine lacks the later virtual methods, and never purges. It copies all entries for each write, so the large tests are left out.
"""
import pathlib
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[3]
RELEASE = "db5f110"
SKIPPED = 77

plugin_test, simulator = (pathlib.Path(word).resolve() for word in sys.argv[1:])
history = subprocess.run(["git", "-C", ROOT, "archive", RELEASE, "interfaces"], capture_output=True, check=False)
if history.returncode != 0:
    print(f"commit {RELEASE} is not in this clone: git fetch --unshallow")
    sys.exit(SKIPPED)
with tempfile.TemporaryDirectory() as directory:
    headers, engine = f"{directory}/interfaces", f"{directory}/storage_engine_notebook.so"
    subprocess.run(["tar", "-x", "-C", directory], input=history.stdout, check=True)
    subprocess.run([sys.executable, f"{headers}/fingerprint.py", f"{headers}/ashlar", f"{headers}/ashlar/fingerprint.h", "gcc 12 libstdc++"], check=True)
    subprocess.run(["g++", "-std=c++20", "-fPIC", "-shared", "-fvisibility=hidden", f"-Wl,--version-script={ROOT}/interfaces/one_symbol.map",
                    "-I", headers, ROOT / "tests/released" / RELEASE / "plugin.cc", "-o", engine], check=True)
    pathlib.Path(engine).chmod(0o644)
    subprocess.run([plugin_test, engine, "--gtest_filter=*.HoldsNothing*:*.Finds*:*.Eventually*:*.OnTheLoop*"], check=True)
    subprocess.run([simulator, "--plugin", engine, "--seeds", "2", "--seconds", "10"], check=True)
