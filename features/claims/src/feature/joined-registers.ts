// The registers that an agent has been in. It never begins one of them again: without its votes it
// would contradict itself, and the others would take it for a liar.

import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { utf8Encode } from '@myelin/base'
import { writeFileAtomic } from '@myelin/base/system'
import { NodeError, type Restoring } from '@myelin/feature'
import { joinedFile } from './names.ts'

export interface Joined {
  /** Their names, and `after NAME` for each one whose successor the agent has joined. */
  readonly registers: readonly string[]
  /** The register that the agent was in at the time of its backup, or until its folder was lost. */
  readonly current?: string | undefined
  /** The list comes from a backup, so it may lack registers. */
  readonly isRestored?: boolean
}

export const unagreedText =
  'no quorum has begun this successor with the same handovers, so it answers nothing'

export const successorAdvice =
  'to go on with the same names and budgets, run "myelin claim end MEMBER..." with all new members at a quorum of the others, and "myelin claim start MEMBER... --after FILE..." here'

export class JoinedRegisters {
  readonly #path: string | undefined
  #inMemory: Joined = { registers: [] }

  constructor(home: string | undefined) {
    this.#path = home === undefined ? undefined : join(home, joinedFile)
  }

  async read(): Promise<Joined> {
    if (this.#path === undefined) return this.#inMemory
    try {
      const { version, ...joined } = JSON.parse(await readFile(this.#path, 'utf8'))
      if (version === 1 && Array.isArray(joined.registers)) return joined
      throw new TypeError('its format is not known')
    } catch (cause) {
      if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return { registers: [] }
      throw new NodeError('NODE_CLAIM', `${this.#path} cannot be read; restore it`, { cause })
    }
  }

  async note({ registers = [], ...changes }: Partial<Joined>): Promise<void> {
    const before = await this.read()
    const after = {
      ...before,
      ...changes,
      registers: [...new Set([...before.registers, ...registers])],
    }
    if (JSON.stringify(after) === JSON.stringify(before)) return
    if (this.#path === undefined) this.#inMemory = after
    else await writeFileAtomic(this.#path, utf8Encode(JSON.stringify({ version: 1, ...after })))
  }
}

/** The agent may have joined a register after the backup, so every restored home gets the mark. */
export async function restoreClaims({ folder }: Restoring): Promise<readonly string[]> {
  const joined = new JoinedRegisters(folder)
  await joined.note({ isRestored: true })
  if ((await joined.read()).current === undefined) return []
  return [
    `The agent is out of its register of claims, because it could vote twice. The others go on without it; ${successorAdvice}.`,
  ]
}
