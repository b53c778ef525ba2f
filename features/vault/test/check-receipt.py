"""Verifies a receipt with the COSE library `cwt`. Usage: check-receipt.py RECEIPT BATCH_ID PUBLIC_KEY, in
hexadecimal.
"""

import hashlib
import sys

import cbor2
from cwt import COSE, COSEKey


def root_of(entry: bytes, size: int, index: int, path: list[bytes]) -> bytes:
    """RFC 9162, section 2.1.3.2, by recursion over the tree instead of its bit tricks."""

    def up(at: int, width: int, rest: list[bytes]) -> bytes:
        if width == 1:
            if rest:
                raise ValueError("the path is too long")
            return hashlib.sha256(b"\x00" + entry).digest()
        left = 1 << (width - 1).bit_length() - 1
        if at < left:
            return hashlib.sha256(b"\x01" + up(at, left, rest[:-1]) + rest[-1]).digest()
        return hashlib.sha256(b"\x01" + rest[-1] + up(at - left, width - left, rest[:-1])).digest()

    return up(index, size, path)


receipt, batch_id, public_key = (bytes.fromhex(word) for word in sys.argv[1:4])
header, proofs, payload, _signature = cbor2.loads(receipt).value
claims = cbor2.loads(header)
if payload is not None or claims[395] != 1 or claims[4] != public_key:
    sys.exit("the header is wrong")
size, index, path = cbor2.loads(proofs[396][-1][0])
root = root_of(batch_id, size, index, path)
key = COSEKey.new({1: 1, 3: -8, -1: 6, -2: public_key, 2: public_key})
if COSE.new().decode(receipt, key, detached_payload=root) != root:
    sys.exit("the signature is wrong")
print(f"entry {index} of {claims['size']}")
