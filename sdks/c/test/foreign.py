"""Calls the C package as a foreign library, with a callback. Arguments: library, door, peer."""

import ctypes
import sys


class Message(ctypes.Structure):
    _fields_ = [
        ("operation", ctypes.c_int),
        ("channel", ctypes.c_uint32),
        ("number", ctypes.c_uint32),
        ("peer", ctypes.c_char_p),
        ("type", ctypes.c_char_p),
        ("options", ctypes.c_char_p),
        ("payload", ctypes.c_void_p),
        ("size", ctypes.c_size_t),
        ("memory", ctypes.c_void_p),
    ]


Callback = ctypes.CFUNCTYPE(None, ctypes.c_void_p, ctypes.POINTER(Message), ctypes.c_void_p)

library = ctypes.CDLL(sys.argv[1])
library.myelin_connect.restype = ctypes.c_void_p
library.myelin_set_callback.restype = ctypes.c_int64
library.myelin_set_callback.argtypes = [ctypes.c_void_p, ctypes.c_char_p, Callback, ctypes.c_void_p]


@Callback
def answer(agent: int, message: ctypes._Pointer, _: None) -> None:
    asked = message.contents
    text = ctypes.string_at(asked.payload, asked.size).upper()
    library.myelin_answer(ctypes.c_void_p(agent), asked.number, text, ctypes.c_size_t(len(text)))


agent = ctypes.c_void_p(library.myelin_connect(sys.argv[2].encode(), None))
assert library.myelin_set_callback(agent, b"question", answer, None) > 0
got = Message()
asked = b"question why"
size = ctypes.c_size_t(len(asked))
assert (
    library.myelin_request(agent, sys.argv[3].encode(), b"call-back", asked, size, 0, ctypes.byref(got)) == 0
)
print(ctypes.string_at(got.payload, got.size).decode())
library.myelin_free(ctypes.byref(got))
library.myelin_destroy(agent)
