// Encrypts the frames between two agents under a secret that they have exchanged in their session.
// A packet of a stranger, or a recorded one, changes nothing and gets no answer.

import { utf8Encode } from '@myelin/base'
import { hkdfExpand, wipe } from '@myelin/crypto'
import { DatagramOpener, DatagramSealer } from '@myelin/session'
import { decodeHoleFrame, encodeHoleFrame, type HoleFrame } from './hole-frames.ts'
import { type HolePort, holeByte, idBytes } from './hole-ports.ts'

export const secretBytes = 32
const suite = 'aes-256-gcm'

/** One way to the peer. */
export interface Path {
  readonly port: HolePort
  readonly address: string
}

export class HoleCipher implements Disposable {
  readonly #id: Uint8Array
  readonly #sealer: DatagramSealer
  readonly #opener: DatagramOpener
  readonly #ears = new Map<HolePort, Disposable>()
  #isClosed = false

  /** The initiator is the side that has sent the request in the session. Wipes `secret`. */
  constructor(secret: Uint8Array, isInitiator: boolean) {
    const derive = (label: string, bytes = secretBytes) =>
      hkdfExpand('sha256', secret, utf8Encode(`myelin hole ${label}`), bytes)
    const [first, second] = [derive('initiator'), derive('responder')]
    this.#id = derive('id', idBytes)
    this.#sealer = new DatagramSealer(suite, isInitiator ? first : second)
    this.#opener = new DatagramOpener(suite, isInitiator ? second : first)
    wipe(secret)
  }

  /** Passes on the frames of the peer that arrive at this port. */
  listen(port: HolePort, take: (frame: HoleFrame, from: Path) => void): void {
    if (this.#isClosed) return
    const ear = port.receive(this.#id, (sealed, address) => {
      const opened = this.#opener.open(sealed)
      const frame = opened.ok ? decodeHoleFrame(opened.value.plaintext) : opened
      if (frame.ok) take(frame.value, { port, address })
    })
    this.#ears.set(port, ear)
  }

  send(frame: HoleFrame, { port, address }: Path): void {
    if (this.#isClosed) return
    const sealed = this.#sealer.seal(encodeHoleFrame(frame))
    const packet = new Uint8Array(1 + idBytes + sealed.length)
    packet[0] = holeByte
    packet.set(this.#id, 1)
    packet.set(sealed, 1 + idBytes)
    port.socket.send(packet, address)
  }

  [Symbol.dispose](): void {
    this.#isClosed = true
    for (const ear of this.#ears.values()) ear[Symbol.dispose]()
    this.#ears.clear()
    this.#sealer[Symbol.dispose]()
    this.#opener[Symbol.dispose]()
  }
}
