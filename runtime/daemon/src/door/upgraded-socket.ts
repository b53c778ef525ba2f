// A connection of the door that carries the bytes of another protocol, as a stream of Node.js.

import { Duplex } from 'node:stream'
import type { Upgrade } from '@myelin/door'
import type { ByteStream } from '@myelin/transport'
import { hungUp } from '../control/local-control.ts'

export function upgradeTo(take: (socket: Duplex) => void): Upgrade {
  return (stream) => {
    const socket = new UpgradedSocket(stream)
    take(socket)
    return {
      data: (chunk) => socket.received(chunk),
      drain: () => socket.drained(),
      end: () => void socket.push(null),
      closed: () => void socket.destroy(hungUp()),
    }
  }
}

class UpgradedSocket extends Duplex {
  readonly #stream: ByteStream
  #written: (() => void) | undefined

  constructor(stream: ByteStream) {
    super()
    this.#stream = stream
  }

  received(chunk: Uint8Array): void {
    if (!this.push(chunk)) this.#stream.pause()
  }

  drained(): void {
    const written = this.#written
    this.#written = undefined
    written?.()
  }

  override _read(): void {
    this.#stream.resume()
  }

  override _write(chunk: Uint8Array, _encoding: string, written: () => void): void {
    if (this.#stream.write(chunk)) written()
    else this.#written = written
  }

  override _final(ended: () => void): void {
    this.#stream.end()
    ended()
  }

  override _destroy(error: Error | null, destroyed: (error: Error | null) => void): void {
    if (!this.writableFinished || !this.readableEnded) this.#stream.destroy()
    destroyed(error)
    this.drained()
  }
}
