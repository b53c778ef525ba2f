// What NATS and Redis do for a retained topic. They get only names and entries that they cannot read.

import type { ReaderGap } from '@myelin/mail'
import type { Contents, Limits, Position, Start } from '../log.ts'

export interface SealedEntry extends Position {
  readonly sealed: Uint8Array
}

export interface SealedPage {
  readonly items: readonly (SealedEntry | ReaderGap)[]
  readonly end: Position
  readonly hasMore: boolean
}

/** Resolves with undefined if the stream does not exist. */
export type ReadStream = (
  start: Start,
  mayWait: boolean,
  signal: AbortSignal,
) => Promise<SealedPage | undefined>

export interface Broker {
  readonly title: string
  readonly warnings: readonly { readonly says: string; readonly mend: string }[]
  /** Creates a stream, or changes its limits. */
  retain(stream: string, limits: Limits): Promise<void>
  /** Resolves with the cursor when the broker has stored the entry. Creates a stream that is missing. */
  append(stream: string, limits: Limits, sealed: Uint8Array): Promise<number>
  /** Resolves with undefined if the stream does not exist. */
  contents(stream: string): Promise<Contents | undefined>
  delete(stream: string): Promise<void>
  reader(stream: string): ReadStream
  close(): unknown
}
