"""Reaches an agent: the running one of a home, or a private one that this process starts.

A private agent ends when its standard input ends, and so with this process, even if that is killed."""

from __future__ import annotations

import asyncio
import contextlib
import json
import os
import socket
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

from . import _fork, _runtime
from ._child import Child
from ._link import Link
from ._socket import SocketTransport, enlarge

# Unsent bytes at which a link over pipes pauses.
_PIPE_BYTES = 1 << 20
# Longer paths do not fit the address of a Unix socket everywhere.
_SOCKET_PATH_BYTES_MAX = 103


def start_words(
    home: Path | None,
    name: str | None,
    listen: str | Sequence[str],
    peers: str | Sequence[str],
    mesh: bool | str | os.PathLike[str],
    settings: Mapping[str, Any],
) -> list[str]:
    """The options with which the command starts such an agent."""
    words = [] if home is None else ["--home", str(home), "--stay"]
    words += [] if name is None else ["--name", name]
    for option, named in (("--listen", listen), ("--peer", peers)):
        for address in [named] if isinstance(named, str) else named:
            words += [option, address]
    if mesh is True:
        words.append("--mesh")
    elif mesh:
        words += ["--mesh-key", os.fspath(mesh)]
    for path, value in settings.items():
        text = value if isinstance(value, str) else json.dumps(value)
        words += ["--set", f"{path}={text}"]
    return words


async def connect(path: Path) -> Link | None:
    """Connects to the door at this path. None if nobody listens there."""
    if sys.platform == "win32":
        return await _connect_pipe(path)
    end = _fork.own(socket.socket(socket.AF_UNIX))
    try:
        end.setblocking(False)
        with _short_name(path) as name:
            await asyncio.get_running_loop().sock_connect(end, name)
    except BaseException as error:
        end.close()
        if isinstance(error, OSError):
            return None
        raise
    link = Link()
    SocketTransport(end, link)
    return link


async def _connect_pipe(path: Path) -> Link | None:
    """On Windows the door is a named pipe, which only the default event loop can open."""
    link = Link()
    loop: Any = asyncio.get_running_loop()
    try:
        await loop.create_pipe_connection(lambda: link, "\\\\.\\pipe\\" + os.path.abspath(path))
    except OSError:
        link.abort()
        return None
    # The link gets its transport in the next turn of the loop.
    await asyncio.sleep(0)
    return link


@contextlib.contextmanager
def _short_name(path: Path) -> Iterator[str]:
    """A name of the socket that fits an address: if need be, one of this process alone."""
    if len(os.fsencode(path)) <= _SOCKET_PATH_BYTES_MAX:
        yield str(path)
        return
    if os.path.isdir("/proc/self/fd"):
        folder = os.open(path.parent, os.O_RDONLY)
        try:
            yield f"/proc/self/fd/{folder}/{path.name}"
        finally:
            os.close(folder)
        return
    with tempfile.TemporaryDirectory(prefix="myelin-", dir="/tmp") as own:
        os.symlink(path.absolute(), f"{own}/door")
        yield f"{own}/door"


async def start(words: Sequence[str], patience: float) -> tuple[Link, Child]:
    """Starts ``myelin door`` and connects to it. It has ``patience`` seconds for its first answer."""
    command = [*_runtime.command(), "door", *words]
    reading, writing = os.pipe()
    with contextlib.ExitStack() as undo, _fork.own(open(writing, "wb", buffering=0)):
        errors = undo.enter_context(_fork.own(open(reading, "rb", buffering=0)))  # noqa: SIM115
        link = Link()
        undo.callback(link.abort)
        link.watchdog.starting(patience)
        process = await _spawn(command, link, env=_runtime.environment(), stderr=writing)
        undo.pop_all()
    return link, Child(process, errors)


if sys.platform == "win32":
    from asyncio import windows_utils

    class _Output(asyncio.Protocol):
        def __init__(self, link: Link) -> None:
            self._link = link

        def data_received(self, data: bytes) -> None:
            self._link.data_received(data)

        def connection_lost(self, exc: Exception | None) -> None:
            self._link.abort()

    async def _spawn(command: list[str], link: Link, **options: Any) -> subprocess.Popen[Any]:
        # With a hidden console of its own, the agent opens no window and does not get Ctrl+C.
        options["creationflags"] = subprocess.CREATE_NO_WINDOW
        process = windows_utils.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, **options)
        loop = asyncio.get_running_loop()
        pipe, _ = await loop.connect_write_pipe(lambda: link, process.stdin)
        pipe.set_write_buffer_limits(high=_PIPE_BYTES)
        await loop.connect_read_pipe(lambda: _Output(link), process.stdout)
        return process

else:

    async def _spawn(command: list[str], link: Link, **options: Any) -> subprocess.Popen[Any]:
        # Unlike a pipe, a socket lets both processes copy at the same time.
        ours, theirs = map(_fork.own, socket.socketpair())
        with theirs:
            SocketTransport(ours, link, lingers=True)
            enlarge(theirs)
            # The agent must not get the interrupt of the terminal, because it still has to send what is left.
            end = theirs.fileno()
            return subprocess.Popen(command, stdin=end, stdout=end, start_new_session=True, **options)
