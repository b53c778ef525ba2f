// What the caller and an agent on its route tell each other: kind(1) · length(u16) · data · zeros.

import { ByteReader, ByteWriter } from '@myelin/base'
import { contentBytesAt } from './layer.ts'

/**
 * - `extend`: call this agent, with a request for it; `extended` has its answer.
 * - `connect`: open a tunnel to this agent; `connected` says that it has accepted.
 * - `data`, `end`: bytes for the tunnel, and the end of one direction.
 * - `failed`: the last wish could not be fulfilled, or the tunnel broke.
 * - `drop`: nothing, to hide when there is something.
 * - `store`, `fetch`: a part of a descriptor to keep, and the wish for one; the answer is `store`, too.
 * - `attend`: wait here for callers of a dark domain. Each comes as an `introduce`.
 * - `meet`, `join`: wait here for a domain, and meet a caller that waits. From then on, cells pass between them.
 * - `done`: the last wish was fulfilled.
 * - `visit`: like `connect`, but to where that agent takes anonymous visitors.
 */
export const commandKinds = [
  'extend',
  'extended',
  'connect',
  'connected',
  'data',
  'end',
  'failed',
  'drop',
  'store',
  'fetch',
  'attend',
  'introduce',
  'meet',
  'join',
  'done',
  'visit',
] as const
export type CommandKind = (typeof commandKinds)[number]

export interface Command {
  readonly kind: CommandKind
  readonly data: Uint8Array
}

const headBytes = 3

/** How much data fits in one cell for the agent at a place. */
export function dataBytesAt(place: number): number {
  return contentBytesAt(place) - headBytes
}

export function encodeCommand({ kind, data }: Command, place: number): Uint8Array {
  const content = new Uint8Array(contentBytesAt(place))
  content.set(new ByteWriter(headBytes).u8(commandKinds.indexOf(kind)).u16(data.length).finish())
  content.set(data, headBytes)
  return content
}

export function decodeCommand(content: Uint8Array): Command | undefined {
  const reader = new ByteReader(content)
  const kind = commandKinds[reader.u8()]
  const data = reader.bytes16()
  return kind !== undefined && reader.isValid ? { kind, data } : undefined
}
