// A small disk of its own for one home, which fills up and has room again. It needs a mount namespace that nobody else sees, so
// the storm starts itself anew in one; the disk goes with its last process.

import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, rmSync, statfsSync } from 'node:fs'
import { join } from 'node:path'
import { writeUntilFull } from '@myelin/fixtures/agents/small-disk'

const bytesMax = 96 * 2 ** 20
const insideName = 'STORM_INSIDE'
const namespace = process.getuid?.() === 0 ? ['-m'] : ['-rm']

/** Runs this program in a namespace of its own and gives its exit code; undefined where that is done, or cannot be. */
export function reenter(): number | undefined {
  const isPossible = spawnSync('unshare', [...namespace, 'true']).status === 0
  if (process.env[insideName] !== undefined || !isPossible) return undefined
  const words = [process.execPath, ...process.execArgv, ...process.argv.slice(1)]
  const env = { ...process.env, [insideName]: '1' }
  const { status } = spawnSync('unshare', [...namespace, ...words], { env, stdio: 'inherit' })
  return status ?? 1
}

export const canMount = (): boolean => process.env[insideName] !== undefined

export class SmallDisk {
  readonly path: string
  readonly #filler: string
  /** Since somebody last asked. */
  #wasFull = false
  #isFull = false

  constructor(path: string) {
    this.path = path
    this.#filler = join(path, 'filler')
    mkdirSync(path)
    execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${bytesMax}`, 'tmpfs', path])
  }

  get isFull(): boolean {
    return this.#isFull
  }

  get usedBytes(): number {
    const { blocks, bfree, bsize } = statfsSync(this.path)
    return (blocks - bfree) * bsize
  }

  fill(): void {
    this.#isFull = true
    this.#wasFull = true
    writeUntilFull(this.#filler)
  }

  makeRoom(): void {
    rmSync(this.#filler, { force: true })
    this.#isFull = false
  }

  remove(): void {
    execFileSync('umount', [this.path])
  }

  /** Whether it was full at any time since the last call. */
  takeWasFull(): boolean {
    const wasFull = this.#wasFull
    this.#wasFull = this.#isFull
    return wasFull
  }
}
