"""Adds and removes the machine of one node name.

A run may be killed at any point, or race with another run. Each launch is therefore recorded before its instance is requested, and is forgotten
only when that instance is known to have ended or never to have existed. The next run continues from the record.
"""
from __future__ import annotations

import dataclasses
import hashlib
import json
import time
import uuid

from . import Failure, node_files
from .authority import Authority
from .aws import Aws, CallFailed, Json
from .instances import REFUSALS, Instance, Instances
from .launch_record import Launch, LaunchRecord
from .settings import Settings
from .user_data import user_data

# EC2 is eventually consistent. That an instance is not listed means nothing until this long after it was requested.
LOOKUP_LAG_S = 300
LOOKUP_EVERY_S = 10
ROUNDS = 10
# The autoscaler adds or releases a new node within this time. If it requests the name later, the instance belongs to an earlier node.
SAME_NODE_S = 3600


class Machine:
    def __init__(self, settings: Settings, aws: Aws, node: str) -> None:
        self._settings, self._aws, self._node = settings, aws, node
        self._authority = Authority(settings.ca_directory)
        self._owner = self._authority.identity()
        # Tags are copied when an instance is cloned or restored. Only the client token shows that this cluster's script started it.
        self._token_prefix = hashlib.sha256(self._owner.encode()).hexdigest()[:16]
        self._instances = Instances(settings, aws, node)
        self._record = LaunchRecord(aws, f"/ashlar/{settings.label}/launches/{node}")

    def add(self, datacentre: str, rack: str) -> str:
        """Makes sure that the node has a running instance, which has been sent its files. Returns a sentence for the log."""
        subnet = self._settings.subnet_of(datacentre, rack)
        digest = hashlib.sha256(json.dumps([datacentre, rack, self._request(subnet, uuid.UUID(int=0).hex)]).encode()).hexdigest()
        node_files.shared_settings(self._settings)
        self._authority.check()
        terminated: set[str] = set()  # These may still be listed as running.
        for _ in range(ROUNDS):
            launch = self._recorded()
            if launch is None:
                self._refuse_unrecorded_instances(terminated)
                wanted = Launch(self._token_prefix + uuid.uuid4().hex, self._owner, datacentre, rack, digest, time.time())
            elif launch.removing:
                terminated.update(one.id for one in self._finish_removal(launch))
                continue
            else:
                # A client token protects only against the same request in the same zone. Any other request must wait for the look-up.
                can_repeat = not launch.instance and launch.digest == digest and time.time() < launch.requested_at + LOOKUP_LAG_S
                instance = self._look_up(launch) if can_repeat else self._await(launch)
                if instance and not instance.has_ended:
                    return self._deliver(launch, instance)
                if instance or not can_repeat:
                    self._forget(launch)
                    continue
                wanted = dataclasses.replace(launch, requested_at=time.time())
            if self._record.swap(launch, wanted):
                instance = self._start(wanted, subnet, is_retry=launch is not None)
                if not instance.has_ended:
                    return self._deliver(wanted, instance)
                self._forget(wanted)
        raise Failure("other runs of this script keep changing the node's record")

    def remove(self, created_after: float = 0) -> str:
        """Makes sure that the node has no instance, unless it was requested before `created_after`. Returns a sentence for the log."""
        for _ in range(ROUNDS):
            launch = self._recorded()
            # These are listed before the swap, so that none of them can belong to a later launch.
            others = [one for one in self._instances.tagged() if not one.has_ended and not (launch and one.token == launch.token)]
            if created_after and not launch:
                self._refuse_unrecorded_instances(set())
            if launch and launch.delivered and not launch.removing and launch.requested_at < created_after:
                self._refuse_older_instance(launch)
            condemned = launch and dataclasses.replace(launch, removing=True)
            if self._record.swap(launch, condemned):
                own = [one for one in others if one.token.startswith(self._token_prefix)]
                for one in own:
                    self._instances.terminate(one)
                ended = own + (self._finish_removal(condemned) if condemned else [])
                self._authority.discard(self._node)
                if foreign := [one.id for one in others if one not in own]:
                    raise Failure(f"{', '.join(foreign)} has this node's tags, but this script did not start it for this cluster; terminate it "
                                  "yourself, or delete its tag ashlar:node")
                return f"terminated {', '.join(one.id for one in ended)} of {self._node}" if ended else f"{self._node} has no instance"
        raise Failure("other runs of this script keep changing the node's record")

    def _recorded(self) -> Launch | None:
        launch = self._record.launch
        if launch and launch.owner != self._owner:
            launch = self._record.update(lambda current: current)
        if launch and launch.owner != self._owner:
            raise Failure(f"a cluster with another CA directory uses the label {self._settings.label} for a node of this name; set a "
                          "different label in the settings file")
        return launch

    def _request(self, subnet: str, token: str) -> Json:
        return self._instances.request(subnet, user_data(self._settings, node_files.parameter_name(self._settings, token)))

    def _refuse_unrecorded_instances(self, terminated: set[str]) -> None:
        found = [one.id for one in self._instances.tagged() if not one.has_ended and one.id not in terminated]
        if found and self._record.swap(None, None):
            raise Failure(f"{', '.join(found)} has this node's tags, but no record; terminate it if it holds no data that you need, or "
                          "delete its tag ashlar:node")

    def _refuse_older_instance(self, launch: Launch) -> None:
        instance = self._await(launch)
        if instance and not instance.has_ended:
            raise Failure(f"its instance {instance.id} is older than the autoscaler's request, and may hold the data of an earlier node; if you "
                          "do not need that data, terminate the instance")

    def _look_up(self, launch: Launch) -> Instance | None:
        found = self._instances.with_id(launch.instance) if launch.instance else [one for one in self._instances.tagged() if one.token == launch.token]
        return found[0] if found else None

    def _await(self, launch: Launch) -> Instance | None:
        """Returns the launch's instance, or None once its absence can be trusted."""
        deadline = min(launch.requested_at, time.time()) + LOOKUP_LAG_S
        while True:
            is_final = time.time() >= deadline
            instance = self._look_up(launch)
            if instance or is_final:
                return instance
            time.sleep(LOOKUP_EVERY_S)

    def _start(self, launch: Launch, subnet: str, is_retry: bool) -> Instance:
        try:
            return self._instances.start(self._request(subnet, launch.token), launch.token)
        except CallFailed as failure:
            # The refusal of a retry says nothing about the earlier request.
            if failure.code == "IdempotentInstanceTerminated" or (failure.code.startswith(REFUSALS) and not is_retry):
                self._forget(launch)
            raise

    def _deliver(self, launch: Launch, instance: Instance) -> str:
        # After a success, the autoscaler would wait in vain for a new node, and then have the instance terminated.
        age_s = time.time() - launch.requested_at
        if instance.state not in ("pending", "running") or (launch.delivered and age_s > SAME_NODE_S):
            raise Failure(f"its instance {instance.id} is {instance.state}, was requested {age_s / 60:.0f} minutes ago, and may hold the data of "
                          "an earlier node; if you do not need that data, terminate the instance")
        current = self._amend(launch, instance)
        if current and not current.delivered:
            node_files.store(self._settings, self._aws, self._node, current, instance, self._authority.issue(self._node, instance.address))
            current = self._amend(launch, instance, delivered=True)
        if not current:
            if not launch.instance:  # The other run may not know of the instance.
                self._instances.terminate(instance)
            node_files.delete(self._settings, self._aws, launch)
            raise Failure(f"another run of this script withdrew the launch of {instance.id}")
        self._await_running(current, instance)
        return f"{self._node} has the instance {instance.id} at {instance.address} in rack {current.rack}"

    def _await_running(self, launch: Launch, instance: Instance) -> None:
        """EC2 can accept a launch and then abandon it, for example if it may not use the volume's encryption key."""
        deadline = time.time() + LOOKUP_LAG_S
        while instance.state == "pending":
            if time.time() >= deadline:
                raise Failure(f"its instance {instance.id} is not listed as running after {LOOKUP_LAG_S} s")
            time.sleep(LOOKUP_EVERY_S)
            instance = self._look_up(launch) or instance
        if instance.has_ended:
            self._forget(launch)
        if instance.state != "running":
            raise Failure(f"its instance {instance.id} is {instance.state} instead of running: {instance.reason}")

    def _amend(self, launch: Launch, instance: Instance, delivered: bool = False) -> Launch | None:
        """Records the launch's progress. Returns None if the launch has been withdrawn."""
        def change(current: Launch | None) -> Launch | None:
            if current is None or current.token != launch.token or current.removing:
                return current
            return dataclasses.replace(current, instance=instance.id, delivered=current.delivered or delivered)

        current = self._record.update(change)
        return current if current and current.token == launch.token and not current.removing else None

    def _finish_removal(self, launch: Launch) -> list[Instance]:
        instance = self._await(launch)
        live = [instance] if instance and not instance.has_ended else []
        for one in live:
            self._instances.terminate(one)
        self._forget(launch)
        return live

    def _forget(self, launch: Launch) -> None:
        """Frees the name, unless another run has made progress with the launch."""
        if launch.instance:
            node_files.delete(self._settings, self._aws, launch)
        self._record.swap(launch, None)
