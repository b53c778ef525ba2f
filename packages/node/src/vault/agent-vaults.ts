// The vaults of an agent. The package behind them is loaded when a vault is first used.

import { existsSync } from 'node:fs'
import { readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import {
  type Clock,
  describeError,
  hexEncode,
  type Logger,
  type Random,
  type Timer,
} from '@myelin/base'
import { wipe } from '@myelin/crypto'
import type { Agent, Received } from '@myelin/fabric'
import { type AgentId, openHomeKey } from '@myelin/identity'
import type {
  Exchange,
  ProvenEntry,
  Vault,
  VaultNews,
  VaultStore,
  VaultSuspect,
} from '@myelin/vault'
import { registerBytes } from '../control/byte-types.ts'
import { NodeError } from '../errors.ts'
import type { Home } from '../home/home.ts'
import type { VaultFile, VaultFiles } from './vault-file.ts'
import { invitationType, parcelType, questionType, vaultNetwork } from './vault-network.ts'

export interface AgentVaultsParts {
  readonly agent: Pick<
    Agent,
    'id' | 'send' | 'request' | 'handle' | 'types' | 'peers' | 'watchPeers'
  >
  readonly home: Home
  /** The folder of the home. Undefined keeps vaults in memory. */
  readonly path: string | undefined
  readonly passphrase: string | undefined
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
}

/** A vault that another agent has shared with this one. */
export interface VaultOffer {
  readonly name: string
  readonly id: string
  readonly from: AgentId
}

export interface VaultCheck {
  readonly batches: number
  /** Batches that were changed or missing. */
  readonly damaged: number
  /** Whether the copy was as this agent had written it. */
  readonly isWhole: boolean
  readonly isRepaired: boolean
  /** Agents that have sent or signed something wrong. */
  readonly suspects: readonly VaultSuspect[]
}

interface OpenVault {
  file: VaultFile
  readonly store: VaultStore
  /** Undefined for an invitation that was not accepted. */
  running: { readonly vault: Vault; readonly exchange: Exchange } | undefined
}

interface Loaded {
  readonly package: typeof import('@myelin/vault')
  readonly files: VaultFiles
  /** By id. */
  readonly vaults: Map<string, OpenVault>
  /** Why files could not be opened. Their names are inside. */
  readonly failures: string[]
}

const offersMax = 100
const dayMs = 86_400_000
/** Values stay for so long after newer ones have replaced them, unless someone deletes them before. */
const historyMs = 365 * dayMs

export class AgentVaults {
  readonly #parts: AgentVaultsParts
  readonly #offered = new Set<() => void>()
  #loading: Promise<Loaded> | undefined
  #homeKey: Uint8Array | undefined
  readonly #watching: Disposable
  #cleaning: Timer | undefined

  constructor(parts: AgentVaultsParts) {
    this.#parts = parts
    const { agent } = parts
    registerBytes(agent, parcelType)
    registerBytes(agent, invitationType)
    registerBytes(agent, questionType)
    agent.handle<Uint8Array>(questionType, ({ from, payload }) => this.#answer(from, payload))
    agent.handle<Uint8Array>(parcelType, (message) => this.#receive(message))
    agent.handle<Uint8Array>(invitationType, ({ from, payload }) => this.#invited(from, payload))
    this.#watching = agent.watchPeers((event) => {
      // One of the two begins. The answer tells it what both lack.
      if (event.kind === 'connected' && agent.id < event.peer.agent) this.#met(event.peer.agent)
    })
  }

  /** Opens the vaults of the home at the start, so that they are kept equal with those of others. */
  async resume(): Promise<void> {
    const folder = this.#folder
    if (folder === undefined || !existsSync(folder)) return
    await this.#load().catch((error) => {
      this.#parts.logger.log('error', 'vaults-unavailable', { reason: describeError(error) })
    })
  }

  /**
   * Opens a vault by name or id: one of this agent, or one that was shared with it. If there is none,
   * it is created.
   */
  async open(name: string): Promise<Vault> {
    const loaded = await this.#load()
    const found = this.#find(loaded, name)
    if (found === undefined) return await this.create(name)
    return (found.running ?? (await this.#accept(loaded, found))).vault
  }

  /** Returns a vault that this agent has opened before. Throws `NODE_VAULT`. */
  async get(name: string): Promise<Vault> {
    const loaded = await this.#load()
    const found = this.#find(loaded, name)
    if (found?.running !== undefined) return found.running.vault
    const mend =
      found === undefined
        ? (loaded.failures[0] ?? 'list them with: myelin vault list')
        : `join it: myelin vault join ${name}`
    throw unknownVault(name, mend)
  }

  async create(name: string): Promise<Vault> {
    const loaded = await this.#load()
    const { DataKeys, dataKeyBytes, encodePermits, isVaultName, vaultIdBytes } = loaded.package
    if (!isVaultName(name)) {
      const message = `"${name}" is no name for a vault; use up to 64 letters, digits, dots and dashes`
      throw new NodeError('NODE_VAULT', message, { kind: 'usage' })
    }
    if (this.#find(loaded, name) !== undefined) throw unknownVault(name, 'the name is taken')
    const { agent, random } = this.#parts
    const keys = new DataKeys([[1, random.fill(new Uint8Array(dataKeyBytes))]])
    const id = random.fill(new Uint8Array(vaultIdBytes))
    const one = await this.#add(loaded, { id, name, founder: agent.id, state: 'open', keys })
    const { vault } = this.#start(loaded, one)
    // The log of a vault begins with an entry that says nothing, because receipts need two.
    await vault.found(encodePermits([]))
    return vault
  }

  /** Accepts a vault that was shared with this agent. Waits for the offer if it is not here yet. */
  async join(name: string, { signal }: { readonly signal?: AbortSignal } = {}): Promise<Vault> {
    const loaded = await this.#load()
    for (;;) {
      const found = this.#find(loaded, name)
      if (found !== undefined) return (found.running ?? (await this.#accept(loaded, found))).vault
      await this.#nextOffer(signal)
    }
  }

  async list(): Promise<readonly { readonly name: string; readonly vault: Vault }[]> {
    const { vaults } = await this.#load()
    return [...vaults.values()].flatMap(({ file, running }) =>
      running === undefined ? [] : [{ name: file.name, vault: running.vault }],
    )
  }

  async offers(): Promise<readonly VaultOffer[]> {
    const { vaults } = await this.#load()
    const open = [...vaults.values()].filter(({ running }) => running === undefined)
    return open.map(({ file: { id, name, founder } }) => {
      return { id: hexEncode(id), name, from: founder }
    })
  }

  /**
   * Gets one entry of a vault of which this agent has no copy, from an agent that has one and permits
   * it. Resolves with undefined if there is none, or this agent may not know it.
   */
  async ask(
    to: AgentId,
    { vault, key, purpose }: { vault: string; key: string; purpose?: string },
  ): Promise<ProvenEntry | undefined> {
    const { decodeAnswer, encodeQuestion, verifyProof } = (await this.#load()).package
    const question = encodeQuestion({ vault, key, purpose })
    const { payload } = await this.#parts.agent.request(to, questionType, question)
    const answer = decodeAnswer(payload as Uint8Array)
    if (answer === undefined) return undefined
    const verified = verifyProof(answer)
    if (verified.ok && verified.value.key === key) return verified.value
    const fault = verified.ok ? 'it is about another entry' : verified.fault
    throw new NodeError('NODE_VAULT', `the answer of ${to} is not valid: ${fault}`)
  }

  /**
   * Looks whether the copy of this agent was changed from outside, and repairs it with what connected
   * members have.
   */
  async check(
    name: string,
    { signal }: { readonly signal?: AbortSignal } = {},
  ): Promise<VaultCheck> {
    const vault = await this.get(name)
    const { running } = this.#find(await this.#load(), vault.id) as OpenVault
    const { batches, damaged, areEntriesWhole } = await vault.check(signal)
    const left = damaged.length === 0 ? [] : ((await running?.exchange.repair(damaged)) ?? damaged)
    const isWhole = damaged.length === 0 && areEntriesWhole
    const isRepaired = !isWhole && left.length === 0
    const suspects = running?.exchange.suspects() ?? []
    return { batches, damaged: damaged.length, isWhole, isRepaired, suspects }
  }

  /** Deletes the copy of this agent. Others keep theirs. */
  async forget(name: string): Promise<void> {
    const loaded = await this.#load()
    const found = this.#find(loaded, name)
    if (found === undefined) throw unknownVault(name, 'list them with: myelin vault list')
    const id = hexEncode(found.file.id)
    loaded.vaults.delete(id)
    await closeVault(found)
    const path = this.#pathOf(id)
    if (path === undefined) return
    for (const end of ['', '-wal', '-shm', '-place', '.lock'])
      await rm(`${path}${end}`, { force: true })
  }

  async close(): Promise<void> {
    this.#watching[Symbol.dispose]()
    this.#cleaning?.cancel()
    this.#cleaning = undefined
    const loaded = await this.#loading?.catch(() => undefined)
    for (const one of loaded?.vaults.values() ?? []) await closeVault(one)
    if (this.#homeKey !== undefined) wipe(this.#homeKey)
  }

  get #folder(): string | undefined {
    return this.#parts.path === undefined ? undefined : join(this.#parts.path, 'vaults')
  }

  #pathOf(id: string): string | undefined {
    return this.#folder === undefined ? undefined : join(this.#folder, `${id}.sqlite`)
  }

  #load(): Promise<Loaded> {
    this.#loading ??= this.#open().catch((error) => {
      // The next call tries again.
      this.#loading = undefined
      throw error
    })
    return this.#loading
  }

  async #open(): Promise<Loaded> {
    const { home, passphrase, random, logger } = this.#parts
    const loadedPackage = await import('@myelin/vault')
    const { VaultFiles } = await import('./vault-file.ts')
    const key = await openHomeKey({ store: home.store, path: 'vault.key', passphrase, random })
    this.#homeKey = key
    const loaded: Loaded = {
      package: loadedPackage,
      files: new VaultFiles(key, random),
      vaults: new Map(),
      failures: [],
    }
    const folder = this.#folder
    const files = folder === undefined || !existsSync(folder) ? [] : await readdir(folder)
    for (const name of files.filter((file) => file.endsWith('.sqlite'))) {
      const id = name.slice(0, -'.sqlite'.length)
      try {
        const store = await this.#openStore(loaded, id)
        const file = loaded.files.read(store)
        if (file === undefined) continue
        const one: OpenVault = { file, store, running: undefined }
        loaded.vaults.set(id, one)
        if (file.state === 'open') this.#start(loaded, one)
      } catch (error) {
        // The others can still be used.
        loaded.failures.push(describeError(error))
        logger.log('error', 'vault-unavailable', { vault: id, reason: describeError(error) })
      }
    }
    this.#cleanLater(loaded)
    return loaded
  }

  /** Vaults would grow for ever otherwise. */
  #cleanLater({ vaults }: Pick<Loaded, 'vaults'>): void {
    this.#cleaning = this.#parts.clock.setTimer(dayMs, async () => {
      for (const { running } of [...vaults.values()])
        await running?.vault.clean(historyMs).catch((error) => {
          const fields = { vault: running.vault.id, reason: describeError(error) }
          this.#parts.logger.log('warn', 'vault-not-cleaned', fields)
        })
      if (this.#cleaning !== undefined) this.#cleanLater({ vaults })
    })
  }

  async #openStore({ package: { MemoryVaultStore } }: Loaded, id: string): Promise<VaultStore> {
    const path = this.#pathOf(id)
    if (path === undefined) return new MemoryVaultStore()
    const { VaultDatabase } = await import('./vault-database.ts')
    return VaultDatabase.open(path)
  }

  async #add(loaded: Loaded, file: VaultFile): Promise<OpenVault> {
    const id = hexEncode(file.id)
    const store = await this.#openStore(loaded, id)
    loaded.files.write(store, file)
    await store.settled()
    const one: OpenVault = { file, store, running: undefined }
    loaded.vaults.set(id, one)
    return one
  }

  #start({ package: { Exchange, Vault }, files }: Loaded, one: OpenVault) {
    const { agent, home, clock, random, logger } = this.#parts
    const { file, store } = one
    const { id, founder, keys } = file
    const keepKeys = () => files.write(store, { ...one.file, keys })
    const { publicKey } = home.keys
    const signer = {
      agent: agent.id,
      publicKey,
      sign: (bytes: Uint8Array) => home.keys.sign(bytes),
    }
    const parts = { store, keys, clock, random, keepKeys }
    const vault = new Vault({ ...parts, id, founder, signer })
    const network = vaultNetwork(agent)
    const exchange = new Exchange({ ...parts, vault, vaultId: id, self: agent.id, network, logger })
    vault.watch((news) => this.#invite(one, news))
    one.running = { vault, exchange }
    return one.running
  }

  async #accept(loaded: Loaded, one: OpenVault) {
    one.file = { ...one.file, state: 'open' }
    loaded.files.write(one.store, one.file)
    const running = this.#start(loaded, one)
    // If the founder is away, the content comes later.
    await running.exchange.compare(one.file.founder)
    return running
  }

  #find({ vaults }: Loaded, name: string): OpenVault | undefined {
    return vaults.get(name) ?? [...vaults.values()].find(({ file }) => file.name === name)
  }

  #met(peer: AgentId): void {
    void this.#loading?.then(({ vaults }) => {
      for (const { running } of vaults.values())
        if (running?.exchange.members().includes(peer)) void running.exchange.compare(peer)
    })
  }

  async #receive({ from, payload, kind }: Received<Uint8Array>): Promise<Uint8Array | undefined> {
    const loaded = await this.#load()
    // The payload's memory belongs to the session.
    const bytes = payload.slice()
    const one = loaded.vaults.get(hexEncode(loaded.package.vaultOfParcel(bytes)))
    const exchange = one?.running?.exchange
    if (kind === 'request') return (await exchange?.receive(from, bytes)) ?? new Uint8Array(0)
    await exchange?.hear(from, bytes)
    return undefined
  }

  async #answer(from: AgentId, payload: Uint8Array): Promise<Uint8Array> {
    const loaded = await this.#load()
    const { decodeQuestion, encodeAnswer } = loaded.package
    const question = decodeQuestion(payload)
    if (!question.ok) return encodeAnswer(undefined)
    const { vault: name, key, purpose } = question.value
    const vault = this.#find(loaded, name)?.running?.vault
    const isPermitted = vault?.mayAsk(from, question.value) === true
    // For the agent that asks, both are the same.
    const isThere = isPermitted && vault.get(key) !== undefined
    const { logger } = this.#parts
    logger.log('info', 'vault-entry-asked', { from, vault: name, key, purpose, isPermitted })
    return encodeAnswer(isThere ? await vault.prove(key) : undefined)
  }

  /** Sends the keys and the name to agents that the founder has just permitted something. */
  #invite({ file, running }: OpenVault, { taken: { permits } }: VaultNews): void {
    const { agent, logger } = this.#parts
    if (file.founder !== agent.id || permits.length === 0) return
    void this.#load().then(async ({ package: { encodeInvitation } }) => {
      for (const { agent: member, rules } of permits) {
        if (rules.length === 0) continue
        const keys = running?.vault.may(member, 'read') ? file.keys.entries() : []
        const invitation = encodeInvitation({ vault: file.id, name: file.name, keys })
        await agent
          .send(member, invitationType, invitation, { receipt: 'none' })
          .catch((error) =>
            logger.log('warn', 'vault-not-offered', { member, reason: describeError(error) }),
          )
      }
    })
  }

  async #invited(from: AgentId, payload: Uint8Array): Promise<void> {
    const loaded = await this.#load()
    const decoded = loaded.package.decodeInvitation(payload)
    const { logger } = this.#parts
    if (!decoded.ok) {
      logger.log('warn', 'vault-offer-refused', { from, fault: decoded.fault })
      return
    }
    const { vault: id, name, keys } = decoded.value
    const known = loaded.vaults.get(hexEncode(id))
    if (known !== undefined) {
      if (known.file.founder === from) known.running?.exchange.takeKeys(keys)
      return
    }
    const offers = [...loaded.vaults.values()].filter(({ running }) => running === undefined)
    if (offers.length >= offersMax) return
    const { DataKeys } = loaded.package
    const copied = keys.map(([epoch, key]) => [epoch, key.slice()] as const)
    const state = 'invited'
    await this.#add(loaded, {
      id: id.slice(),
      name,
      founder: from,
      state,
      keys: new DataKeys(copied),
    })
    logger.log('info', 'vault-offered', { from, name })
    for (const tell of this.#offered) tell()
  }

  #nextOffer(signal?: AbortSignal): Promise<void> {
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    const abort = () => reject(signal?.reason)
    signal?.throwIfAborted()
    signal?.addEventListener('abort', abort, { once: true })
    this.#offered.add(resolve)
    return promise.finally(() => {
      this.#offered.delete(resolve)
      signal?.removeEventListener('abort', abort)
    })
  }
}

async function closeVault({ running, store }: OpenVault): Promise<void> {
  if (running === undefined) return await store.close()
  await running.exchange[Symbol.asyncDispose]()
  await running.vault[Symbol.asyncDispose]()
}

function unknownVault(name: string, mend: string): NodeError {
  return new NodeError('NODE_VAULT', `there is no vault "${name}": ${mend}`, { kind: 'usage' })
}
