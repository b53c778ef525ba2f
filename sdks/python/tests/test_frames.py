"""Frames, payloads and arrays, without an agent."""

import json
import random
import struct
import tracemalloc
import unittest

from myelin import _frames as f
from myelin import _msgpack, payloads

try:
    import numpy
except ImportError:
    numpy = None


class Collected(f.FrameProtocol):
    def __init__(self):
        super().__init__()
        self.frames = []

    def frame_received(self, op, id, number, peer, type, options, payload, size):
        self.frames.append((op, id, number, peer, type, options, bytes(payload), size))


class Frames(unittest.TestCase):
    def test_a_frame_has_the_layout_of_the_specification(self):
        frame = f.head(f.REQUEST, 3, peer="bob", type="echo", options={"timeoutMs": 5}, payload_bytes=2)
        expected = struct.pack(">IBBHIIHH", 16 + 3 + 4 + 15 + 2, 7, 0, 3, 3, 0, 4, 15)
        self.assertEqual(frame, expected + b'bobecho{"timeoutMs":5}')

    def test_frames_survive_any_division_into_chunks(self):
        seed = 7
        rng = random.Random(seed)
        sent, wire = [], b""
        for id in range(200):
            payload = rng.randbytes(rng.choice([0, 1, 90, 20_000, 70_000]))
            peer, type = rng.choice(["", "bob", "ünï"]), rng.choice(["", "a-type"])
            head = f.head(f.MESSAGE, id, id * 7, peer, type, payload_bytes=len(payload))
            wire += head + payload
            sent.append((f.MESSAGE, id, id * 7, peer, type, b"", payload, len(head) + len(payload)))
        for longest in (1, 19, 4096, 300_000):
            protocol, at = Collected(), 0
            view = wire[:50_000] if longest == 1 else wire
            while at < len(view):
                end = at + rng.randint(1, longest)
                protocol.data_received(view[at:end])
                at = end
            expected = sent if longest > 1 else sent[: len(protocol.frames)]
            self.assertEqual(protocol.frames, expected, f"seed {seed}, chunks of {longest}")
            self.assertGreater(len(protocol.frames), 0)


class Payloads(unittest.TestCase):
    def test_messagepack_has_the_bytes_of_its_specification(self):
        # https://github.com/msgpack/msgpack/blob/master/spec.md#formats
        for value, encoded in (
            (None, "c0"),
            (True, "c3"),
            (127, "7f"),
            (-32, "e0"),
            (128, "cc80"),
            (-33, "d0df"),
            (65536, "ce00010000"),
            (1.5, "cb3ff8000000000000"),
            ("a", "a161"),
            (b"\1", "c40101"),
            ([1], "9101"),
            ({"a": 1}, "81a16101"),
            ("x" * 32, "d920" + "78" * 32),
            (list(range(16)), "dc0010" + "".join(f"{n:02x}" for n in range(16))),
        ):
            self.assertEqual(_msgpack.encode(value).hex(), encoded)
            self.assertEqual(_msgpack.decode(bytes.fromhex(encoded)), value)

    def test_integers_at_the_bounds_of_each_size_take_the_shortest_form(self) -> None:
        for size in (1, 2, 4, 8):
            for value in (2 ** (8 * size) - 1, -(2 ** (8 * size - 1))):
                self.assertEqual(len(_msgpack.encode(value)), 1 + size)
                self.assertEqual(_msgpack.decode(_msgpack.encode(value)), value)
                if size < 8:
                    self.assertEqual(len(_msgpack.encode(value + (1 if value > 0 else -1))), 1 + 2 * size)

    def test_malformed_messagepack_is_an_error(self):
        for encoded in ("", "c1", "a2", "92", "cd00", "c0c0", "a1ff", "c70201ff"):
            with self.assertRaises(ValueError, msg=encoded):
                _msgpack.decode(bytes.fromhex(encoded))

    def test_values_become_what_their_type_expects(self):
        self.assertEqual(payloads.encode("task", {"a": [1]}), b'{"a":[1]}')
        self.assertEqual(payloads.encode("task", "ü"), "ü".encode())
        self.assertEqual(payloads.encode("task", None), b"")
        self.assertEqual(payloads.encode("json", "ü"), b'"\\u00fc"')
        self.assertEqual(
            payloads.encode("status-update", {"state": "busy"}).hex(), "81a57374617465a462757379"
        )


@unittest.skipIf(numpy is None, "NumPy is not installed")
class Arrays(unittest.TestCase):
    def test_arrays_arrive_as_they_were_without_a_copy(self):
        from myelin import tensors

        arrays = {
            "w": numpy.arange(12, dtype=numpy.float32).reshape(3, 4).T,
            "empty": numpy.zeros((0, 3)),
            "scalar": numpy.array(5, dtype=numpy.int64),
            "big-endian": numpy.array([1, 2], dtype=">i4"),
        }
        packed = tensors.pack(arrays, {"round": "3"})
        found = tensors.unpack(packed)
        for name, array in arrays.items():
            numpy.testing.assert_array_equal(found[name], array)
            self.assertEqual(found[name].shape, array.shape)
        self.assertTrue(numpy.shares_memory(found["w"], numpy.frombuffer(packed, numpy.uint8)))
        self.assertTrue(found["w"].flags.aligned)
        self.assertEqual(tensors.metadata(packed), {"round": "3"})

    def test_an_array_is_copied_once_into_a_payload_that_cannot_change(self) -> None:
        array = numpy.ones(1 << 20, numpy.float32)
        tracemalloc.start()
        self.addCleanup(tracemalloc.stop)
        for value in (array, {"w": array}):
            self.assertIs(type(payloads.encode("weights", value)), bytes)
        self.assertLess(tracemalloc.get_traced_memory()[1], 1.1 * array.nbytes)

    def test_the_format_is_that_of_safetensors(self):
        from myelin import tensors

        try:
            from safetensors.numpy import load, save
        except ImportError:
            self.skipTest("safetensors is not installed")
        array = numpy.arange(6, dtype=numpy.float16).reshape(2, 3)
        numpy.testing.assert_array_equal(load(bytes(tensors.pack({"a": array})))["a"], array)
        numpy.testing.assert_array_equal(tensors.unpack(save({"a": array}))["a"], array)

    def test_floats_of_8_bits_are_read_and_other_types_are_named(self):
        from myelin import tensors

        def read(dtype, codes):
            entry = {"dtype": dtype, "shape": [len(codes)], "data_offsets": [0, len(codes)]}
            header = json.dumps({"a": entry}).encode()
            return tensors.unpack(struct.pack("<Q", len(header)) + header + bytes(codes))["a"]

        # The limits in table 2 of the OCP 8-bit Floating Point Specification.
        same = numpy.testing.assert_array_equal
        same(read("F8_E4M3", [0x7E, 0x08, 0x01, 0xFE, 0x7F]), [448, 2**-6, 2**-9, -448, numpy.nan])
        same(read("F8_E5M2", [0x7B, 0x04, 0x01, 0xFC, 0x7D]), [57344, 2**-14, 2**-16, -numpy.inf, numpy.nan])
        with self.assertRaisesRegex(ValueError, "has the type 'F8_E8M0', which Myelin cannot read"):
            read("F8_E8M0", [0])

    def test_malformed_arrays_are_errors(self):
        from myelin import tensors

        def payload(entry):
            header = json.dumps({"a": entry}).encode()
            return struct.pack("<Q", len(header)) + header + b"\0" * 8

        good = {"dtype": "F32", "shape": [2], "data_offsets": [0, 8]}
        self.assertEqual(tensors.unpack(payload(good))["a"].tolist(), [0, 0])
        for change in ({"dtype": "F3"}, {"shape": [3]}, {"data_offsets": [0, 9]}, {"data_offsets": [8, 0]}):
            with self.assertRaises(ValueError):
                tensors.unpack(payload({**good, **change}))
        for short in (b"", b"\xff" * 9, struct.pack("<Q", 2) + b"[]"):
            with self.assertRaises(ValueError):
                tensors.unpack(short)


if __name__ == "__main__":
    unittest.main()
