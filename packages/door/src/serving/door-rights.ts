// What a program may do through the door: which message types it may use, and with which peers.
// Limits can only be added. Pure.

import { redactAddresses } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { misuse } from '../protocol/door-faults.ts'
import { doorLimitsMax } from '../protocol/limits.ts'

/** What a program is limited to. What is left out is not limited. */
export interface DoorLimits {
  /** Names of types or topics. One that ends in `*` stands for all that begin like it. */
  readonly types?: readonly string[] | undefined
  /** Ids or names of agents. */
  readonly peers?: readonly string[] | undefined
}

export class DoorRights {
  readonly #hasStartedAgent: boolean
  /** A type has to fit a pattern of each list. */
  readonly #types: (readonly string[])[] = []
  #peers: ReadonlySet<AgentId> | undefined
  #hasKey = false

  constructor(standing: 'owner' | 'shared') {
    this.#hasStartedAgent = standing === 'owner'
  }

  /** Whether the program owns the agent, so that it may also change the trust store. */
  get isOwner(): boolean {
    return (this.#hasStartedAgent || this.#hasKey) && !this.isNarrowed
  }

  /** Whether the program is a command: an owner that may call every method. */
  get isCommand(): boolean {
    return this.#hasKey && !this.isNarrowed
  }

  /** The program has shown the key of the home. */
  admitCommand(): void {
    this.#hasKey = true
  }

  /** Whether some types or peers are shut out, and with them what concerns the whole agent. */
  get isNarrowed(): boolean {
    return this.limitsPeers || this.#types.length > 0
  }

  get limitsPeers(): boolean {
    return this.#peers !== undefined
  }

  /** The peers to which the program is limited, if it is. */
  get peers(): AgentId[] | undefined {
    return this.#peers && [...this.#peers]
  }

  allowsType(type: string): boolean {
    for (const patterns of this.#types)
      if (!patterns.some((pattern) => fits(type, pattern))) return false
    return true
  }

  readonly allowsPeer = (peer: AgentId): boolean => this.#peers?.has(peer) ?? true

  /** The agent's own addresses. Each peer learns their keys, so a program that may join one sees them. */
  shown(addresses: readonly string[]): readonly string[] {
    return this.isNarrowed ? addresses.map(redactAddresses) : addresses
  }

  /** Adds limits to those that hold already. */
  narrow(types: readonly string[] | undefined, peers: readonly AgentId[] | undefined): void {
    if (types !== undefined) {
      if (this.#types.length >= doorLimitsMax)
        throw misuse(`the types of a program can be limited at most ${doorLimitsMax} times`)
      this.#types.push(types)
    }
    if (peers !== undefined) this.#peers = new Set(peers.filter(this.allowsPeer))
  }
}

function fits(type: string, pattern: string): boolean {
  return pattern.endsWith('*') ? type.startsWith(pattern.slice(0, -1)) : type === pattern
}
