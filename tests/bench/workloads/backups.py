"""Takes frequent backups of a node during a benchmark, with the commands that docs/backup.md recommends for them."""

import contextlib
import json
import subprocess
import threading
import time
from typing import Iterator

from memory_limit import disk_bytes
from phases import Figures, progress
from stores import Ashlar, InvalidRun, harness

PATIENCE_S = 3600


class Backups:
    """Keeps only the newest backup, so that the directory stays about as large as the node's data."""

    def __init__(self, store: Ashlar, directory: str) -> None:
        self.store, self.directory = store, directory

    def command(self, *arguments: str) -> Figures:
        node = self.store.cluster.daemons[0]
        try:
            ran = subprocess.run([harness().ASHLAR, "backup", *arguments, "--json"], capture_output=True, text=True, check=False, timeout=PATIENCE_S,
                                 env=harness().clean_environment(ASHLAR_ENDPOINTS=node.endpoint, ASHLAR_ADMIN=node.admin_endpoint, ASHLAR_TIMEOUT="30s"))
        except subprocess.TimeoutExpired:
            raise InvalidRun(f"ashlar backup {arguments[0]} did not end within {PATIENCE_S} s") from None
        if ran.returncode != 0:
            raise InvalidRun(f"ashlar backup {arguments[0]} exited with {ran.returncode}: {ran.stderr.strip() or ran.stdout.strip()}")
        report: Figures = json.loads(ran.stdout)
        return report

    def take(self) -> Figures:
        """Raises InvalidRun unless the backup is complete, and is the only one that is left in the directory."""
        begun = time.monotonic()
        created = self.command("create", "--to", self.directory, "--no-count", "--reread", "0")
        created_at = time.monotonic()
        kept = self.command("prune", "--from", self.directory, "--keep-last", "1")["kept"]
        if created["missing"] or kept != [created["backup"]]:
            raise InvalidRun(f"backup {created['backup']} lacks the nodes {created['missing']}, and pruning kept {kept}")
        backup = {**{name: created[name] for name in ("backup", "tables", "bytes", "bytes_copied")}, "create_s": round(created_at - begun, 2),
                  "prune_s": round(time.monotonic() - created_at, 2), "directory_bytes": disk_bytes(self.directory)}
        progress("backup: " + json.dumps(backup))
        return backup

    @contextlib.contextmanager
    def scheduled(self, origin: float, interval_s: int, taken: list[Figures], problems: list[str]) -> Iterator[None]:
        """Takes a backup in the middle of each interval after the monotonic time `origin`, or as soon as the previous one has ended."""
        stop = threading.Event()

        def keep_taking() -> None:
            due = origin + interval_s / 2
            while not stop.wait(max(0, due - time.monotonic())):
                begun = time.monotonic()
                try:
                    taken.append({"at_s": round(begun - origin, 2), "late_s": round(begun - due, 2), **self.take()})
                except (InvalidRun, OSError, ValueError) as problem:
                    problems.append(f"the backup after {begun - origin:.0f} s failed: {problem}")
                    progress(problems[-1])
                due += interval_s

        thread = threading.Thread(target=keep_taking)
        thread.start()
        try:
            yield
        finally:
            stop.set()
            thread.join()
