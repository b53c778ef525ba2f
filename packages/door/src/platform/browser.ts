// The counterpart of node.ts for the engine of an app, with as much of `Buffer` as the door uses. It is
// not a global, because other modules would take that as a sign that they run in Node.js.

import { concatBytes, utf8Encode } from '@myelin/base'

class DoorBuffer extends Uint8Array {
  static alloc = (length: number): DoorBuffer => new DoorBuffer(length)
  static allocUnsafe: (length: number) => DoorBuffer = DoorBuffer.alloc
  static allocUnsafeSlow: (length: number) => DoorBuffer = DoorBuffer.alloc
  static byteLength = (text: string): number => utf8Encode(text).length
  static concat = (parts: Uint8Array[]): DoorBuffer => new DoorBuffer(concatBytes(...parts))

  readUInt16BE(at: number): number {
    return ((this[at] as number) << 8) | (this[at + 1] as number)
  }

  readUInt32BE(at: number): number {
    return this.readUInt16BE(at) * 0x1_0000 + this.readUInt16BE(at + 2)
  }

  writeUInt16BE(value: number, at: number): void {
    this[at] = value >>> 8
    this[at + 1] = value
  }

  writeUInt32BE(value: number, at: number): void {
    this.writeUInt16BE(value >>> 16, at)
    this.writeUInt16BE(value, at + 2)
  }

  write(text: string, at: number): number {
    const bytes = utf8Encode(text)
    this.set(bytes, at)
    return bytes.length
  }

  copy(target: Uint8Array, at: number, from = 0): number {
    const taken = this.subarray(from, from + target.length - at)
    target.set(taken, at)
    return taken.length
  }

  override toString(_encoding?: 'utf8', from?: number, to?: number): string {
    return new TextDecoder('utf-8', { ignoreBOM: true }).decode(this.subarray(from, to))
  }
}

export const Buffer: typeof DoorBuffer = Object.assign(DoorBuffer, {
  from: (memory: ArrayBuffer, at: number, length: number) => new DoorBuffer(memory, at, length),
})

/** The door needs its callback to run after all promises that are ready. */
export function nextTick(callback: () => void): void {
  setTimeout(callback, 0)
}
