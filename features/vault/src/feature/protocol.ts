// The control protocol for vaults. Values are MessagePack in base64url. Pure.

import {
  controlTextBytesMax,
  controlTimeoutMsMax,
  type MethodSchemas,
  millisecondsCheck,
  payloadCheck,
} from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { type Check, checks } from '@myelin/wire'
import type { VaultProof } from '../receipts/proof.ts'
import type { VaultLack } from '../replica/lacks.ts'
import type { ConsentRecord } from '../rights/consents.ts'
import type { VaultRule } from '../rights/permits.ts'
import type { VaultSuspect } from '../sync/suspects.ts'
import type { VaultCheck } from './agent-vaults.ts'
import { importedChangesMax } from './limits.ts'
import type { VaultFailure } from './vault-names.ts'

export interface ControlVault {
  readonly name: string
  readonly id: string
  readonly founder: AgentId
  /** False if the name means another vault, or several, so that only the id opens this one. */
  readonly holdsName: boolean
  readonly members: readonly ControlVaultMember[]
  /** Set if the copy was joined, and has not got all the content of another one yet. */
  readonly isAwaitingContent?: true
  /** What the copy knows that it lacks. */
  readonly lack?: VaultLack
}

export interface ControlVaultMember {
  readonly agent: AgentId
  /** The name in the trust store, or the agent's own. Empty if neither is known. */
  readonly name: string
  readonly rules: readonly VaultRule[]
}

export interface ControlVaultOffer {
  readonly name: string
  readonly id: string
  readonly from: AgentId
  readonly fromName: string
}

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

export interface ControlImportedChange {
  readonly kind: 'set' | 'delete' | 'append'
  readonly key: string
  /** For `append` the update in base64url, and for `delete` empty. */
  readonly value: string
}

type Awaiting = Pick<ControlVault, 'isAwaitingContent' | 'lack'>

interface Nothing {
  readonly [name: string]: never
}

interface Named {
  readonly vault: string
}

interface Offered extends Named {
  /** The founder, by name or id. */
  readonly from?: string
}

export interface VaultMethods {
  'vault-list': {
    params: Record<never, never>
    result: {
      readonly vaults: readonly ControlVault[]
      readonly offers: readonly ControlVaultOffer[]
      readonly unavailable: readonly VaultFailure[]
    }
  }
  'vault-create': { params: Named; result: ControlVault }
  /** Waits for the offer if it is not here yet. */
  'vault-join': { params: Offered & { readonly timeoutMs?: number }; result: ControlVault }
  /** Deletes an offer. */
  'vault-decline': { params: Offered; result: ControlVaultOffer }
  /** Deletes the copy of this agent. */
  'vault-forget': { params: Named; result: Nothing }
  /** Ends the wait of a restored copy. */
  'vault-resume': { params: Named; result: { readonly wasHeld: boolean } }
  'vault-get': {
    params: Named & { readonly key: string }
    /** `updates`, in base64url, are those of a document. `order` has their positions, the oldest first. */
    result: {
      readonly value?: string
      readonly updates?: readonly string[]
      readonly order?: readonly number[]
    } & Awaiting
  }
  'vault-keys': {
    params: Named & { readonly prefix?: string; readonly after?: string; readonly limit?: number }
    result: { readonly keys: readonly string[] }
  }
  'vault-set': {
    /** Without a value, the entry is deleted. */
    params: Named & { readonly key: string; readonly value?: string }
    result: { readonly wasThere?: boolean }
  }
  /** Makes the changes in their order. With `isTrial`, it only fails if one would be refused. */
  'vault-import': {
    params: Named & {
      readonly changes: readonly ControlImportedChange[]
      readonly isTrial?: boolean
    }
    result: Nothing
  }
  'vault-add': {
    params: Named & { readonly key: string; readonly amount: string }
    result: { readonly value: string }
  }
  'vault-history': {
    params: Named & { readonly key: string }
    result: { readonly changes: readonly ControlVaultChange[] }
  }
  /** Returns what has changed since `after`, which was in the last answer. Waits for changes. */
  'vault-next': {
    params: Named & { readonly after?: number; readonly timeoutMs: number }
    result: { readonly changes: readonly ControlVaultChange[]; readonly after: number }
  }
  /**
   * Waits for changes, as `changes` gives them. Begin with the cursor `after`, with `from`, or with
   * neither, and go on with the `next` of the last answer.
   */
  'vault-changes': {
    params: Named & {
      readonly prefix?: string
      readonly after?: string
      readonly from?: 'first' | 'reset'
      readonly next?: string
      readonly timeoutMs: number
    }
    result: { readonly changes: readonly ControlWatchedChange[]; readonly next: string }
  }
  /** Without rights, the agent may do nothing from now on. */
  'vault-permit': {
    params: Named & {
      readonly agent: string
      readonly rights: readonly string[]
      readonly prefix?: string
      readonly except?: readonly string[]
      readonly purpose?: string
      readonly forMs?: number
    }
    result: { readonly agent: AgentId; readonly hadRights?: boolean }
  }
  /** Deletes values that were replaced before that. */
  'vault-clean': {
    params: Named & { readonly olderThanMs: number }
    result: { readonly batches: number; readonly removed: number }
  }
  'vault-consents': { params: Named; result: { readonly records: readonly ConsentRecord[] } }
  'vault-check': {
    params: Named
    result: Omit<VaultCheck, 'suspects'> &
      Awaiting & {
        readonly suspects: readonly (VaultSuspect & { readonly name: string })[]
      }
  }
  'vault-prove': { params: Named & { readonly key: string }; result: VaultProof }
}

const text = checks.text(controlTextBytesMax)
const { count, listOf, optional } = checks
/** The empty text is a key, too. */
export const keyCheck: Check<string> = {
  ...text,
  expects: `text of up to ${controlTextBytesMax} bytes`,
  accepts: (value): value is string => value === '' || text.accepts(value),
}
const key = keyCheck
const importedChange: Check<ControlImportedChange> = {
  expects: 'a change with kind, key and value',
  isOptional: false,
  accepts: (change): change is ControlImportedChange => {
    const { kind, key: name, value } = Object(change)
    const isKind = ['set', 'delete', 'append'].includes(kind)
    return isKind && key.accepts(name) && payloadCheck.accepts(value)
  },
}

export const vaultSchemas: MethodSchemas<VaultMethods> = {
  'vault-list': {},
  'vault-create': { vault: text },
  'vault-join': {
    vault: text,
    from: optional(text),
    timeoutMs: optional(millisecondsCheck(controlTimeoutMsMax)),
  },
  'vault-decline': { vault: text, from: optional(text) },
  'vault-forget': { vault: text },
  'vault-resume': { vault: text },
  'vault-get': { vault: text, key },
  'vault-keys': {
    vault: text,
    prefix: optional(key),
    after: optional(key),
    limit: optional(count),
  },
  'vault-set': { vault: text, key, value: { ...payloadCheck, isOptional: true } },
  'vault-import': {
    vault: text,
    changes: listOf(importedChange, importedChangesMax),
    isTrial: optional(checks.flag),
  },
  'vault-add': { vault: text, key, amount: text },
  'vault-history': { vault: text, key },
  'vault-next': {
    vault: text,
    after: optional(count),
    timeoutMs: millisecondsCheck(controlTimeoutMsMax),
  },
  'vault-changes': {
    vault: text,
    prefix: optional(text),
    after: optional(text),
    from: optional(checks.oneOf('first', 'reset')),
    next: { ...payloadCheck, isOptional: true },
    timeoutMs: millisecondsCheck(controlTimeoutMsMax),
  },
  'vault-permit': {
    vault: text,
    agent: text,
    rights: listOf(text, 4),
    prefix: optional(text),
    except: optional(listOf(text, 64)),
    purpose: optional(text),
    forMs: optional(count),
  },
  'vault-clean': { vault: text, olderThanMs: count },
  'vault-consents': { vault: text },
  'vault-check': { vault: text },
  'vault-prove': { vault: text, key },
}
