"""A client for encrypted inference with TenSEAL, written from docs/reference/encrypted-inference.md.

Standard input has a join token and rows of preprocessed inputs as JSON. It prints their scores.
"""

import json
import os
import struct
import sys
import tempfile
from typing import Any

import myelin.sync
import tenseal.sealapi as seal
import zstandard

PARAMETERS = {"linear": (8192, 3), "square": (16384, 5)}
HEADER = bytes.fromhex("5ea1100401000000")
OWN_HEADER = bytes.fromhex("5ea1100403000000")


def save(thing: Any) -> bytes:
    """TenSEAL writes only to files, always compresses, and names version 4.3 in each header."""
    with tempfile.NamedTemporaryFile() as file:
        thing.save(file.name)
        packed = file.read()
    body: bytes = zstandard.ZstdDecompressor().decompressobj().decompress(packed[16:])
    return HEADER + struct.pack("<Q", 16 + len(body)) + body.replace(OWN_HEADER, HEADER)


def load(context: Any, saved: bytes) -> Any:
    cipher = seal.Ciphertext()
    with tempfile.NamedTemporaryFile() as file:
        file.write(saved.replace(HEADER, OWN_HEADER))
        file.flush()
        cipher.load(context, file.name)
    return cipher


def scores_of(agent: Any, peer: str, rows: list[list[float]]) -> list[list[float]]:
    def call(request: bytes) -> bytes:
        answer = bytes(agent.request(peer, "encrypted-inference", request).payload)
        if answer[0] != 0:
            raise RuntimeError(f"the server answers with status {answer[0]}")
        return answer[1:]

    description = json.loads(call(b"\0"))
    names = bytes.fromhex(description["model"]) + os.urandom(16)
    degree, primes = PARAMETERS[description["parameters"]]
    slots = degree // 2
    per_query = slots // description["width"]
    outputs = len(description["schema"]["target"].get("classes", [0]))
    if any(sum(value**2 for value in row) > description["normMax"] ** 2 for row in rows):
        raise ValueError("a row is out of range")

    parameters = seal.EncryptionParameters(seal.SCHEME_TYPE.CKKS)
    parameters.set_poly_modulus_degree(degree)
    parameters.set_coeff_modulus(seal.CoeffModulus.Create(degree, [60] * primes))
    context = seal.SEALContext(parameters, True, seal.SEC_LEVEL_TYPE.TC128)
    generator = seal.KeyGenerator(context)
    keys = []
    for step in (per_query * 8**power for power in range(4)):
        if step < slots:
            keys.append(seal.GaloisKeys())
            # TenSEAL takes the element of the Galois group, and not the step.
            generator.create_galois_keys([pow(3, step, 2 * degree)], keys[-1])
    if description["parameters"] == "square":
        keys.append(seal.RelinKeys())
        generator.create_relin_keys(keys[-1])
    for number, key in enumerate(keys):
        call(bytes([1, number]) + names + save(key))

    encoder = seal.CKKSEncoder(context)
    encryptor = seal.Encryptor(context, generator.secret_key())
    decryptor = seal.Decryptor(context, generator.secret_key())
    period = 1 << (len(rows[0]) - 1).bit_length()
    scores = []
    for first in range(0, len(rows), per_query):
        some = rows[first : first + per_query]
        values = [0.0] * slots
        for place, row in enumerate(some):
            for block in range(description["width"]):
                if block % period < len(row):
                    values[block * per_query + place] = row[block % period]
        plain, query = seal.Plaintext(), seal.Ciphertext()
        encoder.encode(values, 2.0**60, plain)
        encryptor.encrypt_symmetric(plain, query)
        decryptor.decrypt(load(context, call(bytes([2, 0]) + names + save(query))), plain)
        opened = encoder.decode_double(plain)
        for place in range(len(some)):
            scores.append([round(opened[block * per_query + place], 5) for block in range(outputs)])
    call(bytes([3, 0]) + names)
    return scores


if __name__ == "__main__":
    task = json.load(sys.stdin)
    with myelin.sync.Agent(name="python") as own:
        own.join(task["token"], roles=["member"])
        print(json.dumps(scores_of(own, "bob", task["rows"])))
