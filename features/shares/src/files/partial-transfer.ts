// The folder of a transfer that has not been confirmed. A kill at any moment leaves it ready to go on.
//
//   version   the digest of the manifest
//   0, 1, …   the files, by their numbers; they get their names only when all are whole
//   digests   a line for each file that is verified and synced, in order
//   name      the name of the final folder, once `whole` is complete
//   whole     the final folder, until it moves

import { randomBytes } from 'node:crypto'
import { chmodSync, existsSync } from 'node:fs'
import * as fs from 'node:fs/promises'
import { join } from 'node:path'
import { renameFile, syncDirectory, writeFileAtomic } from '@myelin/base/system'
import { assembleTree } from './assembly.ts'
import { checksumsOf, digestOf, filesOf, type Manifest } from './manifest.ts'
import { isPrivate, settleMode } from './modes.ts'
import { pace } from './pace.ts'
import type { Position } from './send-files.ts'
import { walkTree } from './tree-walk.ts'

export const transferName = /^\d{8}-\d{6}-[\w-]+-[0-9a-f]{8}$/
const digestLineBytes = 65

export class PartialTransfer {
  readonly #path: string
  readonly #folder: string
  readonly #manifest: Manifest
  #digests: string[] = []
  #name: string | undefined

  /** The transfer ends in a folder of its own within `folder`. */
  constructor(path: string, folder: string, manifest: Manifest) {
    this.#path = path
    this.#folder = folder
    this.#manifest = manifest
  }

  /** Whether only the receipt has been lost. */
  async isDelivered(): Promise<boolean> {
    const name = (await this.#isSame()) && (await this.#read('name'))
    return Boolean(name && existsSync(join(this.#folder, name)))
  }

  /** Deletes what belongs to another version, or to a folder that the receiver has taken away. */
  async open(): Promise<Position> {
    const isMoved = existsSync(this.at('name')) && !existsSync(this.at('whole'))
    if (!(await this.#isSame()) || (isMoved && !(await this.isDelivered()))) await this.delete()
    // This also renews the time of the folder, by which it expires.
    await writeFileAtomic(this.at('version'), Buffer.from(versionOf(this.#manifest)))
    this.#name = await this.#read('name')
    this.#digests = (await this.#read('digests'))?.match(/[0-9a-f]{64}\n/gy) ?? []
    const files = filesOf(this.#manifest.entries)
    const sizeOf = async (file: number) => (await fs.stat(this.at(file)).catch(() => {}))?.size
    // A loss of power can take the name of a file whose content was synced.
    if (this.#name === undefined && !existsSync(this.at('whole')))
      for (let file = 0; file < this.#digests.length; file += 1)
        if ((await sizeOf(file)) !== files[file]?.bytes) this.#digests.length = file
    const file = this.#digests.length
    await fs.appendFile(this.at('digests'), '')
    await fs.truncate(this.at('digests'), file * digestLineBytes)
    return { file, offset: Math.min((await sizeOf(file)) ?? 0, files[file]?.bytes ?? 0) }
  }

  at(name: string | number): string {
    return join(this.#path, `${name}`)
  }

  /** Records the next files as verified. */
  async record(...digests: string[]): Promise<void> {
    const lines = digests.map((digest) => `${digest}\n`)
    await fs.appendFile(this.at('digests'), lines.join(''))
    this.#digests.push(...lines)
  }

  /** Gives the files their names, and moves them into place in one step. Returns the receipt. */
  async deliver(
    sender: string,
    now: Date,
    umask?: number,
  ): Promise<{ folder: string; sha256: string }> {
    const { entries } = this.#manifest
    const digests = this.#digests.map((line) => line.trim())
    const { list, sha256 } = checksumsOf(entries, digests)
    if (this.#name === undefined) {
      await this.#assemble(list)
      const time = now.toISOString().slice(0, 19).replace(/[-:]/g, '').replace('T', '-')
      const from = sender.replace(/[^\w-]/g, '_').slice(0, 52)
      this.#name = `${time}-${from}-${randomBytes(4).toString('hex')}`
      await writeFileAtomic(this.at('name'), Buffer.from(this.#name))
    }
    if (existsSync(this.at('whole'))) {
      const pause = pace()
      for (const entry of entries) {
        await settleMode(join(this.at('whole'), entry.path), entry, umask)
        await pause()
      }
      await renameFile(this.at('whole'), join(this.#folder, this.#name))
    }
    await syncDirectory(this.#folder)
    return { folder: this.#name, sha256 }
  }

  async delete(): Promise<void> {
    await fs.rm(this.at('version'), { force: true })
    await deletePartial(this.#path)
  }

  async #assemble(list: Buffer): Promise<void> {
    const { entries } = this.#manifest
    const whole = this.at('whole')
    // From here on, no file may be asked for again.
    await writeFileAtomic(this.at('digests'), Buffer.from(this.#digests.join('')))
    await assembleTree(whole, entries, (file) => this.at(file))
    const isTaken = entries[0]?.path.toUpperCase() === 'SHA256SUMS'
    await writeFileAtomic(this.at('list'), list, entries.some(isPrivate) ? 0o600 : 0o666)
    await renameFile(this.at('list'), join(whole, isTaken ? 'SHA256SUMS.1' : 'SHA256SUMS'))
    await syncDirectory(whole)
  }

  async #isSame(): Promise<boolean> {
    return (await this.#read('version')) === versionOf(this.#manifest)
  }

  async #read(name: string): Promise<string | undefined> {
    return existsSync(this.at(name)) ? await fs.readFile(this.at(name), 'utf8') : undefined
  }
}

/** A kill just before the move can leave folders that are read-only. */
export async function deletePartial(path: string): Promise<void> {
  await walkTree(join(path, 'whole'), (inner, stats) => {
    if (stats.isDirectory() && (stats.mode & 0o700) !== 0o700) chmodSync(inner, 0o700)
  })
  await fs.rm(path, { recursive: true, force: true })
}

/** Modes are narrowed at the end, and a transfer may have begun with a version that sent none. */
function versionOf(manifest: Manifest): string {
  return digestOf({ ...manifest, entries: manifest.entries.map(({ mode: _, ...entry }) => entry) })
}
