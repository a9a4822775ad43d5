"""Records which instance belongs to a node name, in a parameter of Systems Manager that all autoscalers share.

Parameter Store has no compare-and-set, and its reads can be stale, but it numbers the writes to a parameter. Each write therefore names the
version that its writer had read, and counts only if it directly follows that version. Readers skip all other writes.
"""
from __future__ import annotations

import dataclasses
import json
import random
import time
from collections.abc import Callable

from . import Failure
from .aws import Aws, CallFailed, Json

ATTEMPTS = 15


@dataclasses.dataclass(frozen=True)
class Launch:
    """One use of a node name, from before its instance is requested until after that instance is terminated."""
    token: str  # The client token of run-instances.
    owner: str  # Identifies the CA directory, and thus the cluster.
    datacentre: str
    rack: str
    digest: str  # The digest of the request. EC2 recognises a retry only if the request is the same.
    requested_at: float  # When the request was last sent, in seconds since 1970.
    instance: str = ""  # The instance's ID, once it is known. No other instance is given a certificate.
    delivered: bool = False
    removing: bool = False


class LaunchRecord:
    def __init__(self, aws: Aws, name: str) -> None:
        self._aws, self._name = aws, name
        self._version = 0
        self.launch: Launch | None = None  # The last known value, which may be out of date.
        self._read(0)

    def update(self, change: Callable[[Launch | None], Launch | None]) -> Launch | None:
        """Atomically applies `change` to the current value, and returns the result. It may call `change` several times."""
        for _ in range(ATTEMPTS):
            launch = change(self.launch)
            value = {"launch": dataclasses.asdict(launch) if launch else None, "after": self._version}
            try:
                version = self._aws.call("ssm", "put-parameter", {"Name": self._name, "Type": "String", "Overwrite": True,
                                                                  "Value": json.dumps(value)})["Version"]
            except CallFailed as failure:
                if failure.code != "TooManyUpdates":
                    raise
                version = self._version
            if version == self._version + 1:
                self._version, self.launch = version, launch
                return launch
            time.sleep(random.uniform(0, 3))
            self._read(version)
        raise Failure(f"{ATTEMPTS} attempts to update the parameter {self._name} conflicted with other writes")

    def swap(self, expected: Launch | None, wanted: Launch | None) -> bool:
        """Replaces the value if it is `expected`. Returns whether it is now `wanted`."""
        return self.update(lambda launch: wanted if launch == expected else launch) == wanted

    def _read(self, least_version: int) -> None:
        for _ in range(ATTEMPTS):
            try:
                history = self._aws.call("ssm", "get-parameter-history", {"Name": self._name})["Parameters"]
            except CallFailed as failure:
                if failure.code != "ParameterNotFound":
                    raise
                history = []
            self._version = max((entry["Version"] for entry in history), default=0)
            if self._version >= least_version:
                self.launch = self._last_valid({entry["Version"]: entry["Value"] for entry in history})
                return
            time.sleep(2)
        raise Failure(f"version {least_version} of the parameter {self._name} was written, but cannot be read yet")

    def _last_valid(self, values: dict[int, str]) -> Launch | None:
        for version in range(self._version, 0, -1):
            try:
                value: Json = json.loads(values[version])
                if value["after"] == version - 1:
                    return Launch(**value["launch"]) if value["launch"] else None
            except (KeyError, TypeError, ValueError) as error:
                raise Failure(f"version {version} of the parameter {self._name} is missing, or was not written by this release of ec2-node; "
                              "if the node has no instance, delete the parameter") from error
        return None
