// Tells apart what a batch can contain: changes, permits or a withdrawal.

import { err, ok, type Result } from '@myelin/base'
import {
  decodeWithdrawal,
  isPermits,
  isWithdrawal,
  type MarkedContent,
  readMarks,
  type Withdrawal,
} from '../batches/content.ts'
import { decodePermits, type Permit } from '../rights/permits.ts'

export type Content =
  | { readonly kind: 'changes'; readonly marked: MarkedContent }
  | { readonly kind: 'permits'; readonly permits: readonly Permit[] }
  | { readonly kind: 'withdrawal'; readonly withdrawal: Withdrawal }

export function readContent(
  content: Uint8Array,
): Result<Content, 'content_malformed' | 'permit_malformed'> {
  if (isPermits(content)) {
    const permits = decodePermits(content)
    return permits.ok ? ok({ kind: 'permits', permits: permits.value }) : permits
  }
  if (isWithdrawal(content)) {
    const withdrawal = decodeWithdrawal(content)
    return withdrawal.ok ? ok({ kind: 'withdrawal', withdrawal: withdrawal.value }) : withdrawal
  }
  const marked = readMarks(content)
  return marked.ok ? ok({ kind: 'changes', marked: marked.value }) : err('content_malformed')
}
