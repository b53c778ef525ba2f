// The questions to the thread of an audit log, and its answers. Each question gets one answer, in the same order.

import type { MerkleRange, TreeHead } from '@myelin/crypto'
import type { AuditBatch } from '@myelin/guard/audit'

export interface AuditQuestions {
  readonly append: { readonly asks: AuditBatch; readonly answers: TreeHead }
  readonly keepCheckpoint: {
    readonly asks: { readonly size: number; readonly note: string }
    readonly answers: undefined
  }
  readonly prove: { readonly asks: MerkleRange; readonly answers: readonly Uint8Array[] }
  /**
   * Moves entries that are older than this, in milliseconds since 1970, to the archive. The answer
   * is their number.
   */
  readonly archive: { readonly asks: { readonly beforeMs: number }; readonly answers: number }
  /** Opens the log again after a failed write. The answer is what it holds. */
  readonly reopen: { readonly asks: undefined; readonly answers: TreeHead }
  readonly close: { readonly asks: undefined; readonly answers: undefined }
}

export type AuditQuestion = {
  readonly [Kind in keyof AuditQuestions]: {
    readonly kind: Kind
    readonly asks: AuditQuestions[Kind]['asks']
  }
}[keyof AuditQuestions]

export type AuditAnswer =
  | { readonly kind: 'opened'; readonly head: TreeHead; readonly checkpoint: string | undefined }
  | { readonly kind: 'answer'; readonly value: unknown }
  | { readonly kind: 'failed'; readonly message: string; readonly reason: string | undefined }
