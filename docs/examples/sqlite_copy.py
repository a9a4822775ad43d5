"""Keeps a SQLite copy of a table current by following the table's change feed.

    ashlar table alter baskets --changes 24h
    python3 sqlite_copy.py baskets baskets.db
    sqlite3 baskets.db 'SELECT key, value FROM live'

It needs the Python library, which finds the nodes in ASHLAR_ENDPOINTS. Each event is stored in the same transaction as its position, so the
program can be killed at any moment and resumes without a gap, even in the middle of a snapshot. Of siblings, it keeps the latest.
"""
import argparse
import contextlib
import fcntl
import sqlite3
import sys

import ashlar

# These two pragmas make a commit cheap. A power failure may undo the last transactions, but it undoes their positions too.
SCHEMA = """
PRAGMA journal_mode = WAL;
PRAGMA synchronous = NORMAL;
CREATE TABLE IF NOT EXISTS entries (key BLOB PRIMARY KEY, value BLOB NOT NULL, expires REAL, stale INTEGER NOT NULL DEFAULT 0);
CREATE INDEX IF NOT EXISTS by_expiry ON entries (expires) WHERE expires IS NOT NULL;
CREATE TABLE IF NOT EXISTS follower (id INTEGER PRIMARY KEY CHECK (id = 1), position BLOB);
CREATE VIEW IF NOT EXISTS live AS
    SELECT key, value FROM entries WHERE expires IS NULL OR expires > (julianday('now') - 2440587.5) * 86400;
"""


def apply(db: sqlite3.Connection, event: ashlar.Change[bytes]) -> None:
    """An event may be delivered more than once, so applying it again must do no harm."""
    if event.kind == "snapshot_begin":
        db.execute("UPDATE entries SET stale = 1")
    elif event.kind == "snapshot_end":
        db.execute("DELETE FROM entries WHERE stale")
    elif event.kind == "change" and event.entry:
        expires = event.entry.expires
        db.execute("REPLACE INTO entries VALUES (?, ?, ?, 0)", (event.key_bytes, event.value, expires and expires.timestamp()))
    elif event.kind == "change":
        db.execute("DELETE FROM entries WHERE key = ?", (event.key_bytes,))
    # The feed has no event for expiry. The view hides expired rows until they are deleted here.
    db.execute("DELETE FROM entries WHERE expires < CAST(strftime('%s') AS INTEGER)")
    db.execute("REPLACE INTO follower VALUES (1, ?)", (event.position,))


def copy(table: ashlar.Table[bytes], db: sqlite3.Connection, follow: bool) -> None:
    db.executescript(SCHEMA)
    stored = db.execute("SELECT position FROM follower").fetchone()
    with table.changes(since=stored[0] if stored else None, follow=follow) as events:
        for event in events:
            with db:  # one transaction
                apply(db, event)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("table")
    parser.add_argument("file")
    parser.add_argument("--until-caught-up", action="store_true", help="exit once the copy is current")
    given = parser.parse_args()
    with open(given.file + ".lock", "wb") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)  # A second follower could replace a row with an older state.
        except BlockingIOError:
            sys.exit(f"another process is already updating {given.file}")
        with ashlar.connect(timeout=30) as store, contextlib.closing(sqlite3.connect(given.file, timeout=60)) as db:
            try:
                copy(store.table(given.table, merge="latest"), db, follow=not given.until_caught_up)
            except ashlar.Rejected as error:  # The library retries every transient failure itself.
                sys.exit(f"cannot follow {given.table}: {error}")


if __name__ == "__main__":
    main()
