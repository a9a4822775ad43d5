"""Opens TCP connections for asyncio, using only the calls that every event loop implements (uvloop has no Happy Eyeballs option)."""
from __future__ import annotations

import asyncio
import socket
from typing import Any, List, Tuple

from ._nodes import PATIENCE

Address = Tuple[Any, ...]  # an item of getaddrinfo()


async def resolve(host: str, port: int) -> List[Address]:
    try:  # A numeric address needs no resolver thread.
        return list(socket.getaddrinfo(host, port, type=socket.SOCK_STREAM, flags=socket.AI_NUMERICHOST))
    except socket.gaierror:
        return list(await asyncio.get_running_loop().getaddrinfo(host, port, type=socket.SOCK_STREAM))


async def attempt(address: Address) -> socket.socket:
    plug = socket.socket(*address[:3])
    try:
        plug.setblocking(False)
        await asyncio.get_running_loop().sock_connect(plug, address[4])
    except BaseException:
        plug.close()
        raise
    return plug


def discard(task: "asyncio.Future[socket.socket]") -> None:
    if not task.cancelled() and not task.exception():
        task.result().close()


async def first_to_connect(addresses: List[Address]) -> socket.socket:
    """Tries the addresses in turn and returns the first socket that connects. The next attempt starts as soon as the previous one fails or
    is slow."""
    untried = list(addresses)
    attempts: List["asyncio.Future[socket.socket]"] = []
    failure: BaseException = OSError("the host name has no address")
    try:
        while untried or attempts:
            if untried:
                attempts.append(asyncio.ensure_future(attempt(untried.pop(0))))
            done, _ = await asyncio.wait(attempts, timeout=PATIENCE if untried else None, return_when=asyncio.FIRST_COMPLETED)
            for task in done:
                attempts.remove(task)
                error = task.exception()
                if error is None:
                    return task.result()
                failure = error
        raise failure
    finally:
        for task in attempts:
            task.cancel()
            task.add_done_callback(discard)


async def dial(protocol: asyncio.Protocol, host: str, port: int, **tls: Any) -> socket.socket:
    """Connects the protocol to any address of the host, and returns the socket. `tls` has the TLS arguments of create_connection()."""
    plug = await first_to_connect(await resolve(host, port))
    await asyncio.get_running_loop().create_connection(lambda: protocol, sock=plug, **tls)
    return plug
