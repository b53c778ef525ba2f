// What this package uses of Node.js and browsers do not have. Its counterpart is browser.ts, which
// package.json chooses under the condition `browser`.

import { randomFillSync } from 'node:crypto'

export { isUtf8 } from 'node:buffer'

/** The forms of text that stand for bytes. */
export type ByteText = 'hex' | 'base64' | 'base64url' | 'latin1'

export function textOf(bytes: Uint8Array, form: ByteText): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString(form)
}

export function bytesOf(text: string, form: ByteText): Uint8Array {
  return Buffer.from(text, form)
}

export function utf8Length(text: string): number {
  return Buffer.byteLength(text)
}

/** Returns a piece of a pool or memory of its own, with anything in it. */
export function pooledBytes(length: number): Uint8Array {
  return Buffer.allocUnsafe(length)
}

/** Returns memory of its own, with anything in it. */
export function ownBytes(length: number): Uint8Array<ArrayBuffer> {
  return new Uint8Array(Buffer.allocUnsafeSlow(length).buffer)
}

/** Turns over each group of four bytes, in place. */
export function swap32(bytes: Uint8Array): void {
  Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).swap32()
}

export function fillRandom(target: Uint8Array): void {
  randomFillSync(target)
}

/** The process may end while such a timer is set. */
export function releaseTimer(timer: NodeJS.Timeout): void {
  timer.unref()
}

let lastCallbacks: (() => void)[] = []
let isExitWatched = false

/** A tick that is asked for within a promise callback runs when there are no more of those. */
export function deferLast(callback: () => void): void {
  if (lastCallbacks.push(callback) === 1) queueMicrotask(askForTick)
  if (isExitWatched) return
  isExitWatched = true
  // A program may exit right after its last `await`.
  process.on('exit', runLastCallbacks)
}

function askForTick(): void {
  process.nextTick(runLastCallbacks)
}

function runLastCallbacks(): void {
  const callbacks = lastCallbacks
  lastCallbacks = []
  let next = 0
  try {
    while (next < callbacks.length) callbacks[next++]?.()
  } finally {
    for (const callback of callbacks.slice(next)) deferLast(callback)
  }
}

/** `Buffer.from` has a pool too, but takes twice as long for a short text. */
const poolBytes = 8192
let pool:
  | {
      readonly bytes: Buffer
      readonly memory: ArrayBufferLike
      readonly offset: number
      used: number
    }
  | undefined

/** Encodes text that is no key and is soon dropped. Short results share their memory. */
export function utf8EncodePooled(text: string): Uint8Array {
  // A code unit takes at most three bytes.
  const bytesMax = 3 * text.length
  // A piece of the pool of Node.js cannot be transferred to a thread, which would empty all results in it.
  if (bytesMax > poolBytes / 2 || poolBytes >= Buffer.poolSize / 2) {
    const { buffer, byteOffset, length } = Buffer.from(text)
    return new Uint8Array(buffer, byteOffset, length)
  }
  if (pool === undefined || pool.used + bytesMax > poolBytes) {
    const bytes = Buffer.allocUnsafe(poolBytes).fill(0)
    pool = { bytes, memory: bytes.buffer, offset: bytes.byteOffset, used: 0 }
  }
  const length = pool.bytes.write(text, pool.used)
  const encoded = new Uint8Array(pool.memory, pool.offset + pool.used, length)
  pool.used += length
  return encoded
}

/** Tells the programmer of a mistake that does not stop the call. */
export function warn(code: string, message: string): void {
  process.emitWarning(message, { type: 'MyelinWarning', code })
}
