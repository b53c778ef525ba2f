// Writes that require a lock. Pure.
//
// Such a write travels with the condition `if: -1`, which no value meets, and has its own condition in
// `fenced`. So members of all versions refuse it alike, unless one of these happens:
//
//   Raft   The leader knows what the log will have done to the lock. It appends a plain write or a
//          plain refusal in its place, which members of all versions apply.
//   PBFT   All members have shown that they know this rule, and each checks the lock.

import { emptyBytes } from '@myelin/base'
import { openRecord, optional } from '@myelin/base/check'
import { encodeMsgpack } from '@myelin/wire'
import type { RequestOf, StoreCommand } from './commands.ts'
import { number, text } from './store-fields.ts'

type Write = Extract<StoreCommand, { readonly op: 'put' | 'delete' }>

/** The version of the store's rules from which on PBFT checks fences. */
export const fencesVersion = 4

const fieldName = encodeMsgpack('fenced')
const condition = openRecord({ key: text, fence: number, if: optional(number) })

/** The form in which a write travels. `fenced` comes first, for `isFenced`. */
export function fencedRequest(request: RequestOf<'put'> | RequestOf<'delete'>): object {
  const { lock, if: expected, ...write } = request
  if (lock === undefined) return request
  return { fenced: { ...lock, ...(expected !== undefined && { if: expected }) }, ...write, if: -1 }
}

/** Looks only at the name of the first field, because the leader asks this of every command. */
export function isFenced(command: Uint8Array): boolean {
  return fieldName.every((byte, i) => command[i + 1] === byte)
}

/** The plain command for a fenced write. Other commands stay as they are. */
export function resolveFenced(
  command: StoreCommand,
  fenceOf: (key: string) => number | undefined,
): StoreCommand {
  const { fenced, if: _, ...write } = command as Write & { readonly fenced?: unknown }
  if ((write.op !== 'put' && write.op !== 'delete') || !condition.accepts(fenced)) return command
  if (fenceOf(fenced.key) !== fenced.fence)
    return { op: 'put', key: '', value: emptyBytes, if: -1, nowMs: write.nowMs, lockState: 'lost' }
  return { ...write, ...(fenced.if !== undefined && { if: fenced.if }), lockState: 'held' }
}
