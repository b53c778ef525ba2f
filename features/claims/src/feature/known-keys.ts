// Remembers which post-quantum keys the members of a register have, in a file beside their votes.

import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { describeError, type Logger, Mutex, utf8Encode } from '@myelin/base'
import { writeFileAtomic } from '@myelin/base/system'
import { NodeError } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import type { KnownKeys } from '../hybrid-keys.ts'

export class KeyMemory implements KnownKeys {
  readonly #hashes: Map<AgentId, string>
  readonly #path: string
  readonly #logger: Logger
  readonly #writeMutex = new Mutex()

  private constructor(hashes: Map<AgentId, string>, path: string, logger: Logger) {
    this.#hashes = hashes
    this.#path = path
    this.#logger = logger
  }

  static async open(folder: string, logger: Logger): Promise<KeyMemory> {
    const path = join(folder, 'keys.json')
    try {
      const known = JSON.parse(await readFile(path, 'utf8')) as Record<AgentId, string>
      return new KeyMemory(new Map(Object.entries(known) as [AgentId, string][]), path, logger)
    } catch (cause) {
      if ((cause as NodeJS.ErrnoException).code === 'ENOENT')
        return new KeyMemory(new Map(), path, logger)
      throw new NodeError('NODE_CLAIM', `${path} cannot be read; restore it`, { cause })
    }
  }

  get(member: AgentId): string | undefined {
    return this.#hashes.get(member)
  }

  set(member: AgentId, hash: string): void {
    if (this.#hashes.get(member) === hash) return
    this.#hashes.set(member, hash)
    const content = utf8Encode(`${JSON.stringify(Object.fromEntries(this.#hashes))}\n`)
    this.#writeMutex
      .run(() => writeFileAtomic(this.#path, content))
      .catch((error) => {
        const fields = { path: this.#path, reason: describeError(error) }
        this.#logger.log('error', 'claim-keys-unsaved', fields)
      })
  }

  /** Resolves when everything is in the file. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#writeMutex.settled()
  }
}
