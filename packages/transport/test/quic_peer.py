"""The other side of quic-foreign.ts: QUIC as aioquic speaks it.

`client PORT` sends bytes to a listener of Myelin and prints how many came back. `server CERTIFICATE KEY`
prints its port and sends back what comes, until its input ends. `liar PORT` is a client with false
acknowledgements.
"""

import asyncio
import ssl
import sys

from aioquic.asyncio import connect, serve
from aioquic.quic.configuration import QuicConfiguration
from aioquic.tls import Epoch

ALPN = ["myelin"]
# The first bytes of the main stream: kind 1, an IPv4 address and its port.
GREETING = bytes([1, 4, 127, 0, 0, 1, 0, 9])


async def dial(port: int, is_lying: bool) -> None:
    configuration = QuicConfiguration(is_client=True, alpn_protocols=ALPN, verify_mode=ssl.CERT_NONE)
    async with connect("127.0.0.1", port, configuration=configuration) as peer:
        reader, writer = await peer.create_stream()
        writer.write(GREETING)
        await reader.readexactly(len(GREETING))
        if is_lying:
            # aioquic then acknowledges a million packets that it has never received.
            peer._quic._spaces[Epoch.ONE_RTT].ack_queue.add(0, 1_000_000)
        writer.write(bytes(100_000))
        writer.write_eof()
        try:
            print(len(await reader.read()), flush=True)
        except ConnectionError:
            print(-1, flush=True)


async def echo(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    if await reader.readexactly(1) != GREETING[:1]:
        return
    await reader.readexactly(len(GREETING) - 1)
    writer.write(GREETING)
    while data := await reader.read(65_536):
        writer.write(data)
    writer.write_eof()


async def listen(certificate: str, key: str) -> None:
    configuration = QuicConfiguration(is_client=False, alpn_protocols=ALPN)
    configuration.load_cert_chain(certificate, key)

    def handle(reader, writer):
        return asyncio.ensure_future(echo(reader, writer))

    server = await serve("127.0.0.1", 0, configuration=configuration, stream_handler=handle)
    print(server._transport.get_extra_info("sockname")[1], flush=True)
    await asyncio.get_running_loop().run_in_executor(None, sys.stdin.read)


role, *words = sys.argv[1:]
asyncio.run(listen(*words) if role == "server" else dial(int(words[0]), role == "liar"))
