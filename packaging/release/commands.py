"""Runs the programs that prepare and test a release."""
import os
import pathlib
import shlex
import subprocess

ROOT = pathlib.Path(__file__).resolve().parents[2]
# Maven keeps its downloads here, so that nothing is installed into the user's own repository.
MAVEN_DOWNLOADS = ROOT / "build-languages/release/repository"
MAVEN = ("mvn", "--batch-mode", "--quiet", f"-Dmaven.repo.local={MAVEN_DOWNLOADS}")


class Failed(Exception):
    pass


def run(*words: object, cwd: pathlib.Path = ROOT, environment: dict[str, str] | None = None, is_shown: bool = False) -> str:
    """Returns the standard output of a command, unless it is shown. Variables that could name a real cluster are not passed on."""
    command = [str(word) for word in words]
    inherited = {name: value for name, value in os.environ.items() if not name.startswith("ASHLAR_") or name == "ASHLAR_CONTAINER_TOOL"}
    done = subprocess.run(command, cwd=cwd, env={**inherited, **(environment or {})}, stdin=subprocess.DEVNULL, capture_output=not is_shown,
                          text=True, check=False)
    if done.returncode != 0:
        raise Failed(f"`{shlex.join(command)}` exited with {done.returncode}\n{'' if is_shown else (done.stdout + done.stderr)[-4000:]}")
    return done.stdout or ""
