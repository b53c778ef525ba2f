// An open document: a Yjs document whose edits go into a vault, and which gets those of other programs.
// Yjs cannot undo an edit, and hides every later one that builds on a missing one. So an edit stays in
// the queue until it is stored, and no later one is stored without it.

import { kib } from '@myelin/base'
import { importOptional } from '@myelin/base/optional'
import { is } from '@myelin/base/options'
import type * as Yjs from 'yjs'
import { checkOptions, VaultError } from '../errors.ts'
import { applies, decodes, mergeUpdates } from './merged-updates.ts'
import { importYjs } from './optional-packages.ts'
import { watchProgramEdits } from './program-edits.ts'
import { type DocumentVault, type StoredUpdate, StoredUpdates } from './stored-updates.ts'

/** A snapshot is due after so many updates, or after one for each KiB of a larger document. */
const snapshotUpdatesMin = 256
const snapshotBytesPerUpdate = kib

export interface DocumentOptions {
  /**
   * Gets the errors that no call is waiting for: a failed write or snapshot in the background, or an
   * invalid update of another member. Default: a warning of the process.
   */
  readonly onError?: ((error: unknown) => void) | undefined
}

/** A Yjs document in a vault. Disposing of it closes it. */
export interface VaultDocument extends AsyncDisposable {
  /** Your edits of it are stored in the background, and those of others appear in it as they arrive. */
  readonly doc: Yjs.Doc
  /**
   * Resolves when all your edits so far are on the disk of the agent. If it rejects, they stay in `doc`,
   * and the next write tries them again.
   */
  save(): Promise<void>
  /** Resolves when `doc` has all that the agent's copy of the vault had at the call. */
  refresh(): Promise<void>
  /** Saves, and replaces the stored updates with one that holds no deleted content. */
  snapshot(): Promise<void>
  /** Closes the document without saving, and deletes all that the agent's copy has of it. */
  delete(): Promise<void>
  /** Saves, and disconnects `doc` from the vault. It is closed even if saving fails. */
  close(): Promise<void>
}

/**
 * Opens the document with this name, which is empty until its first edit. Its keys begin with the
 * name and a slash. Throws `BASE_PACKAGE` without the package `yjs`.
 */
export async function openDocument(
  vault: DocumentVault,
  name: string,
  options: DocumentOptions = {},
): Promise<VaultDocument> {
  checkOptions('openDocument', options, { onError: is.callback })
  if (typeof vault?.changes !== 'function') {
    const message = 'openDocument takes a vault; pass the result of: await agent.vault.open(name)'
    throw new VaultError('VAULT_INPUT', message, { kind: 'usage' })
  }
  const { onError = (error) => process.emitWarning(error as Error) } = options
  const Y = await importOptional('documents', importYjs)
  return await new OpenDocument({ Y, vault, name, onError }).start()
}

interface OpenDocumentParts {
  readonly Y: typeof Yjs
  readonly vault: DocumentVault
  readonly name: string
  onError(error: unknown): void
}

class OpenDocument implements VaultDocument {
  readonly doc: Yjs.Doc
  readonly #parts: OpenDocumentParts
  readonly #stored: StoredUpdates
  readonly #ending = new AbortController()
  readonly #unsaved: Uint8Array[] = []
  #watching: Disposable | undefined
  /** The ends of two queues. Writes do not wait for snapshots, which wait for transactions. */
  #writing: Promise<unknown> = Promise.resolve()
  #snapshotting: Promise<unknown> = Promise.resolve()
  #closing: Promise<void> | undefined
  #isWriteQueued = false
  #waitingSaves = 0
  /** Whether keys have gone since the vault was last known to have all that `doc` has. */
  #mayLack = false
  #snapshotAtSize = snapshotUpdatesMin

  constructor(parts: OpenDocumentParts) {
    this.#parts = parts
    this.doc = new parts.Y.Doc()
    this.#stored = new StoredUpdates(parts.vault, parts.name, {
      arrived: (updates) => this.#apply(updates),
      removed: () => {
        this.#mayLack = true
      },
      failed: this.#report,
    })
  }

  async start(): Promise<this> {
    this.#stored.follow(this.#ending.signal).catch(this.#report)
    try {
      await this.#stored.read()
    } catch (error) {
      this.#ending.abort()
      throw error
    }
    this.#planSnapshot(0)
    const { Y } = this.#parts
    this.#watching = watchProgramEdits({ Y, doc: this.doc, origin: this, edited: this.#edited })
    return this
  }

  async save(): Promise<void> {
    this.#requireOpen()
    await this.#save()
  }

  async refresh(): Promise<void> {
    this.#requireOpen()
    await this.#stored.read()
  }

  async snapshot(): Promise<void> {
    await this.save()
    await this.#queueSnapshot()
  }

  async delete(): Promise<void> {
    this.#requireOpen()
    this.#unsaved.length = 0
    await this.close().catch(() => {})
    await this.#stored.deleteAll()
  }

  async close(): Promise<void> {
    if (this.#closing !== undefined) return await this.#closing.catch(() => {})
    this.#watching?.[Symbol.dispose]()
    this.#closing = this.#save().finally(async () => {
      await this.#snapshotting
      this.#ending.abort()
    })
    await this.#closing
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close()
  }

  readonly #edited = (update: Uint8Array): void => {
    this.#unsaved.push(update)
    if (this.#isWriteQueued) return
    this.#isWriteQueued = true
    this.#queueWrite().catch((error) => {
      // A waiting `save` tries again, and tells its caller.
      if (this.#waitingSaves === 0) this.#report(error)
    })
  }

  readonly #report = (error: unknown): void => {
    if (!this.#ending.signal.aborted) queueMicrotask(() => this.#parts.onError(error))
  }

  async #save(): Promise<void> {
    this.#waitingSaves += 1
    try {
      await this.#queueWrite()
    } finally {
      this.#waitingSaves -= 1
    }
  }

  #queueWrite(): Promise<void> {
    const written = this.#writing.then(() => this.#write())
    this.#writing = written.catch(() => {})
    return written
  }

  async #write(): Promise<void> {
    this.#isWriteQueued = false
    if (this.#unsaved.length === 0) return
    const mayLack = this.#mayLack
    this.#mayLack = false
    try {
      if (mayLack) await this.#stored.read()
      const count = this.#unsaved.length
      const edits = this.#parts.Y.mergeUpdates(this.#unsaved)
      await this.#stored.store(mayLack ? this.#withLacking(edits) : edits)
      this.#unsaved.splice(0, count)
    } catch (error) {
      this.#mayLack ||= mayLack
      throw error
    }
    if (this.#stored.size < this.#snapshotAtSize) return
    // This also keeps a snapshot that fails from being tried after each write.
    this.#snapshotAtSize = this.#stored.size + snapshotUpdatesMin
    this.#queueSnapshot({ isAutomatic: true }).catch(this.#report)
  }

  /** Adds what `doc` has and the vault has lost, as by a revocation. The edits may build on it. */
  #withLacking(edits: Uint8Array): Uint8Array {
    const { Y, name } = this.#parts
    const { doc: stored, merged } = mergeUpdates(Y, this.#stored.list())
    const before = Y.encodeStateVector(stored)
    Y.applyUpdate(stored, edits)
    const clocks = [...Y.decodeStateVector(Y.encodeStateVector(this.doc))]
    if (clocks.every(([client, clock]) => clock <= Y.getState(stored.store, client))) return edits
    if (merged.length > 0) return Y.encodeStateAsUpdate(this.doc, before)
    const message = `the document "${name}" was deleted; open it again to begin a new one`
    throw new VaultError('VAULT_UNKNOWN', message)
  }

  #queueSnapshot({ isAutomatic = false } = {}): Promise<void> {
    const taken = this.#snapshotting.then(async () => {
      await this.#stored.read()
      // Another member may have been faster.
      if (isAutomatic && this.#stored.size < snapshotUpdatesMin) return this.#planSnapshot(0)
      const { doc, merged } = mergeUpdates(this.#parts.Y, this.#stored.list())
      const left = this.#stored.size - merged.flatMap(({ keys }) => keys).length
      if (merged.length > 0)
        await this.#stored.store(this.#parts.Y.encodeStateAsUpdate(doc), merged)
      this.#planSnapshot(left)
    })
    this.#snapshotting = taken.catch(() => {})
    return taken
  }

  /** `left` counts the keys that a snapshot cannot replace. */
  #planSnapshot(left: number): void {
    const largest = this.#stored.list().reduce((most, { bytes }) => Math.max(most, bytes.length), 0)
    this.#snapshotAtSize = left + Math.max(snapshotUpdatesMin, largest / snapshotBytesPerUpdate)
  }

  #apply(updates: readonly StoredUpdate[]): void {
    if (this.#ending.signal.aborted) return
    const { Y } = this.#parts
    const applyAll = () => {
      for (const { keys, bytes } of updates) {
        if (decodes(Y, bytes) && applies(Y, this.doc, bytes)) continue
        const message = `the entry "${keys[0]}" is no valid update, and is skipped; find its writer with "myelin vault history", and delete it`
        this.#report(new VaultError('VAULT_UNREADABLE', message))
      }
    }
    try {
      Y.transact(this.doc, applyAll, this, false)
    } catch (error) {
      // An observer of the program has thrown it.
      this.#report(error)
    }
  }

  #requireOpen(): void {
    if (this.#closing === undefined) return
    const message = `the document "${this.#parts.name}" is closed; open it again`
    throw new VaultError('VAULT_STORE', message, { kind: 'usage' })
  }
}
