// The counterpart of node.ts for browsers, with nothing but what all of them have.

import { base64, base64urlnopad, hex } from '@scure/base'
import type { ByteText } from './node.ts'

const coders = { hex, base64, base64url: base64urlnopad }
const encoder = new TextEncoder()
const strictDecoder = new TextDecoder('utf-8', { fatal: true })
/** `String.fromCharCode` takes its bytes as arguments, of which engines allow some 10,000. */
const chunkBytes = 8192
/** `crypto.getRandomValues` refuses more at once (Web Cryptography API §10.1.1). */
const randomBytesMax = 65_536

export function isUtf8(bytes: Uint8Array): boolean {
  try {
    strictDecoder.decode(bytes)
    return true
  } catch {
    return false
  }
}

export function textOf(bytes: Uint8Array, form: ByteText): string {
  if (form !== 'latin1') return coders[form].encode(bytes)
  let latin1 = ''
  for (let at = 0; at < bytes.length; at += chunkBytes)
    latin1 += String.fromCharCode(...bytes.subarray(at, at + chunkBytes))
  return latin1
}

/** Like Buffer.from, it returns something for every text: callers encode it again to compare. */
export function bytesOf(text: string, form: ByteText): Uint8Array {
  if (form === 'latin1') return Uint8Array.from(text, (character) => character.charCodeAt(0))
  try {
    return coders[form].decode(text)
  } catch {
    return new Uint8Array(0)
  }
}

export function utf8Length(text: string): number {
  return encoder.encode(text).length
}

export function pooledBytes(length: number): Uint8Array {
  return new Uint8Array(length)
}

export function ownBytes(length: number): Uint8Array<ArrayBuffer> {
  return new Uint8Array(length)
}

export function swap32(bytes: Uint8Array): void {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  for (let at = 0; at < bytes.length; at += 4) view.setUint32(at, view.getUint32(at), true)
}

export function fillRandom(target: Uint8Array): void {
  for (let at = 0; at < target.length; at += randomBytesMax)
    globalThis.crypto.getRandomValues(
      target.subarray(at, at + randomBytesMax) as Uint8Array<ArrayBuffer>,
    )
}

/** A page ends when its user closes it, whatever timers it has. */
export function releaseTimer(): void {}

/** Browsers have nothing between promise callbacks and the next task. */
export const deferLast: ((callback: () => void) => void) | undefined = undefined

export function utf8EncodePooled(text: string): Uint8Array {
  return new TextEncoder().encode(text)
}

/** An engine inside an app may have no console. */
export function warn(code: string, message: string): void {
  // biome-ignore lint/suspicious/noConsole: it is the standard error of a page
  globalThis.console?.warn(`[${code}] MyelinWarning: ${message}`)
}
