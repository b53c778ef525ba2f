// The methods of vaults that only commands call. Values are MessagePack in base64url. Pure.

import {
  type Checked,
  count,
  expecting,
  listOf,
  oneOf,
  openRecord,
  optional,
  type RecordOf,
  record,
} from '@myelin/base/check'
import {
  base64url,
  controlTimeoutMsMax,
  type MethodDeclarations,
  type MethodsOf,
  milliseconds,
  objectOf,
  option,
  shortText,
} from '@myelin/feature/methods'
import type { AgentId } from '@myelin/identity'
import type { VaultConflict } from '../changes.ts'
import { key, type lacking, named, vaultDoorMethods } from './door-protocol.ts'
import { importedChangesMax } from './limits.ts'

export interface ControlVaultChange {
  readonly key: string
  readonly kind: 'set' | 'delete' | 'add' | 'append'
  /** Missing if it was deleted. */
  readonly value?: string | undefined
  readonly by: AgentId
  readonly byName: string
  readonly atMs: number
}

export interface ControlWatchedChange extends Omit<ControlVaultChange, 'kind'> {
  readonly kind: ControlVaultChange['kind'] | 'reset'
  /** For `add`, what its writer has added so far. */
  readonly amount?: number
  readonly cursor: string
}

/** The `value` is an update for `append`, and empty for `delete`. */
const importedChange = expecting(
  'a change with kind, key and value',
  openRecord({ kind: oneOf('set', 'delete', 'append'), key, value: base64url }),
)
export type ControlImportedChange = Checked<typeof importedChange>

const keyed = { ...named, key }
const timeoutMs = milliseconds(controlTimeoutMsMax)

export const vaultMethods = {
  ...vaultDoorMethods,
  'vault-get': {
    describes:
      'Reads a value, or the `updates` of a document. `order` has their positions, the oldest first.',
    params: keyed,
    result: objectOf<
      {
        readonly value?: string
        readonly updates?: readonly string[]
        readonly order?: readonly number[]
      } & RecordOf<typeof lacking>
    >(),
  },
  'vault-set': {
    describes: 'Stores a value. Without one, it deletes the entry.',
    params: { ...keyed, value: optional(base64url) },
    result: record({ wasThere: option }),
  },
  'vault-import': {
    describes:
      'Makes changes in their order. With `isTrial`, it only fails if one would be refused.',
    params: { ...named, changes: listOf(importedChange, importedChangesMax), isTrial: option },
  },
  'vault-add': {
    describes: 'Adds to a number, and returns the sum.',
    params: { ...keyed, amount: shortText },
    result: record({ value: base64url }),
  },
  'vault-damage': {
    describes: 'Counts the damaged batches that entries are known to need.',
    params: named,
    result: record({ batches: count }),
  },
  'vault-history': {
    describes: 'Returns the changes of an entry, the oldest first.',
    params: keyed,
    result: objectOf<{ readonly changes: readonly ControlVaultChange[] }>(),
  },
  'vault-conflicts': {
    describes: 'Returns the changes that have lost or were dropped, the oldest first.',
    params: { ...named, prefix: optional(shortText) },
    result: objectOf<{
      readonly conflicts: readonly (ControlVaultChange & Pick<VaultConflict, 'reason'>)[]
    }>(),
  },
  'vault-changes': {
    describes:
      'Waits for changes. Begin with the cursor `after`, with `from` or with neither, and continue with the `next` of the last answer.',
    params: {
      ...named,
      prefix: optional(shortText),
      after: optional(shortText),
      from: optional(oneOf('first', 'reset')),
      next: optional(base64url),
      timeoutMs,
    },
    result: objectOf<{
      readonly changes: readonly ControlWatchedChange[]
      readonly next: string
    }>(),
  },
} as const satisfies MethodDeclarations

export type VaultMethods = MethodsOf<typeof vaultMethods>
