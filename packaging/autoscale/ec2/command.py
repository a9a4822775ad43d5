"""The command line of ec2-node."""
import argparse
import os
import sys

from . import Failure
from .aws import Aws
from .machine import Machine
from .settings import checked_name, read_settings


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(
        prog="ec2-node", description="Starts or terminates the EC2 instance of the node $ASHLAR_NODE, for `ashlar cluster autoscale`. "
        "A new instance is placed in the subnet of $ASHLAR_DATACENTRE and $ASHLAR_RACK.")
    parser.add_argument("action", choices=("add", "remove"))
    parser.add_argument("--config", metavar="FILE", default="/etc/ashlar/ec2.conf", help="the settings (default: %(default)s)")
    given = parser.parse_args(arguments)
    try:
        node = checked_name("ASHLAR_NODE", os.environ.get("ASHLAR_NODE", ""))
        settings = read_settings(given.config)
        machine = Machine(settings, Aws(settings.region), node)
        if given.action == "add":
            outcome = machine.add(os.environ.get("ASHLAR_DATACENTRE") or "dc1", os.environ.get("ASHLAR_RACK", ""))
        else:
            outcome = machine.remove(float(os.environ.get("ASHLAR_CREATED_AFTER") or 0))
    except (Failure, OSError) as failure:
        print(f"ec2-node: cannot {given.action} {os.environ.get('ASHLAR_NODE') or 'a node'}: {failure}", file=sys.stderr)
        return 1
    print(f"ec2-node: {outcome}")
    return 0
