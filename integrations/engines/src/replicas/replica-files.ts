// The disk of a replica: a snapshot, and a log of what came after it. A new snapshot begins a new
// pair of files, whose number is one higher; the pair before it is deleted then.
//
//   snapshot   version(u8) · crc32(u32) of all else · mark · data; version 1 has no checksum

import { copyFile, mkdir, readdir, readFile, rm } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { crc32 } from 'node:zlib'
import { ByteReader, ByteWriter } from '@myelin/base'
import { writeFileAtomic } from '@myelin/base/system'
import {
  ConsensusError,
  type Entry,
  type HardState,
  lostReplica,
  type ReplicaStorage,
  readEntry,
  readHardState,
  readSnapshotMark,
  restoredReplica,
  type SavedReplica,
  type Saving,
  type Snapshot,
  writeEntry,
  writeHardState,
  writeSnapshotMark,
} from '@myelin/consensus'
import { type FeatureStore, NodeError } from '@myelin/feature'
import { BatchFile, isBatchFileDamaged } from './batch-file.ts'
import { copyStepBytes } from './limits.ts'

const formatVersion = 2
const records = { state: 1, entry: 2 } as const

export interface ReplicaFilesOptions {
  /**
   * Lets the replica begin without its log if that is damaged. It gets the log from the others then.
   * The function is told what is wrong and where the damaged files are kept. Without it, `load` throws.
   */
  readonly replaceDamaged?: ((problem: string) => void) | undefined
}

export class ReplicaFiles implements ReplicaStorage {
  readonly #folder: string
  readonly #options: ReplicaFilesOptions
  #log: BatchFile | undefined
  #number = 0
  #hardState: HardState = { term: 0, vote: undefined, commit: 0 }
  /** Files are replaced one after the other. */
  #last: Promise<void> = Promise.resolve()

  constructor(folder: string, options: ReplicaFilesOptions = {}) {
    this.#folder = folder
    this.#options = options
  }

  async load(): Promise<SavedReplica | undefined> {
    await mkdir(this.#folder, { recursive: true, mode: 0o700 })
    const numbers = (await readdir(this.#folder)).flatMap((name) => {
      const number = /^log-(\d+)$/.exec(name)?.[1]
      return number === undefined ? [] : [Number(number)]
    })
    if (numbers.length === 0) return undefined
    this.#number = Math.max(...numbers)
    try {
      const saved = await this.#read()
      await this.#removeOthers()
      return saved
    } catch (error) {
      const isDamage = error instanceof ConsensusError && error.code === 'CONSENSUS_LOG'
      if (!isDamage || this.#options.replaceDamaged === undefined) throw error
      return await this.#beginAnew(error.message)
    }
  }

  save(saving: Saving): Promise<void> {
    const { snapshot, hardState = this.#hardState } = saving
    this.#hardState = hardState
    const before = this.#last
    // The log is in use while a snapshot replaces it, so what follows has to wait.
    const saved =
      snapshot === undefined
        ? before.then(() => this.#log?.append(encodeRecords(saving.hardState, saving.entries)))
        : before.then(() => this.#replace(snapshot, hardState, saving.entries))
    if (snapshot !== undefined) this.#last = saved
    return saved
  }

  async close(): Promise<void> {
    await this.#last.catch(() => {})
    await this.#log?.close()
  }

  async #read(): Promise<SavedReplica> {
    const entries: Entry[] = []
    const take = (content: Uint8Array) => this.#take(content, entries)
    this.#log = await BatchFile.open(this.#path('log'), take)
    const snapshot = decodeSnapshot(await readFile(this.#path('snapshot')), this.#path('snapshot'))
    return { hardState: this.#hardState, snapshot, entries }
  }

  /** The damaged files stay until the new ones are complete, or the replica would take itself for new. */
  async #beginAnew(problem: string): Promise<SavedReplica> {
    for (const kind of ['log', 'snapshot'] as const)
      await copyFile(this.#path(kind), join(this.#folder, `damaged-${kind}-${this.#number}`))
    const saved = lostReplica()
    await this.save(saved)
    this.#options.replaceDamaged?.(
      `${problem}; the files are kept as damaged-*-${this.#number - 1}`,
    )
    return saved
  }

  async #replace(
    snapshot: Snapshot,
    hardState: HardState,
    entries: readonly Entry[],
  ): Promise<void> {
    const before = this.#log
    this.#number += 1
    await writeFileAtomic(this.#path('snapshot'), await encodeSnapshot(snapshot))
    this.#log = await BatchFile.create(this.#path('log'), encodeRecords(hardState, entries))
    await before?.close()
    await this.#removeOthers()
  }

  #take(content: Uint8Array, entries: Entry[]): void {
    const reader = new ByteReader(content)
    while (reader.remaining > 0 && reader.isValid) {
      const kind = reader.u8()
      if (kind === records.state) this.#hardState = readHardState(reader)
      else if (kind === records.entry) {
        const entry = readEntry(reader)
        const first = entries[0]?.index ?? entry.index
        // A leader of a later term has replaced the entries from here on.
        entries.length = Math.max(0, entry.index - first)
        entries.push(entry)
      } else reader.take(reader.remaining + 1)
    }
    if (!reader.isValid)
      throw new NodeError('NODE_CLUSTER', `${this.#path('log')} was written by a later version`)
  }

  async #removeOthers(): Promise<void> {
    const own = new Set([`log-${this.#number}`, `snapshot-${this.#number}`])
    for (const name of await readdir(this.#folder))
      if (/^(?:log|snapshot)-/.test(name) && !own.has(name)) await rm(join(this.#folder, name))
  }

  #path(kind: 'log' | 'snapshot'): string {
    return join(this.#folder, `${kind}-${this.#number}`)
  }
}

/**
 * Prepares the files of a Raft replica that come from a backup. Resolves to whether it has to catch
 * up before it counts.
 */
export async function restoreReplica(folder: string): Promise<boolean> {
  const files = new ReplicaFiles(folder, { replaceDamaged: () => {} })
  try {
    // A backup can lack files, because a new snapshot replaces them while the agent runs.
    const saved = await files.load().catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'ENOENT') throw error
    })
    const restored = saved ? restoredReplica(saved) : lostReplica()
    await files.save(restored)
    return restored.hardState.vote === lostReplica().hardState.vote
  } finally {
    await files.close()
  }
}

/** Only reads, so the replica may be running. Other files than logs and snapshots count as sound. */
export const findReplicaDamage: NonNullable<FeatureStore['findDamage']> = async (path) => {
  if (!(await isDamaged(path))) return undefined
  const advice =
    'do not replace this file alone, or the agent could vote twice; restart the agent and follow its health report, or restore the whole home'
  return { reason: 'it does not match its checksums', advice }
}

async function isDamaged(path: string): Promise<boolean> {
  const kind = /^(log|snapshot)-\d+$/.exec(basename(path))?.[1]
  if (kind !== 'snapshot') return kind === 'log' && (await isBatchFileDamaged(path))
  const bytes = await readFile(path)
  try {
    decodeSnapshot(bytes, path)
    return false
  } catch (error) {
    return error instanceof ConsensusError
  }
}

function encodeRecords(hardState: HardState | undefined, entries: readonly Entry[]): Uint8Array {
  const writer = new ByteWriter()
  if (hardState !== undefined) writeHardState(writer.u8(records.state), hardState)
  for (const entry of entries) writeEntry(writer.u8(records.entry), entry)
  return writer.finish()
}

/** A large snapshot is copied in steps, between which the replica answers the others. */
async function encodeSnapshot({ mark, data }: Snapshot): Promise<Uint8Array> {
  const writer = new ByteWriter().u8(formatVersion).u32(0)
  writeSnapshotMark(writer, mark)
  const bytes = new Uint8Array(writer.length + data.length)
  bytes.set(writer.view())
  let checksum = checksumOf(writer.view())
  for (let at = 0; at < data.length; at += copyStepBytes) {
    if (at > 0) await setImmediate()
    const part = data.subarray(at, at + copyStepBytes)
    bytes.set(part, writer.length + at)
    checksum = crc32(part, checksum)
  }
  new DataView(bytes.buffer).setUint32(1, checksum)
  return bytes
}

const checksumOf = (bytes: Uint8Array) => crc32(bytes.subarray(5), crc32(bytes.subarray(0, 1)))

function decodeSnapshot(bytes: Uint8Array, path: string): Snapshot {
  const reader = new ByteReader(bytes)
  const version = reader.u8()
  const isWhole = version === 1 || reader.u32() === checksumOf(bytes)
  if (isWhole && version > formatVersion)
    throw new NodeError('NODE_CLUSTER', `${path} was written by a later version`)
  const mark = readSnapshotMark(reader)
  if (isWhole && reader.isValid) return { mark, data: reader.rest().slice() }
  throw new ConsensusError('CONSENSUS_LOG', `${path} is damaged`, { kind: 'fatal' })
}
