// UDP multicast in place of a radio. Everyone in the group and on the same link is in range.

import { type Clock, type Logger, sleep } from '@myelin/base'
import { udp } from '@myelin/transport'
import type { Radio } from '../../bitchat/radio.ts'

/** Wi-Fi sends multicast at its lowest rate, so frames leave with pauses. */
const framePauseMs = 2
/** The largest payload of UDP over IPv4. The mesh chooses the size of its frames. */
const datagramBytesMax = 65_507

export interface MulticastRadioOptions {
  readonly group: string
  readonly port: number
  /** The IPv4 address of the interface. By default the system chooses. */
  readonly interface: string | undefined
  readonly clock: Clock
  readonly logger: Logger
}

export async function openMulticastRadio(
  options: MulticastRadioOptions,
): Promise<Radio & AsyncDisposable> {
  const { group, port, clock, logger } = options
  const address = `/ip4/${group}/udp/${port}`
  const chosen = options.interface === undefined ? {} : { interface: options.interface }
  const multicast = { ...chosen, ttl: 1, isLinkOnly: true }
  const socket = await udp({ datagramBytesMax, multicast, logger }).bind(address)
  const listeners = new Set<(frame: Uint8Array) => void>()
  socket.attach({
    message: (frame) => {
      for (const heard of listeners) heard(frame)
    },
    closed: () => listeners.clear(),
  })
  return {
    async send(frame) {
      // A frame that the system does not take is lost like any other, and the socket logs why.
      socket.send(frame.slice(), address)
      await sleep(clock, framePauseMs)
    },
    listen(heard) {
      listeners.add(heard)
      return { [Symbol.dispose]: () => void listeners.delete(heard) }
    },
    [Symbol.asyncDispose]: () => socket.close(),
  }
}
