"""A single-threaded client on top of the generated Thrift code, which retries requests where that is safe."""

import copy
import itertools
import time
import uuid

import client  # noqa: F401  (importing it puts the generated Thrift code on the path)
from thrift.protocol.TBinaryProtocol import TBinaryProtocolAccelerated
from thrift.transport.TSocket import TSocket
from thrift.transport.TTransport import TFramedTransport

from ashlar_thrift import Ashlar, constants
from ashlar_thrift.ttypes import HelloRequest, RequestOptions, StoreError

PASSING = (constants.ERROR_UNAVAILABLE, constants.ERROR_TIMED_OUT, constants.ERROR_OVERLOADED, constants.ERROR_CLOSED)


class Client:
    """Offers the calls of the API with safe retries, as in client.put(PutRequest(...)). It is not thread-safe."""

    def __init__(self, addresses: list[str], timeout_ms: int = 2000, patience_s: float = 20, socket=TSocket) -> None:
        self.socket = socket
        self.addresses, self.timeout_ms, self.patience_s = itertools.cycle(addresses), timeout_ms, patience_s
        self.transport = None

    def __getattr__(self, call: str):
        return lambda request: self.ask(call, request)

    def close(self) -> None:
        if self.transport:
            self.transport.close()
        self.transport = None

    def connect(self) -> None:
        host, port = next(self.addresses).rsplit(":", 1)
        plain = self.socket(host, int(port))
        plain.setTimeout(self.timeout_ms + 500)
        transport = TFramedTransport(plain)
        transport.open()
        self.transport = transport  # Assigned only now, because a TLS socket that was never opened cannot be closed.
        self.calls = Ashlar.Client(TBinaryProtocolAccelerated(transport))
        self.calls.hello(HelloRequest())  # Checks that the node responds, because a process that hangs still accepts connections.

    def ask(self, call: str, request):
        if hasattr(request, "options"):  # RingRequest has no options.
            # Copy the options, because the caller may share them between requests.
            request.options = copy.copy(request.options) or RequestOptions()
            request.options.timeout_ms = self.timeout_ms
        if call == "put":
            request.options.request_id = request.options.request_id or uuid.uuid4().bytes
        twice = (call in ("get", "exists", "multi_get", "scan", "ring") or call == "remove" and request.context
                 or call == "put" and not (request.overwrite or request.operation))
        end = time.monotonic() + self.patience_s
        while True:
            sent, pause_ms = False, 20
            try:
                if not self.transport:
                    self.connect()
                sent = True
                return getattr(self.calls, call)(request)
            except StoreError as failure:
                passes = failure.error_code in PASSING and (failure.retry_safe or twice)
                if not passes or time.monotonic() > end:
                    raise
                self.close()  # The next attempt goes to another node.
                pause_ms = failure.retry_after_ms or pause_ms
            except Exception:
                self.close()  # Otherwise a late response would be mistaken for that of the next call.
                if sent and not twice or time.monotonic() > end:
                    raise
            time.sleep(pause_ms / 1000)
