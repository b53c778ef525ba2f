// The trace contexts of messages (spec/session-protocol.md, "Trace notes"). A context
// travels ahead of its message, as credit for a request that the peer does not know yet, which an
// agent without traces ignores. Sessions are the only carrier of the contexts of messages and mail,
// so `carriesTraces` alone keeps them off anonymous paths.

import { concatBytes, hexEncode } from '@myelin/base'
import { isTraceparent } from '@myelin/base/tracing'
import type { ByteStream } from '@myelin/transport'
import { encodeFrame, requestNotes } from '@myelin/wire'
import { tracesPendingMax } from '../limits.ts'
import { mayTellRelease } from '../releases.ts'

/** A value from this one on is part of a context. No grant of credit is so large. */
export const traceNoteMin = 2 ** 31
/** The trace id, the span id, the flags and the index are 27 bytes, of which a note holds three. */
const notesPerTrace = 9
const contextBytes = 3 * notesPerTrace

/** Contexts by their index in a message. Only a batch of mail has other indexes than 0. */
export type Traces = ReadonlyMap<number, string>

/** False for onion routes and dark domains, where a trace id would link the two ends. */
export function carriesTraces(path: Pick<ByteStream, 'transport' | 'isPadded'>): boolean {
  return mayTellRelease(path.transport) && path.isPadded !== true
}

/** Returns undefined for a text that is no `traceparent`. */
export function encodeTraceNotes(id: number, index: number, trace: string): Uint8Array | undefined {
  if (!isTraceparent(trace)) return undefined
  const hex = trace.slice(3).replaceAll('-', '') + index.toString(16).padStart(4, '0')
  const notes = Array.from({ length: notesPerTrace }, (_, position) => {
    const word = Number.parseInt(hex.slice(6 * position, 6 * position + 6), 16)
    return encodeFrame.requestNote(requestNotes.credit, id, traceNoteMin + (position << 24) + word)
  })
  return concatBytes(...notes)
}

/** Keeps the contexts that have arrived until their messages do. */
export class PendingTraces {
  readonly #byId = new Map<number, Map<number, string>>()
  readonly #context = new Uint8Array(contextBytes)
  #position = 0
  #count = 0
  #lastTakenId = 0

  get isEmpty(): boolean {
    return this.#count === 0
  }

  /** A note that is out of order is dropped with its context. */
  note(id: number, value: number): void {
    const position = (value >>> 24) & 0x7f
    if (position !== 0 && position !== this.#position) return
    this.#context.set([value >>> 16, value >>> 8, value], 3 * position)
    this.#position = (position + 1) % notesPerTrace
    if (this.#position === 0) this.#add(id, hexEncode(this.#context))
  }

  take(id: number): Traces | undefined {
    this.#lastTakenId = id
    return this.#remove(id)
  }

  #add(id: number, hex: string): void {
    const trace = `00-${hex.slice(0, 32)}-${hex.slice(32, 48)}-${hex.slice(48, 50)}`
    if (!isTraceparent(trace) || !this.#makeRoom()) return
    const traces = this.#byId.get(id) ?? new Map<number, string>()
    this.#count -= traces.size
    this.#byId.set(id, traces.set(Number.parseInt(hex.slice(50), 16), trace))
    this.#count += traces.size
  }

  /** A message that later ones have overtaken may have been withdrawn. */
  #makeRoom(): boolean {
    if (this.#count < tracesPendingMax) return true
    const [oldest = 0] = this.#byId.keys()
    return ((this.#lastTakenId - oldest) | 0) > 0 && this.#remove(oldest) !== undefined
  }

  #remove(id: number): Traces | undefined {
    const traces = this.#byId.get(id)
    this.#byId.delete(id)
    this.#count -= traces?.size ?? 0
    return traces
  }
}
