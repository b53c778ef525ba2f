// What a member keeps, as one document in its home. Shares are encrypted with a key of the home.

import type {
  KnownRevocation,
  MemberChange,
  MemberNews,
  MemberRequest,
  Sharing,
} from '@myelin/authority/members'
import {
  base64urlEncode,
  concatBytes,
  Mutex,
  type Random,
  type Store,
  utf8Decode,
  utf8Encode,
} from '@myelin/base'
import { xchacha20Poly1305 as cipher } from '@myelin/crypto'
import { NodeError } from '@myelin/feature'
import { openHomeKey } from '@myelin/identity'
import { encodeJson, type KeyFacts } from './calls.ts'
import { bytesOf } from './forms.ts'
import { keyName, ledgerName } from './names.ts'

export interface SharedKey extends KeyFacts {
  readonly sealedShare: string
}

export interface Approval {
  readonly request: MemberRequest
  /** The only agent that may get the certificate, if the operator has named one. */
  readonly agent?: string | undefined
  /** The key and the agent that have got the certificate. */
  usedBy?: string
}

/** New shares, which wait beside the old ones until enough members are known to have theirs. */
export interface PendingShares {
  readonly authority: MemberChange['before'] & { readonly sharing: Sharing }
  readonly keys: Record<string, SharedKey>
  readonly approvals: Record<string, Approval>
  readonly news: MemberNews
}

export interface LedgerState {
  readonly version: 1
  authority?: MemberChange['before']
  pending?: PendingShares | undefined
  /** True at the member that has led a change, until all have said that they use the new shares. */
  isUnconfirmed?: boolean
  /** By the fingerprints of the keys. */
  keys: Record<string, SharedKey>
  /** By the ids of the requests, the oldest first. */
  approvals: Record<string, Approval>
  revocations: KnownRevocation[]
  readonly distrusted: string[]
  /** True from a restore until the member has caught up. */
  isRestored?: boolean
  /** True if a restore has voided the approval of a replicated register. */
  wasReplicated?: boolean
}

interface LedgerPlace {
  readonly store: Store
  readonly passphrase: string | undefined
  readonly random: Random
}

export class Ledger {
  readonly state: LedgerState
  readonly #place: LedgerPlace
  #homeKey: Uint8Array | undefined
  #changes = 0
  #saved = 0
  readonly #saveMutex = new Mutex()

  private constructor(place: LedgerPlace, state: LedgerState) {
    this.#place = place
    this.state = state
  }

  /** Throws if the document is damaged, or a share cannot be decrypted. */
  static async open(place: LedgerPlace): Promise<Ledger> {
    const ledger = new Ledger(place, await readState(place.store))
    for (const key of Object.values(ledger.state.keys)) (await ledger.openShare(key)).fill(0)
    return ledger
  }

  /** Whether the member has a share that it must not lose. */
  get hasKeyInUse(): boolean {
    return (
      this.state.pending !== undefined || Object.values(this.state.keys).some((key) => key.isInUse)
    )
  }

  /** Whether the operator has approved a replicated register. */
  get isReplicated(): boolean {
    return approvesReplication(this.state)
  }

  /** Whether the agent may propose requests, and lead key generation and signing. */
  mayCoordinate(agent: string): boolean {
    const index = this.state.authority?.charter.members.indexOf(agent) ?? -1
    return index === 0 || (index > 0 && this.isReplicated)
  }

  /** Whether the operator has approved this agent as a member. */
  isParty(agent: string): boolean {
    const { authority, pending, approvals } = this.state
    const changes = Object.values(approvals).flatMap(({ request }) =>
      request.kind === 'members' ? [request, request.before.charter] : [],
    )
    const all = [authority?.charter, pending?.authority.charter, ...changes]
    return all.some((one) => one?.members.includes(agent))
  }

  /** Notes that the member has agreed to sign with the key. */
  use(key: SharedKey): void {
    if (key.hasSigned) return
    key.isInUse = true
    key.hasSigned = true
    this.changed()
  }

  /**
   * The founder repeats a failed issuer every minute. Each time, some members may finish its key
   * and agree to its certificate.
   */
  dropUnused(label?: string): void {
    for (const [fingerprint, key] of Object.entries(this.state.keys))
      if (!key.hasSigned && key.label === (label ?? key.label)) delete this.state.keys[fingerprint]
    this.changed()
  }

  /** Call this after each change of `state`. */
  changed(): void {
    this.#changes += 1
  }

  /** Resolves when all changes so far are on the disk, also those whose writing has failed before. */
  durable(): Promise<void> {
    const save = async () => {
      const changes = this.#changes
      if (changes === this.#saved) return
      await this.#place.store.put(ledgerName, encodeJson(this.state))
      this.#saved = changes
    }
    return this.#saveMutex.run(save)
  }

  async sealShare(secret: Uint8Array, publicKey: string): Promise<string> {
    const nonce = this.#place.random.fill(new Uint8Array(cipher.nonceBytes))
    const sealed = cipher.seal(await this.#key(), nonce, secret, utf8Encode(publicKey))
    return base64urlEncode(concatBytes(nonce, sealed))
  }

  /** The caller wipes the result. */
  async openShare({ sealedShare, publicKey }: SharedKey): Promise<Uint8Array> {
    const bytes = bytesOf(sealedShare)
    const [nonce, sealed] = [
      bytes.subarray(0, cipher.nonceBytes),
      bytes.subarray(cipher.nonceBytes),
    ]
    const secret = cipher.open(await this.#key(), nonce, sealed, utf8Encode(publicKey))
    if (secret === undefined) throw damaged()
    return secret
  }

  async #key(): Promise<Uint8Array> {
    this.#homeKey ??= await openHomeKey({ ...this.#place, path: keyName })
    return this.#homeKey
  }
}

/** The backup does not know which approvals were used or withdrawn since, nor what was revoked. */
export async function markRestored(store: Store): Promise<void> {
  const state = await readState(store)
  const pending = state.pending && { ...state.pending, approvals: {} }
  const marks = { isRestored: true, ...(approvesReplication(state) && { wasReplicated: true }) }
  await store.put(ledgerName, encodeJson({ ...state, pending, approvals: {}, ...marks }))
}

function approvesReplication({ approvals }: LedgerState): boolean {
  return Object.values(approvals).some(({ request }) => request.kind === 'replication')
}

async function readState(store: Store): Promise<LedgerState> {
  const bytes = await store.get(ledgerName)
  if (bytes === undefined)
    return { version: 1, keys: {}, approvals: {}, revocations: [], distrusted: [] }
  try {
    const state = JSON.parse(utf8Decode(bytes) ?? '') as LedgerState
    const { version, keys, approvals, revocations, distrusted } = state
    if (version === 1 && keys && approvals && revocations && distrusted) return state
  } catch {
    // The error of the parser would quote the document.
  }
  throw damaged()
}

function damaged(): NodeError {
  const message = `${ledgerName} is damaged, of a later version, or does not belong to ${keyName}; restore the agent from a backup`
  return new NodeError('NODE_FEATURE', message, { kind: 'usage' })
}
