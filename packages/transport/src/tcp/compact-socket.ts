// Frees 280 bytes that Node.js keeps for each socket and that a stream does not need. On a runtime
// with other internals, the socket stays as it is.

import type { Socket } from 'node:net'

/** Call this when the stream has read the addresses and added its listeners. */
export function compactSocket(socket: Socket): void {
  // Node.js asks the system again for an address that it has not cached.
  if ('_peername' in socket) Object.assign(socket, { _peername: null, _sockname: null })
  // Its own listener does nothing for a half-open socket, and a single listener needs no list.
  const own = socket.listeners('end').find(({ name }) => name === 'onReadableStreamEnd')
  if (own !== undefined && socket.allowHalfOpen) socket.off('end', own as () => void)
}
