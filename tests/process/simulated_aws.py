"""A model of the parts of EC2 and Parameter Store that ec2-node uses, in virtual time.

Unlike moto, it has stale reads, client tokens that count only within a zone, and faults. It replaces the `aws` command inside the test's process.
"""

import copy
import fnmatch
import os
import random
import sys
import threading

from harness import ROOT

sys.path.insert(0, os.path.join(ROOT, "packaging", "autoscale"))
from ec2.aws import CallFailed


class Killed(BaseException):
    """Stands for SIGKILL."""


def refusal(code):
    return CallFailed("the model answered " + code, code)


class Clock:
    """Replaces the module `time`. Of the threads that together() starts, only the one that is due first runs."""

    def __init__(self):
        self.now, self.due, self.changed = 1e9, {}, threading.Condition()

    def time(self):
        return self.now

    def sleep(self, seconds):
        wake, me = self.now + seconds, threading.current_thread()
        if me in self.due:
            with self.changed:
                self.due[me] = wake
                self.changed.notify_all()
                self.changed.wait_for(lambda: min(self.due, key=self.due.get) is me)
        self.now = max(self.now, wake)

    def together(self, *functions):
        """Returns what each function returned or raised."""
        results = [None] * len(functions)

        def run(number):
            with self.changed:
                self.changed.wait_for(lambda: min(self.due, key=self.due.get) is threads[number])
            try:
                results[number] = functions[number]()
            except BaseException as error:
                results[number] = error
            with self.changed:
                del self.due[threads[number]]
                self.changed.notify_all()

        threads = [threading.Thread(target=run, args=(number,)) for number in range(len(functions))]
        self.due = dict.fromkeys(threads, self.now)
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        return results


class SimulatedAws:
    def __init__(self, ec2_lag_s=0, ssm_lag_s=0, seed=0):
        self.clock, self.random = Clock(), random.Random(seed)
        self.ec2_lag_s, self.ssm_lag_s = ec2_lag_s, ssm_lag_s
        self.instances, self.parameters = [], {}
        self.full_subnets = set()
        self.launch_error = ""  # If this is set, new instances end with it instead of running.
        self.calls = []
        self.faults = {}  # Maps a call's number or operation to an exception, and to whether the call takes effect before it is raised.
        self.most_live = 0

    def call(self, service, operation, request):
        self.clock.sleep(self.random.uniform(0.1, 2))
        error, takes_effect = self.faults.pop(len(self.calls), None) or self.faults.get(operation) or (None, True)
        self.calls.append((service, operation, copy.deepcopy(request)))
        try:
            response = getattr(self, operation.replace("-", "_"))(**request) if takes_effect else None
        finally:
            self.clock.sleep(self.random.uniform(0.1, 2))
            if error:
                raise error
        return response

    def live(self):
        return [one for one in self.instances if one["states"][-1][1] != "terminated"]

    def secrets(self):
        return {name: versions[-1] for name, versions in self.parameters.items() if versions[-1]["Type"] == "SecureString"}

    def set_state(self, instance, state):
        instance["states"].append((self.clock.now, state))

    def described(self, instance, state):
        return {"InstanceId": instance["id"], "ClientToken": instance["request"]["ClientToken"], "State": {"Name": state},
                "PrivateIpAddress": instance["address"], **({"StateReason": {"Message": self.launch_error}} if self.launch_error else {})}

    def visible(self):
        """Yields instances with their states of some time ago. A terminated instance disappears after an hour."""
        for one in self.instances:
            known = [change for change in one["states"] if change[0] <= self.clock.now - self.ec2_lag_s]
            if known and not (known[-1][1] == "terminated" and known[-1][0] < self.clock.now - 3600):
                yield one, known[-1][1]

    def run_instances(self, **request):
        assert len(request["ClientToken"]) <= 64 and len(request["UserData"]) <= 16384
        for one in self.instances:
            if all(one["request"][key] == request[key] for key in ("ClientToken", "SubnetId")):
                if one["request"] != request:
                    raise refusal("IdempotentParameterMismatch")
                if one not in self.live():
                    raise refusal("IdempotentInstanceTerminated")
                state = one["states"][-1][1]
                break
        else:
            if request["SubnetId"] in self.full_subnets:
                raise refusal("InsufficientInstanceCapacity")
            number = len(self.instances) + 1
            one = {"id": "i-%d" % number, "address": "10.0.1.%d" % number, "request": request, "states": [(self.clock.now, "running")],
                   "tags": {tag["Key"]: tag["Value"] for tag in request["TagSpecifications"][0]["Tags"]}}
            self.instances.append(one)
            self.most_live = max(self.most_live, len(self.live()))
            state = "pending"
            if self.launch_error:
                self.set_state(one, "terminated")
        return {"OwnerId": "123456789012", "Instances": [self.described(one, state)]}

    def describe_instances(self, Filters=(), InstanceIds=()):
        found = [self.described(one, state) for one, state in self.visible() if (not InstanceIds or one["id"] in InstanceIds) and all(
            fnmatch.fnmatchcase(one["tags"].get(wanted["Name"].removeprefix("tag:"), ""), wanted["Values"][0]) for wanted in Filters)]
        if InstanceIds and not found:
            raise refusal("InvalidInstanceID.NotFound")
        return {"Reservations": [{"OwnerId": "123456789012", "Instances": [one]} for one in found]}

    def terminate_instances(self, InstanceIds):
        found = [one for one, _ in self.visible() if one["id"] in InstanceIds]
        if not found:
            raise refusal("InvalidInstanceID.NotFound")
        for one in found:
            self.set_state(one, "terminated")
        return {"TerminatingInstances": [{"InstanceId": one["id"], "CurrentState": {"Name": "shutting-down"}} for one in found]}

    def put_parameter(self, Name, Value, Type, Overwrite=False, Tags=(), Tier="Standard", KeyId="alias/aws/ssm"):
        assert "{{" not in Value and len(Value) <= (4096 if Tier == "Standard" else 8192) and not (Overwrite and Tags)
        versions = self.parameters.setdefault(Name, [])
        if versions and not Overwrite:
            raise refusal("ParameterAlreadyExists")
        versions.append({"Value": Value, "Type": Type, "Tags": Tags, "KeyId": KeyId, "Version": len(versions) + 1, "at": self.clock.now})
        return {"Version": len(versions)}

    def get_parameter_history(self, Name):
        known = [one for one in self.parameters.get(Name, []) if one["at"] <= self.clock.now - self.random.uniform(0, self.ssm_lag_s)]
        if not known:
            raise refusal("ParameterNotFound")
        return {"Parameters": self.parameters[Name][:known[-1]["Version"]][-100:]}

    def delete_parameters(self, Names):
        deleted = [name for name in Names if self.parameters.pop(name, None)]
        return {"DeletedParameters": deleted, "InvalidParameters": [name for name in Names if name not in deleted]}
