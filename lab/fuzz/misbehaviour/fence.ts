// Transports that stand before the real ones, so that no lie can make an agent call anything outside
// its scene.

import { type DatagramTransport, type StreamTransport, TransportError } from '@myelin/transport'

const refuse = () =>
  Promise.reject(new TransportError('TRANSPORT_DENIED', 'it is outside the scene'))

export const streamFence: StreamTransport = {
  kind: 'stream',
  name: 'fence',
  handles: (address) =>
    /^\/(?:ip[46]|dns\w*|unix|ipc|shm)\b/.test(address) && !/\/udp\/\d+$/.test(address),
  dial: refuse,
  listen: refuse,
}

/** Its datagrams are all lost. */
export const datagramFence: DatagramTransport = {
  kind: 'datagram',
  name: 'fence',
  handles: (address) => /\/udp\/\d+$/.test(address),
  bind: async () => ({
    kind: 'datagram',
    transport: 'fence',
    localAddress: '/ip4/127.0.0.1/udp/9',
    datagramBytesMax: 1200,
    attach: () => {},
    send: () => true,
    close: async () => {},
  }),
}
