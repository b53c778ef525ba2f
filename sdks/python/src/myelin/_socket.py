"""A Unix socket as the transport of a link. The transports of asyncio copy a large message three times
before the system has it, and allocate 256 KiB for each read. This one hands the system the memory of
the message itself, in both directions."""

from __future__ import annotations

import asyncio
import contextlib
import socket
from collections import deque
from itertools import islice
from typing import Any

from ._frames import Buffer, FrameProtocol

# Below the size from which malloc asks the system for each allocation.
_READ_BYTES = 96 * 1024
# Unsent bytes at which the link is asked to pause, and at which it may go on.
_HIGH_BYTES = 1 << 20
_LOW_BYTES = _HIGH_BYTES // 4
# The send buffer that is asked of the system, which may grant less.
_SYSTEM_BYTES = 1 << 20
# Buffers in one call. POSIX guarantees this many.
_PARTS_MAX = 16


def enlarge(end: socket.socket) -> None:
    """Lets the socket hold a large message, so that its writer seldom has to be woken."""
    with contextlib.suppress(OSError):
        end.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, _SYSTEM_BYTES)


class SocketTransport(asyncio.WriteTransport):
    """Owns a connected socket. With ``lingers``, ``close`` ends only this direction, and the link is
    lost when the other side has ended too."""

    def __init__(self, end: socket.socket, protocol: FrameProtocol, *, lingers: bool = False) -> None:
        super().__init__()
        self._loop = asyncio.get_running_loop()
        self._socket = end
        self._protocol = protocol
        self._lingers = lingers
        self._unsent: deque[memoryview] = deque()
        self._unsent_bytes = 0
        self._is_paused = False
        self._is_closing = False
        self._is_lost = False
        end.setblocking(False)
        enlarge(end)
        protocol.connection_made(self)
        self._loop.add_reader(end.fileno(), self._read)

    def write(self, data: bytes | bytearray | memoryview[Any]) -> None:
        if self._is_closing:
            return
        sent = 0
        if not self._unsent:
            try:
                sent = self._socket.send(data)
            except BlockingIOError, InterruptedError:
                pass
            except OSError:
                self._stop_writing()
                return
        if sent < len(data):
            self._keep(data, sent)

    def get_write_buffer_size(self) -> int:
        return self._unsent_bytes

    def is_closing(self) -> bool:
        return self._is_closing

    def close(self) -> None:
        """Ends the connection when everything has been sent."""
        if not self._is_closing:
            self._is_closing = True
            if not self._unsent:
                self._finish()

    def abort(self) -> None:
        self._lose(None)

    def _keep(self, data: Buffer, sent: int) -> None:
        rest = memoryview(data)[sent:]
        if not self._unsent:
            self._loop.add_writer(self._socket.fileno(), self._send)
        # Anything but bytes may be changed by its owner before it has left.
        self._unsent.append(rest if isinstance(data, bytes) else memoryview(bytes(rest)))
        self._unsent_bytes += len(rest)
        if self._unsent_bytes > _HIGH_BYTES and not self._is_paused:
            self._is_paused = True
            self._protocol.pause_writing()

    def _send(self) -> None:
        unsent = self._unsent
        try:
            sent = self._socket.sendmsg(islice(unsent, _PARTS_MAX))
        except BlockingIOError, InterruptedError:
            return
        except OSError:
            self._stop_writing()
            return
        self._unsent_bytes -= sent
        while unsent and sent >= len(unsent[0]):
            sent -= len(unsent.popleft())
        if unsent:
            unsent[0] = unsent[0][sent:]
        else:
            self._loop.remove_writer(self._socket.fileno())
            if self._is_closing:
                self._finish()
        if self._is_paused and self._unsent_bytes <= _LOW_BYTES:
            self._is_paused = False
            self._protocol.resume_writing()

    def _stop_writing(self) -> None:
        """The other side has gone. Reading goes on to the end, because it may have said why."""
        self._is_closing = True
        self._unsent.clear()
        self._unsent_bytes = 0
        self._loop.remove_writer(self._socket.fileno())
        self._shut()

    def _finish(self) -> None:
        if self._lingers:
            self._shut()
        else:
            self._lose(None)

    def _shut(self) -> None:
        with contextlib.suppress(OSError):
            self._socket.shutdown(socket.SHUT_WR)

    def _read(self) -> None:
        protocol = self._protocol
        room = protocol.payload_room()
        try:
            data = self._socket.recv(_READ_BYTES) if room is None else b""
            count = len(data) if room is None else self._socket.recv_into(room)
        except BlockingIOError, InterruptedError:
            return
        except OSError as error:
            self._lose(error)
            return
        try:
            if count == 0:
                self._lose(None)
            elif room is None:
                protocol.data_received(data)
            else:
                room.release()
                protocol.payload_filled(count)
        except Exception as error:
            # The rest of what was read is gone, so no later frame could be found.
            self._lose(error)
            raise

    def _lose(self, error: Exception | None) -> None:
        if self._is_lost:
            return
        self._is_lost = self._is_closing = True
        self._unsent.clear()
        self._unsent_bytes = 0
        if self._loop.is_closed():
            self._socket.close()
            return
        self._loop.remove_reader(self._socket.fileno())
        self._loop.remove_writer(self._socket.fileno())
        self._socket.close()
        self._loop.call_soon(self._protocol.connection_lost, error)
