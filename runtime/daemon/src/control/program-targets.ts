// Finds the peers that a program names. It names the same ones again and again, mostly by their ids.

import { coreOf, type NodeAgent, runnerOf } from '@myelin/agent'
import { doorTargetsMax } from '@myelin/door'
import { type AgentId, readAgentId } from '@myelin/identity'
import { anyAgent, isNamePending, isOwnAgent, parsePeer, targetOf } from './control-targets.ts'

export class Targets {
  readonly #agent: NodeAgent
  readonly #known = new Map<string, AgentId>()

  constructor(agent: NodeAgent) {
    this.#agent = agent
  }

  /** Throws `NODE_PEER`. The agent learns an address that the text contains. */
  find(written: string): AgentId {
    const known = this.#known.get(written)
    if (known !== undefined) return known
    if (isOwnAgent(coreOf(this.#agent).fabric, written)) return this.#agent.id
    const target = targetOf(this.#agent, written)
    // The agent itself refuses an id that is no longer trusted. A name can come to mean another agent.
    if (target === written) {
      if (this.#known.size >= doorTargetsMax) this.#known.clear()
      this.#known.set(written, target)
    }
    return target
  }

  /** Whether the text is a name whose agent has still to be found. */
  isPending(written: string): boolean {
    return !this.#known.has(written) && isNamePending(this.#agent, written)
  }

  /** Says whom a text means, without teaching the agent an address. Undefined if that is not clear. */
  identify(written: string): AgentId | undefined {
    try {
      const known = this.#known.get(written)
      if (known !== undefined) return known
      if (isOwnAgent(coreOf(this.#agent).fabric, written)) return this.#agent.id
      if (written.includes('/')) return parsePeer(written).id
      const isKey = runnerOf(this.#agent).isKeyName(written)
      return isKey ? this.find(written) : anyAgent(this.#agent, written)
    } catch {
      return undefined
    }
  }

  /** An agent that limits name. By its id, it need not be known yet. */
  named(written: string): AgentId {
    const read = readAgentId(written)
    if (read?.ok === true) return read.value
    return written.includes('/') ? parsePeer(written).id : this.find(written)
  }
}
