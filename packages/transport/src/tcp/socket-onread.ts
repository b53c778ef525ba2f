// Turns on the option `onread` of node:net for an accepted or inherited socket. Node.js offers it
// only for dialling, where `NetStream.connect` uses it, so this sets the fields that the option
// sets. On a runtime without them, the socket goes on emitting `data`.

import type { Socket } from 'node:net'

interface SocketInternals extends Record<symbol, unknown> {
  readonly _handle?: { useUserBuffer?(buffer: Uint8Array): void } | null
}

/** `callback` gets the number of bytes in `buffer`, and returns false to stop reading. */
export function setOnRead(
  socket: Socket,
  buffer: Uint8Array,
  callback: (bytes: number) => boolean,
): void {
  const internals = socket as unknown as SocketInternals
  const symbols = Object.getOwnPropertySymbols(socket)
  const [bufferKey, callbackKey] = ['kBuffer', 'kBufferCb'].map((name) =>
    symbols.find((symbol) => symbol.description === name && internals[symbol] === null),
  )
  const handle = internals._handle
  if (!bufferKey || !callbackKey || handle?.useUserBuffer === undefined) return
  internals[bufferKey] = buffer
  internals[callbackKey] = callback
  handle.useUserBuffer(buffer)
}
