"""A peer that speaks the neural network protocol and nothing else, written from the byte layout in
spec/neural-network-protocol.md.

Arguments: port, network, file with key and certificate chain, file with the authority. Prints one line of
JSON for each packet that it receives. Needs nothing but Python's own library.
"""

import json
import socket
import ssl
import struct
import sys
import uuid
import zlib

TYPES = {
    1: "handshake",
    2: "handshake-ack",
    0x10: "forward-data",
    0x11: "backward-data",
    0x12: "hebbian-data",
    0x13: "weight-sync",
    0x20: "heartbeat",
    0x21: "disconnect",
    0xFF: "error",
}


def packet(kind, sequence, payload):
    return struct.pack(">4sBBIQI", b"NNP\0", 1, kind, len(payload), sequence, zlib.crc32(payload)) + payload


def floats(*values):
    return struct.pack(f">I{len(values)}f", len(values), *values)


def text(value):
    encoded = value.encode()
    return bytes([len(encoded)]) + encoded


def read_exactly(stream, length):
    data = b""
    while len(data) < length:
        more = stream.recv(length - len(data))
        if not more:
            raise EOFError
        data += more
    return data


def read_packet(stream):
    magic, version, kind, length, sequence, checksum = struct.unpack(">4sBBIQI", read_exactly(stream, 22))
    payload = read_exactly(stream, length)
    assert (magic, version, checksum) == (b"NNP\0", 1, zlib.crc32(payload))
    name, fields = TYPES[kind], None
    if name == "handshake-ack":
        fields = [str(uuid.UUID(bytes=payload[:16])), payload[16]]
    elif name == "backward-data":
        layer, count = struct.unpack_from(">BI", payload)
        fields = [layer, *struct.unpack(f">{count}f", payload[5:])]
    elif name == "error":
        fields = [struct.unpack_from(">H", payload)[0]]
    elif name == "disconnect":
        fields = [payload[1:].decode()]
    print(json.dumps([name, sequence, fields]), flush=True)
    return name


def main(port, network, own, authority):
    context = ssl.create_default_context(ssl.Purpose.SERVER_AUTH, cafile=authority)
    context.check_hostname = False  # Networks are named by UUID, not by host.
    context.load_cert_chain(own)
    with socket.create_connection(("127.0.0.1", int(port)), timeout=20) as raw:
        stream = context.wrap_socket(raw)
        hello = uuid.UUID(network).bytes + text("python") + struct.pack(">BHHI", 2, 3, 1, 0x07)
        # All in one write: the door finds the packets by itself.
        stream.sendall(
            packet(0x01, 1, hello)
            + packet(0x20, 2, struct.pack(">Q", 1750500000))
            + packet(0x10, 5, b"\x00" + floats(0.5, -1))
        )
        while read_packet(stream) != "backward-data":
            pass
        stream.sendall(packet(0x13, 6, b"\x00" + floats(1) + floats(2)))
        while read_packet(stream) != "error":
            pass
        stream.sendall(packet(0x10, 6, b"\x00" + floats(9)))
        try:
            while True:
                read_packet(stream)
        except EOFError:
            print(json.dumps(["end", None, None]), flush=True)


main(*sys.argv[1:])
