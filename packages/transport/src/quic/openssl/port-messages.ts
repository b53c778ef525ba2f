// The messages that two ports exchange beside QUIC, on the same UDP port (spec/session-protocol.md §24).
// Their first byte lacks the bit that all packets of QUIC have (RFC 9000 §17.2, "fixed bit"):
//
//   mark      15 · 0 · "my" · cookie(16)            the last 20 bytes of a client's first packets
//   cookie    15 · 1 · id(8) · cookie(16)           the answer to a mark without a valid cookie
//   question  15 · 2 · id(8) · nonce(16) · tag(16)  are you there, at this address?
//   answer    15 · 3 · id(8) · nonce(16) · tag(16)
//   goodbye   15 · 4 · id(8) · zeros(16) · tag(16)  the connection is closed
//
// A QUIC implementation that does not know the mark ignores it as a packet that it cannot decrypt
// (§12.2). `id` is the connection id under which the receiver knows the connection.

import { createHmac } from 'node:crypto'
import { equalConstantTime } from '@myelin/crypto'

export const portMessageByte = 15
export const idBytes = 8
export const cookieBytes = 16
const kinds = { mark: 0, cookie: 1, question: 2, answer: 3, goodbye: 4 } as const
const probeKinds = ['question', 'answer', 'goodbye'] as const
export const nonceBytes = 16
const tagBytes = 16
export const markBytes = 4 + cookieBytes
const cookieAt = 2 + idBytes
const nonceAt = 2 + idBytes
const tagAt = nonceAt + nonceBytes
export const probeBytes = tagAt + tagBytes

const markStart = Uint8Array.of(portMessageByte, kinds.mark, 0x6d, 0x79)

/** Returns a mark. Without a cookie it asks for one. */
export function encodeMark(cookie: Uint8Array = new Uint8Array(cookieBytes)): Uint8Array {
  return Buffer.concat([markStart, cookie])
}

/** Returns the cookie of a mark at the end of a packet, or undefined if there is no mark. */
export function cookieOfMark(packet: Uint8Array): Uint8Array | undefined {
  const mark = packet.subarray(-markBytes)
  if (mark.length < markBytes || !markStart.every((byte, index) => mark[index] === byte))
    return undefined
  return mark.subarray(markStart.length)
}

export function encodeCookie(id: Uint8Array, cookie: Uint8Array): Uint8Array {
  return Buffer.concat([Buffer.of(portMessageByte, kinds.cookie), id, cookie])
}

/** What only the two ends of a connection can write. */
export interface Probe {
  readonly kind: (typeof probeKinds)[number]
  readonly nonce: Uint8Array
}

export type PortMessage = { readonly id: Uint8Array } & (
  | { readonly kind: 'cookie'; readonly cookie: Uint8Array }
  | (Probe & { readonly tag: Uint8Array })
)

/** Returns undefined if it is none. The fields are views. */
export function decodePortMessage(packet: Uint8Array): PortMessage | undefined {
  const id = packet.subarray(2, 2 + idBytes)
  if (packet[1] === kinds.cookie && packet.length === cookieAt + cookieBytes)
    return { kind: 'cookie', id, cookie: packet.subarray(cookieAt) }
  if (packet.length !== probeBytes) return undefined
  const kind = probeKinds.find((one) => kinds[one] === packet[1])
  if (kind === undefined) return undefined
  return { kind, id, nonce: packet.subarray(nonceAt, tagAt), tag: packet.subarray(tagAt) }
}

/**
 * Returns a probe. `key` is exported from the connection, so nobody else can write
 * one, and the side is part of the tag, so none can be sent back.
 */
export function encodeProbe(
  { kind, nonce }: Probe,
  { id, key, isServer }: { id: Uint8Array; key: Uint8Array; isServer: boolean },
): Uint8Array {
  const tag = tagOf({ kind, nonce }, key, isServer)
  return Buffer.concat([Buffer.of(portMessageByte, kinds[kind]), id, nonce, tag])
}

/** Whether the other side of the connection wrote this. */
export function isProbeOf(
  probe: Probe & { readonly tag: Uint8Array },
  key: Uint8Array,
  isServer: boolean,
): boolean {
  return equalConstantTime(probe.tag, tagOf(probe, key, isServer))
}

function tagOf({ kind, nonce }: Probe, key: Uint8Array, isServer: boolean): Uint8Array {
  const hmac = createHmac('sha256', key).update(Uint8Array.of(kinds[kind], isServer ? 1 : 0))
  return hmac.update(nonce).digest().subarray(0, tagBytes)
}
