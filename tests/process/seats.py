"""Convenience wrappers for the calls on a serial table in a test cluster."""

from client import *  # noqa: F403
from harness import SLOWEST_ANSWER, Cli, wait_until
from rivals import PASSING, new_id


def command(daemon):
    out = Cli(daemon)
    out.environment["ASHLAR_TIMEOUT"] = SLOWEST_ANSWER
    return out


def create(cluster, table, *more):
    done = command(cluster.daemons[0])("table", "create", table, "--resolver", "serial", *more)
    assert done.returncode == 0, done.stderr
    cluster.wait_table(table)
    return Seats(cluster, table)


class Seats:
    """A client of one table. Each call goes through the node with the index `at`. Transient errors are retried, and a write keeps
    its request ID."""

    def __init__(self, cluster, table):
        self.cluster, self.table = cluster, table

    def ask(self, at, call, request):
        request.table, request.options = self.table, request.options or RequestOptions()
        is_write = call in ("put", "put_if", "remove", "multi_put", "increment")
        if is_write:
            request.options.request_id = request.options.request_id or new_id()
        failures = []

        def answer():
            try:
                with self.cluster.store(at) as store:
                    return getattr(store, call)(request)
            except StoreError as failure:
                if failure.error_code not in PASSING:
                    raise
                failures[:] = [failure]
                if is_write and failure.may_have_landed:
                    request.options.repeated = True
                return None

        try:
            return wait_until("an answer to " + call, answer)
        except AssertionError as vain:
            raise AssertionError("%s: %s" % (vain, failures)) from None

    def get(self, key, at=0, **more):
        return self.ask(at, "get", GetRequest(key=key, **more))

    def put(self, key, value, at=0, **more):
        return self.ask(at, "put", PutRequest(key=key, value=value, **more))

    def put_if(self, key, value, expected=b"", at=0, **more):
        return self.ask(at, "put_if", PutIfRequest(key=key, value=value, expected=expected, **more))

    def remove(self, key, at=0, **more):
        return self.ask(at, "remove", RemoveRequest(key=key, **more))

    def settle(self, key, request_id, at=0):
        return self.ask(at, "settle", SettleRequest(key=key, request_id=request_id))

    def values(self, key, at=0):
        return [version.value for version in self.get(key, at).values]

    def explain(self, key, at=0):
        return command(self.cluster.daemons[at]).json("key", "explain", "--table", self.table, key.decode())[1]

    def owners(self, key, at=0):
        """Returns the numbers of the key's replicas, in the order in which they become its leader."""
        names = [daemon.name for daemon in self.cluster.daemons]
        return [names.index(one["name"]) for one in sorted(self.explain(key, at)["replicas"], key=lambda one: one["rank"])[:3]]
