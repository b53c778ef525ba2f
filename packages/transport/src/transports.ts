// Combines several stream transports and chooses one by the address.

import { parseAddress } from './address.ts'
import { TransportError } from './errors.ts'
import type { StreamTransport } from './ports.ts'
import { unreadableAddress } from './written-address.ts'

/** Makes one transport from a list. The first one that `handles` an address is used. */
export function transports(list: readonly StreamTransport[]): StreamTransport {
  const find = (address: string): StreamTransport => {
    const found = list.find((transport) => transport.handles(address))
    if (found !== undefined) return found
    const parsed = parseAddress(address)
    if (!parsed.ok) throw unreadableAddress(address, parsed.fault)
    const names = list.map((transport) => transport.name).join(', ') || 'none'
    const isLibp2p = parsed.value.kind === 'libp2p'
    const hint = isLibp2p ? 'set libp2p.isOn' : `add one that does (present: ${names})`
    const message = `no transport here handles ${address}; ${hint}`
    throw new TransportError('TRANSPORT_ADDRESS', message, { kind: 'usage' })
  }
  return {
    kind: 'stream',
    name: 'transports',
    handles: (address) => list.some((transport) => transport.handles(address)),
    dial: async (address, options) => find(address).dial(address, options),
    listen: async (address, onStream) => find(address).listen(address, onStream),
  }
}
