"""Reads and validates the settings file of ec2-node."""
from __future__ import annotations

import configparser
import dataclasses
import pathlib
import re

from . import Failure

REQUIRED = ("cluster", "seeds", "ca_directory", "region", "launch_template", "repository", "repository_key")
DEFAULTS = {"label": "", "packages": "ashlar-server ashlar", "node_settings": "", "kms_key": "", "setup_timeout_s": "600"}


@dataclasses.dataclass(frozen=True)
class Settings:
    cluster: str
    label: str  # Identifies the cluster in tags and parameter names.
    seeds: str
    ca_directory: pathlib.Path
    region: str
    launch_template: str
    repository: str
    repository_key: pathlib.Path
    packages: str
    node_settings: pathlib.Path | None
    kms_key: str  # Empty for the key that the whole account shares.
    setup_timeout_s: int
    subnets: dict[str, str]  # By RACK or DATACENTRE/RACK.

    def subnet_of(self, datacentre: str, rack: str) -> str:
        subnet = self.subnets.get(f"{datacentre}/{rack}") or self.subnets.get(rack)
        if not subnet:
            raise Failure(f"the section [subnets] has no subnet for rack '{rack}' of {datacentre}; it lists {', '.join(self.subnets)}")
        return subnet


def checked(what: str, value: str, pattern: str, expected: str) -> str:
    if not re.fullmatch(pattern, value, re.ASCII):
        raise Failure(f"{what} must be {expected}")
    return value


def checked_name(what: str, value: str) -> str:
    """Accepts a name that is valid in a parameter's name, and has no wildcard of EC2's filters."""
    return checked(what, value, r"\w[\w.-]{0,99}", "a name of up to 100 letters, digits, dots, hyphens and underscores")


def read_settings(path: str) -> Settings:
    parser = configparser.ConfigParser(interpolation=None, delimiters=("=",), inline_comment_prefixes=("#",))
    parser.optionxform = str  # type: ignore[assignment]  # The names of racks are case-sensitive.
    try:
        parser.read_string(pathlib.Path(path).read_text(encoding="utf-8"), path)
    except (configparser.Error, UnicodeError) as error:
        raise Failure(f"{path} is not a valid settings file: {error}") from error
    if sorted(parser.sections()) != ["ec2", "subnets"] or not parser["subnets"]:
        raise Failure(f"{path} must have exactly two sections: [ec2], and [subnets] with at least one subnet")
    values = {**DEFAULTS, **parser["ec2"]}
    if unknown := sorted(set(values) - {*REQUIRED, *DEFAULTS}):
        raise Failure(f"{path} has unknown settings: {', '.join(unknown)}")
    if missing := [name for name in REQUIRED if not values.get(name)]:
        raise Failure(f"{path} must set {', '.join(missing)}")

    def value(name: str, pattern: str, expected: str) -> str:
        return checked(f"{name} in {path}", values[name], pattern, expected)

    directory = pathlib.Path(path).parent
    return Settings(
        cluster=values["cluster"],
        label=checked_name(f"label in {path}, which defaults to the cluster's name,", values["label"] or values["cluster"]),
        seeds=value("seeds", r"[^\s,]+:\d+(, *[^\s,]+:\d+)*", "a list such as 10.0.0.1:7314,10.0.0.2:7314"),
        ca_directory=directory / values["ca_directory"],
        region=value("region", r"[a-z]+(-[a-z]+)+-\d+", "a region such as eu-west-1"),
        launch_template=values["launch_template"],
        repository=value("repository", r"https?://[\w.:/~%+-]+", "an http or https URL without credentials or a query, because user data "
                         "is not secret").rstrip("/"),
        repository_key=directory / values["repository_key"],
        packages=value("packages", r"\w[\w.+:~=-]*( +\w[\w.+:~=-]*)*", "a list such as ashlar-server=1.2 ashlar=1.2"),
        node_settings=directory / values["node_settings"] if values["node_settings"] else None,
        kms_key=value("kms_key", r"[\w:/-]{0,256}", "a key's ID, ARN or alias, such as alias/shop-nodes"),
        setup_timeout_s=int(value("setup_timeout_s", r"[1-9]\d{0,3}", "a number of seconds from 1 to 9999")),
        subnets={rack: checked(f"the subnet of {rack} in {path}", subnet, r"subnet-[0-9a-f]+", "an ID such as subnet-0a1b2c3d")
                 for rack, subnet in parser["subnets"].items()})
