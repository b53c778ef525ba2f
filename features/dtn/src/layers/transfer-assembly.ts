// Joins the segments of one bundle after the other (RFC 9174 §5.2.2). Claimed lengths are checked
// before they are used.

import { concatBytes } from '@myelin/base'
import { bundleBytesMax } from '../limits.ts'
import { type RefusalReason, type TcpclMessage, transferLengthType } from './tcpcl-message.ts'

export type Segment = Extract<TcpclMessage, { kind: 'segment' }>
export type Answer = Extract<TcpclMessage, { kind: 'ack' | 'refuse' }>

/**
 * The result of a segment: an answer now, one when the bundle is stored, none, or that it was out
 * of order.
 */
export type Assembled =
  | { readonly kind: 'answer'; readonly answer: Answer }
  | { readonly kind: 'bundle'; readonly bundle: Uint8Array; readonly answer: Answer }
  | { readonly kind: 'nothing' | 'stranger' }

export class TransferAssembly {
  #transfer = -1
  #parts: Uint8Array[] = []
  #bytes = 0
  #state: 'idle' | 'open' | 'refused' = 'idle'

  get isIdle(): boolean {
    return this.#state !== 'open'
  }

  /** `isEnding` means that no new transfers are accepted. */
  add({ isStart, isEnd, transfer, extensions, data }: Segment, isEnding: boolean): Assembled {
    if (isStart) {
      this.#transfer = transfer
      this.#parts = []
      this.#bytes = 0
      this.#state = 'open'
    }
    if (this.#state === 'idle' || this.#transfer !== transfer) return { kind: 'stranger' }
    // These segments were already on their way when the transfer was refused.
    if (this.#state === 'refused') return { kind: 'nothing' }
    this.#parts.push(data)
    this.#bytes += data.length
    const reason = isStart && isEnding ? 'session_terminating' : refusalOf(extensions, this.#bytes)
    if (reason !== undefined) {
      this.#state = 'refused'
      this.#parts = []
      return { kind: 'answer', answer: { kind: 'refuse', reason, transfer } }
    }
    const answer = { kind: 'ack', isStart, isEnd, transfer, bytes: this.#bytes } as const
    if (!isEnd) return { kind: 'answer', answer }
    this.#state = 'idle'
    // The bundle gets its own memory, because a chunk of the stream may contain many bundles.
    const bundle = concatBytes(...this.#parts)
    this.#parts = []
    return { kind: 'bundle', bundle, answer }
  }
}

function refusalOf(extensions: Segment['extensions'], bytes: number): RefusalReason | undefined {
  if (bytes > bundleBytesMax) return 'no_resources'
  for (const { type, isCritical, value } of extensions) {
    const isLength = type === transferLengthType && value.length === 8
    if (!isLength && isCritical) return 'extension_failure'
    const announced = isLength ? new DataView(value.buffer, value.byteOffset).getBigUint64(0) : 0n
    if (announced > BigInt(bundleBytesMax)) return 'no_resources'
  }
  return undefined
}
