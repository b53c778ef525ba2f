// The methods of vaults. Those without a `caller` are only for commands. Pure.

import {
  about,
  anyText,
  anything,
  type Checked,
  count,
  expecting,
  finite,
  flag,
  given,
  listOf,
  oneOf,
  openRecord,
  optional,
  partial,
  type RecordOf,
  record,
  recordFor,
  where,
} from '@myelin/base/check'
import {
  agentId,
  anyBytes,
  base64url,
  controlTextBytesMax,
  internal,
  type MethodDeclarations,
  type MethodsOf,
  objectOf,
  option,
  shortText,
  timeLimit,
} from '@myelin/feature/methods'
import { batchChangesMax } from '../limits.ts'
import type { VaultProof } from '../receipts/proof.ts'
import type { ConsentRecord } from '../rights/consents.ts'
import { type VaultRule, vaultRights } from '../rights/rules.ts'
import type { VaultSuspect } from '../sync/suspects.ts'
import { importedChangesMax } from './limits.ts'

/** The empty text is a key, too. */
const key = where(
  anyText,
  (value) => value === '' || shortText.accepts(value),
  `text of up to ${controlTextBytesMax} bytes`,
)
const named = { vault: about('The name or id of the vault.', shortText) }
const prefix = optional(key, '')
const offered = { ...named, from: about('The founder, by name or id.', optional(shortText)) }
/** With it, values travel in their stored encoding, which keeps the types of JavaScript. */
const exact = { isExact: internal(option) }
const scoped = {
  ...named,
  ...exact,
  within: about('An open transaction that the call must not wait for.', optional(count)),
}
const keyed = { ...scoped, key }
const lock = about(
  'The number of a lock of this program. If that is lost, the call fails and stores nothing.',
  optional(count),
)
const version = about('What `vault-version` has returned at any member.', anyText)

const change = where(
  record(
    {
      kind: oneOf('set', 'delete', 'add', 'append'),
      key: anyText,
      value: about(
        'The value to set, the amount to add, or the bytes to append.',
        optional(anything),
      ),
    },
    'VaultWrite',
  ),
  (one) => (one.value === undefined) === (one.kind === 'delete'),
  'a change with a kind, a key and, except for "delete", a value',
)
const staged = {
  ...scoped,
  transaction: optional(count),
  changes: optional(listOf(change, batchChangesMax)),
}

const entry = {
  value: about('It is missing if there is none.', optional(anything)),
  isUnreadable: about('True if a faulty member has stored an invalid value.', option),
}
const written = {
  key,
  kind: oneOf('set', 'delete', 'add', 'append', 'reset'),
  by: agentId,
  byName: internal(optional(anyText)),
  atMs: count,
  amount: about('For `add`, what its writer has added so far.', optional(finite)),
  cursor: about('Pass it as `after` to continue behind this change.', optional(shortText)),
}
const event = record({ ...written, ...entry }, 'VaultChange')

const lacking = {
  isAwaitingContent: about('True if a joined copy has not got all the content yet.', option),
  lack: about(
    'What the copy knows that it lacks.',
    optional(oneOf('content', 'key', 'values', 'batches')),
  ),
}
const rule = recordFor<VaultRule>(
  {
    may: listOf(oneOf(...vaultRights)),
    prefix,
    except: optional(listOf(anyText)),
    purpose: optional(anyText),
    untilMs: optional(finite),
  },
  'VaultRule',
)
const vault = record(
  {
    name: anyText,
    id: anyText,
    founder: agentId,
    holdsName: about(
      'False if the name means another vault too, so that only the id opens this one.',
      flag,
    ),
    members: listOf(record({ agent: agentId, name: anyText, rules: listOf(rule) }, 'VaultMember')),
    ...lacking,
  },
  'VaultInfo',
)
const offer = record({ name: anyText, id: anyText, from: agentId, fromName: anyText }, 'VaultOffer')
const failure = record({ id: anyText, name: optional(anyText), reason: anyText }, 'VaultFailure')

/** The `value` is an update for `append`, and empty for `delete`. */
const importedChange = expecting(
  'a change with kind, key and value',
  openRecord({ kind: oneOf('set', 'delete', 'append'), key, value: base64url }),
)
export type ControlImportedChange = Checked<typeof importedChange>

export const vaultMethods = {
  'vault-open': {
    describes: 'Opens a vault of which the agent has a copy, or creates one.',
    caller: 'whole',
    params: named,
    result: vault,
    namesPeers: true,
  },
  'vault-create': {
    describes: 'Creates a vault.',
    caller: 'whole',
    params: named,
    result: vault,
    namesPeers: true,
  },
  'vault-join': {
    describes:
      'Accepts a vault that was shared with the agent. It waits for the offer if that has not come yet.',
    caller: 'whole',
    params: { ...offered, timeoutMs: timeLimit },
    result: vault,
    namesPeers: true,
  },
  'vault-list': {
    describes: 'Lists the vaults, the offers of others, and the copies that cannot be opened.',
    caller: 'whole',
    params: {},
    result: record({ vaults: listOf(vault), offers: listOf(offer), unavailable: listOf(failure) }),
    namesPeers: true,
  },
  'vault-decline': {
    describes: 'Deletes the offer of a vault.',
    caller: 'whole',
    params: offered,
    result: offer,
  },
  'vault-status': {
    describes: "Describes the agent's copy of a vault. It fails if the agent has none.",
    caller: 'whole',
    params: { ...named, withCursor: internal(option) },
    result: record(
      {
        id: anyText,
        founder: agentId,
        isReadable: about('False if the agent carries the vault without having its keys.', flag),
        size: about('The number of batches in the copy.', count),
        members: listOf(record({ agent: agentId, rules: listOf(rule) }, 'VaultPermit')),
        cursor: internal(optional(anyText)),
        ...lacking,
      },
      'VaultStatus',
    ),
  },
  'vault-get': {
    describes:
      'Reads a value. In a `transaction`, it makes the `changes` first, and reads with all of them.',
    caller: 'whole',
    params: { ...staged, key },
    result: record(entry, 'VaultEntry'),
  },
  'vault-keys': {
    describes:
      'Lists the keys with a prefix, sorted. For the next page, pass the last key as `after`.',
    caller: 'whole',
    params: { ...named, prefix, after: optional(key), limit: optional(count) },
    result: record({ keys: listOf(anyText) }),
  },
  'vault-set': {
    describes: 'Stores a value, and answers when it is on the disk of the agent.',
    caller: 'whole',
    params: { ...keyed, value: given, lock },
  },
  'vault-delete': {
    describes: 'Deletes an entry.',
    caller: 'whole',
    params: { ...keyed, lock },
    result: record({ wasThere: internal(option) }),
  },
  'vault-add': {
    describes: 'Adds to a number. What several agents add at the same time is all counted.',
    caller: 'whole',
    params: { ...keyed, amount: optional(finite, 1), lock, hasSum: internal(option) },
    result: record({ sum: internal(optional(anyBytes)) }),
  },
  'vault-append': {
    describes: 'Adds an update of a document that a library such as Yjs merges.',
    caller: 'whole',
    params: { ...keyed, update: anyBytes, lock },
  },
  'vault-updates': {
    describes: 'Returns the updates of a document.',
    caller: 'whole',
    params: keyed,
    result: record({ updates: listOf(anyBytes) }),
  },
  'vault-transaction': {
    describes:
      'Begins a transaction when it has its turn, and gives its number once. Closing it stores nothing.',
    caller: 'whole',
    params: scoped,
    yields: record({ transaction: count }, 'VaultTransaction'),
  },
  'vault-commit': {
    describes: 'Stores the `changes` together, after those of the `transaction` if there is one.',
    caller: 'whole',
    params: { ...staged, lock },
    result: record({ batch: internal(optional(count)) }),
  },
  'vault-changes': {
    describes: 'Watches the changes from now on, or behind the cursor `after`.',
    caller: 'whole',
    params: { ...named, ...exact, prefix, after: optional(key), isFromFirst: internal(option) },
    yields: event,
  },
  'vault-history': {
    describes: 'Gives the changes of an entry, the oldest first.',
    caller: 'whole',
    params: keyed,
    yields: event,
  },
  'vault-conflicts': {
    describes:
      'Gives the changes that have lost against a concurrent one, or that a change of rights has dropped; the oldest first.',
    caller: 'whole',
    params: { ...named, ...exact, prefix },
    yields: record(
      { ...written, ...entry, reason: oneOf('concurrent', 'revoked') },
      'VaultConflict',
    ),
  },
  'vault-version': {
    describes: "Returns a text that names all that the agent's copy has.",
    caller: 'whole',
    params: named,
    result: record({ version: anyText }, 'VaultVersion'),
  },
  'vault-has': {
    describes: "Says whether the agent's copy has all that a version names.",
    caller: 'whole',
    params: { ...named, version },
    result: record({ has: flag }),
  },
  'vault-sync': {
    describes:
      "Calls the other members. It answers when the agent's copy has what the reachable ones have, and they have what it had.",
    caller: 'whole',
    params: {
      ...named,
      version: about('Waits until the copy has this version of another one.', optional(anyText)),
      copies: about('Waits until so many other members have the changes.', optional(count)),
      isForAll: about('Waits until all other members have the changes.', option),
      timeoutMs: about('Without it, the call waits as long as it takes.', timeLimit),
      isLimited: internal(option),
    },
    result: record({ reached: listOf(agentId), unreached: listOf(agentId) }, 'VaultSynced'),
  },
  'vault-permit': {
    describes:
      'Sets what an agent may do in a vault from now on. An empty list of `rights` revokes them.',
    caller: 'whole',
    params: {
      ...named,
      agent: shortText,
      rights: listOf(shortText, 4),
      prefix: optional(shortText),
      except: optional(listOf(shortText, 64)),
      purpose: optional(shortText),
      forMs: optional(count),
      rules: internal(optional(listOf(objectOf<VaultRule>()))),
    },
    result: record({ agent: agentId, hadRights: option }),
  },
  'vault-owners': {
    describes: 'Lists the agents that can change the members of a vault.',
    caller: 'whole',
    params: named,
    result: record({ owners: listOf(agentId) }),
  },
  'vault-hand-over': {
    describes:
      'Makes a reachable reader an owner in place of this agent, which can go on reading and writing.',
    caller: 'whole',
    params: { ...named, agent: shortText },
    result: record({ agent: agentId }),
  },
  'vault-recover': {
    describes:
      'Lets the changes of an agent count that a change of rights has dropped, and returns their number. Only an owner can do this.',
    caller: 'whole',
    params: { ...named, agent: shortText },
    result: record({ agent: agentId, changes: count }),
  },
  'vault-ask': {
    describes:
      'Gets one entry from an agent that has a copy. The result is empty if there is none, or it is not permitted.',
    caller: 'whole',
    params: { ...named, ...exact, key, agent: shortText, purpose: optional(shortText) },
    result: record({ ...partial(written), ...entry }),
  },
  'vault-prove': {
    describes: 'Returns a proof of the newest change of an entry, which anyone can check.',
    caller: 'whole',
    params: { ...named, key },
    result: objectOf<VaultProof>(),
  },
  'vault-consents': {
    describes: 'Lists what the owners have ever permitted.',
    caller: 'whole',
    params: named,
    result: record({ records: listOf(objectOf<ConsentRecord>()) }),
  },
  'vault-check': {
    describes:
      'Checks whether the copy was changed from outside, and repairs it with the help of connected members.',
    caller: 'whole',
    params: named,
    result: record({
      batches: count,
      damaged: count,
      isWhole: flag,
      isRepaired: flag,
      lacksKey: option,
      suspects: listOf(objectOf<VaultSuspect & { readonly name: string }>()),
      ...lacking,
    }),
    namesPeers: true,
  },
  'vault-clean': {
    describes: 'Deletes the values that were replaced more than `olderThanMs` ago.',
    caller: 'owner',
    params: { ...named, olderThanMs: count },
    result: record({
      batches: count,
      removed: count,
      kept: about('Batches in which old values have stayed beside live ones.', optional(count)),
    }),
  },
  'vault-forget': {
    describes: "Deletes the agent's copy of a vault. Others keep theirs.",
    caller: 'owner',
    params: named,
  },
  'vault-resume': {
    describes: 'Lets a restored copy give changes to its members again.',
    caller: 'owner',
    params: named,
    result: record({ wasHeld: flag }),
  },
  'vault-export': {
    describes:
      'Reads an entry as an export has it: its value in base64url, or the `updates` of a document. `order` has their positions, the oldest first.',
    params: { ...named, key },
    result: objectOf<
      {
        readonly value?: string
        readonly updates?: readonly Uint8Array[]
        readonly order?: readonly number[]
      } & RecordOf<typeof lacking>
    >(),
  },
  'vault-import': {
    describes:
      'Makes changes in their order. With `isTrial`, it only fails if one would be refused.',
    params: { ...named, changes: listOf(importedChange, importedChangesMax), isTrial: option },
  },
  'vault-damage': {
    describes: 'Counts the damaged batches that entries are known to need.',
    params: named,
    result: record({ batches: count }),
  },
} as const satisfies MethodDeclarations

export type VaultMethods = MethodsOf<typeof vaultMethods>
export type ControlVault = Checked<typeof vault>
export type ControlVaultOffer = Checked<typeof offer>
export type DoorChange = Checked<typeof change>
export type DoorEntry = RecordOf<typeof entry>
export type DoorEvent = Checked<typeof event>
export type Placed = RecordOf<typeof scoped>
export type Staged = RecordOf<typeof staged>
export type Locked = RecordOf<{ readonly lock: typeof lock }>
