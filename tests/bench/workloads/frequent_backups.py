#!/usr/bin/python3
"""Measures what a backup every five minutes copies, for one node whose table has a TTL and is overwritten at a fixed rate.

The first backup is taken once the load has been compacted. The exit code is 1 if a request or a backup fails, or a response is wrong.
"""

import argparse
import tempfile

from backups import Backups
from phases import Data, Figures, common_parser, finish, load, measure, positive
from stores import Ashlar, started


def run(given: argparse.Namespace, document: Figures) -> None:
    data = Data(given.keys or (2000 if given.quick else 750_000), given.value_bytes)
    interval_s = given.interval or (1 if given.quick else 300)
    document.update(data._asdict(), interval_s=interval_s, rate=given.rate, backups=[])
    with tempfile.TemporaryDirectory(prefix="ashlar-backups.") as directory, started(Ashlar, 1, dict(given.set), "86400s") as store:
        assert isinstance(store, Ashlar)
        load(store, data, given.settle)
        backups = Backups(store, directory)
        document["backups"].append({"written_bytes": data.keys * data.value_bytes, **backups.take()})
        for _ in range(given.backups):
            written = measure(store, data, interval_s, given.rate, "--mix", "update=1", "--spread", "uniform", "--connections", str(given.connections))
            document["backups"].append({"written_bytes": written["requests"] * data.value_bytes, **backups.take()})


def show(document: Figures) -> None:
    if not document.get("backups"):
        return
    print(f"{document['keys']:,} keys of {document['value_bytes']:,} bytes, {document['rate']} overwrites per second, "
          f"and a backup every {document['interval_s']} s.\n")
    print(f"{'backup':>6}{'MB written':>14}{'MB copied':>14}{'MB in all':>14}{'seconds':>10}")
    for number, backup in enumerate(document["backups"], 1):
        sizes = "".join(f"{backup[name] / 1e6:14,.0f}" for name in ("written_bytes", "bytes_copied", "bytes"))
        print(f"{number:6}{sizes}{backup['create_s']:10.1f}")


def main() -> None:
    parser = common_parser(__doc__)
    parser.add_argument("--keys", type=positive, help="default: 750,000, or 2,000 with --quick")
    parser.add_argument("--value-bytes", type=positive, default=4000, help="default: 4000")
    parser.add_argument("--rate", type=positive, default=50, help="overwrites per second (default: 50)")
    parser.add_argument("--interval", type=positive, metavar="SECONDS", help="the time between two backups (default: 300, or 1 with --quick)")
    parser.add_argument("--backups", type=positive, default=5, help="the number of backups after the first (default: 5)")
    finish(parser.parse_args(), run, show)


if __name__ == "__main__":
    main()
