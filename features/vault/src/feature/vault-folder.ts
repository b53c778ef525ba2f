// The copies of an agent, and their files in the folder `vaults` of its home. Beside each database,
// `ID.name` has the name that the vault holds, or is empty. So the name of a vault stays taken
// while its database is damaged or open in another process.

import { existsSync } from 'node:fs'
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { describeError, hasReason, hexEncode, utf8Encode } from '@myelin/base'
import { writeFileAtomic } from '@myelin/base/system'
import { adviceOn, hasRoom, lockBeside, Reopener } from '@myelin/storage'
import { MemoryVaultStore } from '../memory-store.ts'
import type { VaultStore } from '../ports.ts'
import { isVaultName } from '../sync/invitation.ts'
import { reopenMs } from './limits.ts'
import { restoredEnding } from './names.ts'
import { VaultCopy, type VaultCopyParts } from './vault-copy.ts'
import { VaultDatabase } from './vault-database.ts'
import { deleteVaultFiles } from './vault-deletion.ts'
import type { VaultFile } from './vault-file.ts'
import { unmergedRecord } from './vault-format.ts'
import { holdersOf, isVaultId, type VaultFailure, vaultFault } from './vault-names.ts'
import type { VaultCopies } from './vault-place.ts'

export interface VaultFolderParts extends VaultCopyParts {
  /** Undefined keeps vaults in memory. */
  readonly folder: string | undefined
}

export class VaultFolder implements VaultCopies {
  readonly #parts: VaultFolderParts
  /** By id. */
  readonly copies = new Map<string, VaultCopy>()
  /** By id. */
  failures: ReadonlyMap<string, VaultFailure> = new Map()
  #isClosed = false

  constructor(parts: VaultFolderParts) {
    this.#parts = parts
  }

  /** Opens the databases that are not open yet, also those that have failed before. */
  async refresh(): Promise<void> {
    const { folder, logger } = this.#parts
    const files = folder === undefined || !existsSync(folder) ? [] : await readdir(folder)
    const ids = [
      ...new Set(files.flatMap((file) => /^(.*)\.sqlite(?:-created)?$/.exec(file)?.[1] ?? [])),
    ]
    const failures = new Map<string, VaultFailure>()
    const opened = new Map<VaultCopy, string | undefined>()
    for (const id of ids.filter((one) => isVaultId(one) && !this.copies.has(one))) {
      const name = await this.#heldName(id)
      try {
        const copy = await this.#open(id, name)
        if (copy !== undefined) opened.set(copy, name)
      } catch (error) {
        // The others can still be used.
        const reason = describeError(error)
        const isInUse = hasReason(error, 'in_use')
        failures.set(id, { id, name, reason, advice: adviceOn(error), isInUse })
        if (this.failures.get(id)?.reason !== reason)
          logger.log('error', 'vault-unavailable', { vault: id, file: this.#pathOf(id), reason })
      }
    }
    this.failures = failures
    await this.#adopt(opened)
  }

  /** Resolves when the new copy is on the disk. */
  async add(file: VaultFile, holdsName: boolean): Promise<VaultCopy> {
    const id = hexEncode(file.id)
    const store = await this.#openStore(id)
    try {
      // Another process may have joined it just now.
      if (this.#parts.files.read(store) !== undefined) throw vaultFault(`${id} exists already`)
      this.#parts.files.write(store, file)
      await store.settled()
      await this.#keepName(id, holdsName ? file.name : '')
      const copy = new VaultCopy(this.#parts, file, store)
      copy.holdsName = holdsName
      this.copies.set(id, copy)
      return copy
    } catch (error) {
      await store.close()
      throw error
    }
  }

  /** Keeps other processes from creating a vault, which could get the same name. */
  lock(): Disposable | undefined {
    const { folder } = this.#parts
    const inUse = () => vaultFault(`another process is creating a vault in ${folder}; try again`)
    return folder === undefined ? undefined : lockBeside(folder, inUse)
  }

  async giveName(copy: VaultCopy): Promise<void> {
    await this.#keepName(copy.id, copy.name)
    copy.holdsName = true
  }

  /** Deletes a copy, or a file that cannot be opened, unless another process has it open. */
  async remove(id: string): Promise<void> {
    const copy = this.copies.get(id)
    this.copies.delete(id)
    await copy?.[Symbol.asyncDispose]()
    if (this.#parts.folder === undefined) return
    await deleteVaultFiles(this.#parts.folder, id)
    this.failures = new Map([...this.failures].filter(([failed]) => failed !== id))
  }

  async close(): Promise<void> {
    this.#isClosed = true
    for (const copy of this.copies.values()) await copy[Symbol.asyncDispose]()
  }

  /** Resolves with undefined if the file holds no copy. */
  async #open(id: string, heldName: string | undefined): Promise<VaultCopy | undefined> {
    const store = await this.#openStore(id)
    try {
      const file = this.#parts.files.read(store)
      // Without a name, it is what a crash has left of a vault that was never complete.
      if (file === undefined && heldName !== undefined) throw vaultFault('its file is empty')
      if (file !== undefined && hexEncode(file.id) !== id)
        throw vaultFault('its file holds another vault')
      if (file !== undefined) return new VaultCopy(this.#parts, file, store, this.#restoreMark(id))
    } catch (error) {
      await store.close()
      throw error
    }
    await store.close()
    return undefined
  }

  /**
   * Decides which of the copies hold their names, where no file says so: a vault that this agent has
   * founded comes before those of others.
   */
  async #adopt(opened: ReadonlyMap<VaultCopy, string | undefined>): Promise<void> {
    const { agent, logger } = this.#parts
    for (const [copy, name] of opened) {
      copy.holdsName = name !== ''
      mergeIfRepaired(copy)
      this.copies.set(copy.id, copy)
    }
    const all = [...this.copies.values()]
    const unsettled = [...opened].flatMap(([copy, name]) => (name === undefined ? [copy] : []))
    const settled = all.filter((copy) => !unsettled.includes(copy))
    const failed = [...this.failures.values()].map(({ name }) => name)
    const isBehind = (copy: VaultCopy) =>
      copy.founder !== agent.id &&
      (failed.includes(copy.name) ||
        holdersOf(copy.name, settled, agent.id).length > 0 ||
        !holdersOf(copy.name, all, agent.id).includes(copy))
    for (const copy of unsettled.filter(isBehind)) copy.holdsName = false
    for (const { id: vault, name, founder, holdsName } of opened.keys())
      if (all.some((other) => other.id !== vault && other.name === name))
        logger.log('warn', 'vault-name-shared', { vault, name, founder, holdsName })
    for (const { id, name, holdsName } of unsettled)
      await this.#keepName(id, holdsName ? name : '').catch((error) =>
        logger.log('warn', 'vault-name-not-kept', { vault: id, reason: describeError(error) }),
      )
  }

  #restoreMark(id: string): string | undefined {
    const path = this.#pathOf(id, restoredEnding) as string
    return existsSync(path) ? path : undefined
  }

  async #heldName(id: string): Promise<string | undefined> {
    const name = await readFile(this.#pathOf(id, 'name') as string, 'utf8').catch(() => undefined)
    return name === '' || isVaultName(name) ? name : undefined
  }

  async #keepName(id: string, name: string): Promise<void> {
    const path = this.#pathOf(id, 'name')
    if (path !== undefined) await writeFileAtomic(path, utf8Encode(name))
  }

  async #openStore(id: string): Promise<VaultStore> {
    const path = this.#pathOf(id)
    if (path === undefined) return new MemoryVaultStore()
    const reopener: Reopener = new Reopener({
      clock: this.#parts.clock,
      pauseMs: () => reopenMs,
      open: () => this.#reopen(id, path, open),
    })
    const open = (): VaultDatabase => VaultDatabase.open(path, () => reopener.start())
    return open()
  }

  /** A vault on a full disk stays open, so that it can be read. */
  async #reopen(id: string, path: string, open: () => VaultDatabase): Promise<void> {
    const copy = this.copies.get(id)
    if (copy?.store.failure === undefined || this.#isClosed) return
    if (!hasRoom(path)) throw copy.store.failure
    await copy.reopen(open)
    this.#parts.logger.log('info', 'vault-recovered', { vault: id })
  }

  #pathOf(id: string, ending = 'sqlite'): string | undefined {
    const { folder } = this.#parts
    return folder === undefined ? undefined : join(folder, `${id}.${ending}`)
  }
}

/** A repair may have lost the rows that say which changes make up the entries. */
function mergeIfRepaired({ store, vault }: VaultCopy): void {
  if (store.record(unmergedRecord) === undefined) return
  vault.mergeAgain()
  store.write(() => store.removeRecord(unmergedRecord))
}
