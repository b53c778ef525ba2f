// The name of the person who owns this machine, and the signed statement that carries it to others.

import { userInfo } from 'node:os'
import type { Clock, Random } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { stateMachine } from '../../credentials.ts'
import type { LetterKey } from '../storage/machine-keys.ts'
import { readOwnerName } from './team-news.ts'

export interface OwnershipParts {
  readonly agent: { readonly id: AgentId; readonly name: string }
  readonly key: LetterKey
  readonly clock: Clock
  readonly random: Random
}

/** Read its members at each use, because the person can choose another name. */
export class Ownership {
  readonly #parts: OwnershipParts
  #name = ''
  #statement: Uint8Array = new Uint8Array()

  private constructor(parts: OwnershipParts) {
    this.#parts = parts
  }

  /** Without a chosen name, the owner goes by that of the user of this process. */
  static async open(parts: OwnershipParts, chosen: string | undefined): Promise<Ownership> {
    const ownership = new Ownership(parts)
    await ownership.rename(chosen ?? userName())
    return ownership
  }

  get id(): AgentId {
    return this.#parts.key.agent
  }

  get name(): string {
    return this.#name
  }

  get statement(): Uint8Array {
    return this.#statement
  }

  async rename(name: string): Promise<void> {
    if (name === this.#name) return
    const { agent, key, clock, random } = this.#parts
    const parts = { signer: key, about: agent.id, nowMs: clock.wallMs(), random }
    this.#statement = await stateMachine({ machine: agent.name, owner: name }, parts)
    this.#name = name
  }
}

function userName(): string {
  try {
    return readOwnerName(userInfo().username) ?? 'owner'
  } catch {
    return 'owner'
  }
}
