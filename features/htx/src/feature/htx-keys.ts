// The ticket keys of an agent behind a web site. One is in the address that the agent tells its peers. Others
// have names, and are for single callers or for a public list; they can be taken back.
//
// Each key is derived from one secret of the home and its id, so the list on disk contains no private key.

import {
  type Clock,
  hexDecode,
  hexEncode,
  Mutex,
  type Random,
  type Store,
  utf8Encode,
} from '@myelin/base'
import { checkOptions, is } from '@myelin/base/options'
import { hkdf, wipe, X25519KeyPair } from '@myelin/crypto'
import { NodeError } from '@myelin/feature'
import { encodeCode, ticketKeyIdBytes, ticketWorkBitsMax } from '@myelin/transport/site-address'
import type { GateKey } from '../protocol/ticket.ts'
import { keyMarkIn, keyMarkOf } from '../protocol/ticket-carriers.ts'
import {
  decodeKeyList,
  type Entry,
  encodeKeyList,
  isWorkBits,
  type KeyList,
  labelOf,
  ownEntry,
  withConfirmed,
} from './key-list.ts'
import { keysMax } from './limits.ts'
import { keysFile, restoredFile } from './names.ts'

/** A key with which others make tickets for this agent. */
export interface HtxKey {
  readonly id: string
  /** Undefined for the agent's own key, and for those that it had before. */
  readonly name: string | undefined
  /** When it stops working, in ms since 1970. */
  readonly expiresMs: number | undefined
  /** Zero bits that each ticket has to prove. */
  readonly workBits: number
  /** The end of an address with this key. It lets its holder find out that there is an agent. */
  readonly code: string
  /** Those at which the agent listens now. */
  readonly addresses: readonly string[]
}

export interface HtxKeyOptions {
  /** Without it, the key works until you revoke it. */
  readonly lifetimeMs?: number | undefined
  /** Makes each connection cost its caller 2^workBits hashes. Use 22 for an address that is public. */
  readonly workBits?: number | undefined
}

/** The ticket keys of an agent behind a web site (docs/guides/hiding/https-camouflage.md). Changes apply to new connections at once. */
export interface AgentHtx {
  /** The keys that work, the agent's own one first. */
  keys(): Promise<readonly HtxKey[]>
  /** Makes a key for one caller. It replaces an earlier one of that name. */
  issue(name: string, options?: HtxKeyOptions): Promise<HtxKey>
  /** Gives the agent a new key of its own. The old one works for `graceMs`, a week by default. Connected peers are told. */
  rotate(options?: { readonly graceMs?: number | undefined }): Promise<HtxKey>
  /** Takes back the key with this name or id. */
  revoke(nameOrId: string): Promise<HtxKey>
  /** Makes a key valid again that a restore holds back: by its name or id, `own` for the agent's own, or `all`. */
  confirm(which: string): Promise<readonly HtxKey[]>
}

export interface HtxKeysParts {
  readonly store: Pick<Store, 'delete' | 'get' | 'put'>
  readonly clock: Pick<Clock, 'wallMs'>
  readonly random: Random
  /** Returns 32 bytes that stay the same. */
  secret(): Promise<Uint8Array>
  /** Called when the agent has another key of its own. Never rejects. */
  ownChanged?(isOldValid: boolean): Promise<void>
}

type OpenKey = GateKey & { readonly entry: Entry }

const weekMs = 7 * 24 * 3_600_000
const nameForm = /^[\p{L}\p{N}][\p{L}\p{N}._-]{0,63}$/u

export class HtxKeys implements AgentHtx {
  readonly #parts: HtxKeysParts
  /** Each returns the addresses of a listener, without a code. */
  readonly listeners: Set<() => readonly string[]> = new Set()
  #secret: Promise<Uint8Array> | undefined
  #keys: readonly OpenKey[] = []
  #held: readonly Entry[] = []
  #marks: ReadonlySet<string> = new Set()
  readonly #changeMutex = new Mutex()

  constructor(parts: HtxKeysParts) {
    this.#parts = parts
  }

  /** The keys that work now. Call `open` before. */
  get valid(): readonly GateKey[] {
    return this.#valid()
  }

  /** The keys that a restore holds back, unless they have expired. Call `open` before. */
  get held(): readonly Entry[] {
    const nowMs = this.#parts.clock.wallMs()
    return this.#held.filter(({ expiresMs = Number.POSITIVE_INFINITY }) => nowMs < expiresMs)
  }

  /** Whether the text of a request has a ticket for one of them. */
  isNamedIn(text: string): boolean {
    return this.#marks.has(keyMarkIn(text))
  }

  /** Reads the keys, and resolves to the secret that they come from. */
  open(): Promise<Uint8Array> {
    this.#secret ??= this.#read().catch((error) => {
      this.#secret = undefined
      throw error
    })
    return this.#secret
  }

  async keys(): Promise<readonly HtxKey[]> {
    await this.open()
    return this.#valid().map((key) => this.#describe(key))
  }

  async issue(name: string, options: HtxKeyOptions = {}): Promise<HtxKey> {
    checkOptions('htx.issue', options, { lifetimeMs: is.number, workBits: is.number })
    const { lifetimeMs, workBits = 0 } = options
    if (!nameForm.test(name))
      throw refusal('a key needs a name of 1 to 64 letters, digits, ".", "_" or "-"')
    if (!isWorkBits(workBits)) throw refusal(`the work of a key is 0 to ${ticketWorkBitsMax} bits`)
    const expiresMs = lifetimeMs === undefined ? undefined : this.#endOf(lifetimeMs)
    const entry = { id: this.#newId(), name, expiresMs, workBits }
    const isOther = (one: Entry) => one.name !== name
    const keys = await this.#change(({ keys, held }) => {
      return { keys: [...keys.filter(isOther), entry], held: held.filter(isOther) }
    })
    return this.#describe(keys.at(-1) as OpenKey)
  }

  async rotate(options: { readonly graceMs?: number | undefined } = {}): Promise<HtxKey> {
    checkOptions('htx.rotate', options, { graceMs: is.number })
    const { graceMs = weekMs } = options
    const expiresMs = this.#endOf(graceMs)
    const [own] = await this.#change(({ keys: [before, ...others], held }) => {
      const old = graceMs > 0 ? [{ ...(before as Entry), expiresMs }] : []
      return { keys: [ownEntry(this.#newId()), ...old, ...others], held }
    })
    await this.#parts.ownChanged?.(graceMs > 0)
    return this.#describe(own as OpenKey)
  }

  async revoke(nameOrId: string): Promise<HtxKey> {
    let revoked: Entry | undefined
    await this.#change(({ keys, held }) => {
      revoked =
        [...keys, ...held].find(({ name, id }) => [name, id].includes(nameOrId)) ??
        held.find((one) => labelOf(one) === nameOrId)
      if (revoked === undefined)
        throw refusal('there is no such key; list them with: myelin htx ticket')
      if (revoked === keys[0])
        throw refusal(
          "this is the agent's own key; replace it with: myelin htx ticket --rotate --grace 0s",
        )
      const isOther = (one: Entry) => one !== revoked
      return { keys: keys.filter(isOther), held: held.filter(isOther) }
    })
    return { ...this.#describe(keyOf(revoked as Entry, await this.open())), addresses: [] }
  }

  async confirm(which: string): Promise<readonly HtxKey[]> {
    let chosen: readonly Entry[] = []
    const keys = await this.#change((list) => {
      const named = list.held.filter(({ name, id }) => [name, id].includes(which))
      const others = list.held.filter((one) => which === 'all' || labelOf(one) === which)
      chosen = named.length > 0 ? named : others
      if (chosen.length === 0 && which !== 'all')
        throw refusal('no such key is held back; list them with: myelin htx ticket')
      return withConfirmed(list, chosen, this.#endOf(weekMs))
    })
    if (chosen.includes((keys[0] as OpenKey).entry)) await this.#parts.ownChanged?.(true)
    const isChosen = ({ entry }: OpenKey) => chosen.some(({ id }) => id === entry.id)
    return keys.filter(isChosen).map((key) => this.#describe(key))
  }

  async #read(): Promise<Uint8Array> {
    const secret = await this.#parts.secret()
    const { store } = this.#parts
    const stored = await store.get(keysFile)
    const firstId = hkdf(
      'sha256',
      secret,
      utf8Encode('first'),
      utf8Encode('htx key id'),
      ticketKeyIdBytes,
    )
    let list: KeyList =
      stored === undefined
        ? { keys: [ownEntry(hexEncode(firstId))], held: [] }
        : decodeKeyList(stored)
    if ((await store.get(restoredFile)) !== undefined) {
      // Any of them may have been revoked or replaced after the backup.
      list = { keys: [ownEntry(this.#newId())], held: [...list.held, ...list.keys] }
      await store.put(keysFile, encodeKeyList(list))
      await store.delete(restoredFile)
    }
    this.#held = list.held
    this.#adopt(list.keys.map((entry) => keyOf(entry, secret)))
    return secret
  }

  /** A change is on disk before it applies, and waits for those before it. */
  #change(change: (list: KeyList) => KeyList): Promise<readonly OpenKey[]> {
    return this.#changeMutex.run(async () => {
      const secret = await this.open()
      const list = change({ keys: this.#valid().map(({ entry }) => entry), held: this.held })
      const { keys: entries } = list
      if (entries.length > keysMax)
        throw refusal(`an agent can have ${keysMax} keys; revoke one first`)
      await this.#parts.store.put(keysFile, encodeKeyList(list))
      this.#held = list.held
      const known = new Map(this.#keys.map((key) => [key.entry, key]))
      this.#adopt(entries.map((entry) => known.get(entry) ?? keyOf(entry, secret)))
      return this.#keys
    })
  }

  #adopt(keys: readonly OpenKey[]): void {
    this.#keys = keys
    this.#marks = new Set(keys.map(({ id }) => keyMarkOf(id)))
  }

  #valid(): readonly OpenKey[] {
    const nowMs = this.#parts.clock.wallMs()
    return this.#keys.filter(
      ({ entry }) => entry.expiresMs === undefined || nowMs < entry.expiresMs,
    )
  }

  #endOf(durationMs: number): number {
    if (!(durationMs >= 0 && durationMs < 2 ** 46))
      throw refusal(`${durationMs} ms is no time for a key`)
    return Math.round(this.#parts.clock.wallMs() + durationMs)
  }

  #newId(): string {
    return hexEncode(this.#parts.random.fill(new Uint8Array(ticketKeyIdBytes)))
  }

  #describe(key: OpenKey): HtxKey {
    const sites = [...this.listeners].flatMap((addresses) => addresses())
    const code = encodeCode(key)
    return { ...key.entry, code, addresses: sites.map((site) => `${site}/${code}`) }
  }
}

function keyOf(entry: Entry, secret: Uint8Array): OpenKey {
  const id = hexDecode(entry.id) as Uint8Array
  const derived = hkdf('sha256', secret, id, utf8Encode('htx ticket key'), 32)
  const pair = X25519KeyPair.fromSecret(derived)
  wipe(derived)
  return { entry, id, pair, publicKey: pair.publicKey, workBits: entry.workBits }
}

function refusal(message: string): NodeError {
  return new NodeError('NODE_HTX_KEY', message, { kind: 'usage' })
}
