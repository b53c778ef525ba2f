// A folder that receives transfers, within a quota.

import { mkdirSync } from 'node:fs'
import { lstat, readdir, statfs } from 'node:fs/promises'
import { join } from 'node:path'
import { type Clock, Mutex } from '@myelin/base'
import { lockBeside } from '@myelin/storage'
import { ShareError } from '../errors.ts'
import { partialKeepMs } from '../limits.ts'
import type { Link } from '../link.ts'
import { readLine, refuse, writeLine } from '../protocol.ts'
import type { Connection, Service } from '../service.ts'
import {
  bytesOf,
  checksumsOf,
  digestCheck,
  digestOf,
  filesOf,
  type Manifest,
  readManifest,
  spaceOf,
} from './manifest.ts'
import { deletePartial, PartialTransfer, transferName } from './partial-transfer.ts'
import { receiveFiles } from './receive-files.ts'
import { walkTree } from './tree-walk.ts'

export interface FolderTerms {
  /** Absolute. */
  readonly folder: string
  readonly quotaBytes: number
  /** For what arrives, instead of that of the agent. */
  readonly umask?: number | undefined
}

interface Running {
  readonly link: Link
  readonly ended: Promise<void>
  /** The space that it may fill. Undefined while its files count as they lie on the disk. */
  reservedBytes?: number | undefined
}

export class FolderService implements Service {
  readonly #terms: FolderTerms
  readonly #clock: Clock
  readonly #partials: string
  readonly #lock: Disposable
  /** By the name of the partial folder. */
  readonly #running = new Map<string, Running>()
  /** No transfer moves or reserves while the used space is counted. */
  readonly #spaceMutex = new Mutex()

  constructor(terms: FolderTerms, clock: Clock) {
    this.#terms = terms
    this.#clock = clock
    this.#partials = join(terms.folder, '.myelin-partial')
    try {
      mkdirSync(this.#partials, { recursive: true, mode: 0o700 })
    } catch (cause) {
      throw new ShareError('SHARE_INPUT', `cannot write to ${terms.folder} (${Object(cause).code})`)
    }
    const inUse = `another share receives into ${terms.folder}; stop it, or choose another folder`
    this.#lock = lockBeside(
      join(this.#partials, 'folder'),
      () => new ShareError('SHARE_INPUT', inUse),
    )
  }

  async serve(connection: Connection): Promise<void> {
    const { link, peer } = connection
    await writeLine(link, {})
    const manifest = await readManifest(link)
    const key = digestOf([peer, manifest.source])
    // The session of a sender that was killed can seem alive for a while.
    for (let other = this.#running.get(key); other; other = this.#running.get(key)) {
      refuse(
        other.link,
        new ShareError('SHARE_FAILED', 'a later command has taken this transfer over'),
      )
      await other.ended
    }
    const ended = Promise.withResolvers<void>()
    const running = { link, ended: ended.promise }
    this.#running.set(key, running)
    try {
      await this.#receive(connection, manifest, key, running)
    } finally {
      this.#running.delete(key)
      ended.resolve()
    }
  }

  close(): void {
    this.#lock[Symbol.dispose]()
  }

  async #receive(
    { link, peer, peerName, check, audit, tell }: Connection,
    manifest: Manifest,
    key: string,
    running: Running,
  ): Promise<void> {
    const { folder } = this.#terms
    const files = filesOf(manifest.entries)
    const partial = new PartialTransfer(join(this.#partials, key), folder, manifest)
    if (!(await partial.isDelivered()))
      await this.#spaceMutex.run(() => this.#reserve(manifest, running))
    await receiveFiles(link, partial, files)
    const receipt = await this.#spaceMutex.run(async () => {
      check()
      const now = new Date(this.#clock.wallMs())
      const delivered = await partial.deliver(peerName || peer, now, this.#terms.umask)
      running.reservedBytes = 0
      return delivered
    })
    const path = join(folder, receipt.folder, manifest.entries[0]?.path ?? '')
    tell({ event: 'received', path, files: files.length, bytes: bytesOf(files) })
    await audit({ event: 'received', name: receipt.folder })
    await writeLine(link, receipt)
    await readLine(link, {})
    await partial.delete()
  }

  async #reserve({ entries }: Manifest, running: Running): Promise<void> {
    const { folder, quotaBytes } = this.#terms
    const besides = spaceOf() + spaceOf(checksumsOf(entries).list.length)
    const needed = entries.reduce((sum, { bytes }) => sum + spaceOf(bytes), besides)
    let [used, arrived] = [0, 0]
    for (const name of await namesIn(folder))
      if (transferName.test(name)) used += await spaceUnder(join(folder, name))
    const keys = new Set([...this.#running.keys(), ...(await namesIn(this.#partials))])
    for (const key of keys.values().filter(digestCheck.accepts)) {
      const [other, path] = [this.#running.get(key), join(this.#partials, key)]
      if (other === running) {
        arrived = await spaceUnder(path)
        continue
      }
      const changedMs = (await lstat(path).catch(() => {}))?.mtimeMs ?? 0
      // What cannot be deleted goes on counting.
      if (other === undefined && changedMs < this.#clock.wallMs() - partialKeepMs)
        await deletePartial(path).catch(() => {})
      used += other?.reservedBytes ?? (await spaceUnder(path))
    }
    if (used + needed > quotaBytes) {
      const free = `the receiver's quota has ${Math.max(0, quotaBytes - used)} left`
      throw new ShareError('SHARE_QUOTA', `the transfer needs ${needed} bytes, and ${free}`)
    }
    // Some file systems do not tell their size.
    const disk = await statfs(folder).catch(() => undefined)
    if (disk?.blocks && needed - arrived > disk.bavail * disk.bsize)
      throw new ShareError('SHARE_QUOTA', `the receiver's disk has no room for ${needed} bytes`)
    running.reservedBytes = needed
  }
}

/** What cannot be read is not counted. No sender can make such a folder. */
async function spaceUnder(path: string): Promise<number> {
  let sum = 0
  await walkTree(path, (_, stats) => {
    sum += spaceOf(stats.isDirectory() ? 0 : stats.size)
  })
  return sum
}

async function namesIn(folder: string): Promise<string[]> {
  return (await readdir(folder).catch(unlessMissing)) ?? []
}

function unlessMissing(error: unknown): undefined {
  if (Object(error).code !== 'ENOENT') throw error
}
