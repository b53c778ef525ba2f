"""Two virtual Bluetooth controllers of Bumble that hear each other.

One is behind a TCP port of loopback and one behind a terminal. Prints both, and ends with its input.
"""

import asyncio
import os
import socket
import subprocess
import sys

from bumble.controller import Controller
from bumble.link import LocalLink
from bumble.transport.pty import open_pty_transport
from bumble.transport.tcp_server import open_tcp_server_transport_with_socket


async def main() -> None:
    server = socket.create_server(("127.0.0.1", 0))
    terminal = sys.argv[1]
    link = LocalLink()
    transports = [
        await open_tcp_server_transport_with_socket(server),
        await open_pty_transport(terminal),
    ]
    # As after plugging it in: the agent has to make the line raw itself.
    line = os.open(terminal, os.O_RDWR | os.O_NOCTTY)
    subprocess.run(["stty", "sane"], stdin=line, check=True)
    for number, transport in enumerate(transports):
        Controller(f"C{number}", transport.source, transport.sink, link)
    port = server.getsockname()[1]
    print(f"/ip4/127.0.0.1/tcp/{port}/hci {os.path.realpath(terminal)}", flush=True)
    await asyncio.to_thread(sys.stdin.read)


asyncio.run(main())
