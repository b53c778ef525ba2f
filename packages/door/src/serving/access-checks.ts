// Checks the peers, types and topics that a program at the door names against its rights. Only
// narrowed-agent.ts and the daemon's program-calls.ts use it. A refusal is a `NODE_DOOR_FORBIDDEN`.

import type { AgentId } from '@myelin/identity'
import { featureTypeProblem, isFeatureType } from '@myelin/wire'
import { wholeTypeOf } from '@myelin/wire/values'
import type { DoorAgent, DoorTargets } from '../protocol/door-agent.ts'
import { forbidden } from '../protocol/door-faults.ts'
import type { DoorRights } from './door-rights.ts'
import { payloadValue, registerPlaceholder } from './payloads.ts'

export interface AccessParts {
  readonly agent: Pick<DoorAgent, 'types'>
  readonly rights: DoorRights
  readonly targets: DoorTargets
}

/** The type of plain bytes. A topic that is allowed can always carry it. */
export const plainType = 'data'

export class AccessChecks {
  readonly #agent: AccessParts['agent']
  readonly #rights: DoorRights
  readonly #targets: AccessParts['targets']

  constructor({ agent, rights, targets }: AccessParts) {
    this.#agent = agent
    this.#rights = rights
    this.#targets = targets
  }

  /** A program that is limited to some peers learns nothing about others, not even from an error. */
  target(written: string): string {
    if (this.#rights.limitsPeers) this.requirePeer(this.#targets.identify(written))
    // The agent waits for such a name, and keeps the order of the calls.
    else if (this.#targets.isPending?.(written)) return written
    const target = this.#targets.find(written)
    this.requirePeer(target)
    return target
  }

  /** A name that stands for nobody matches no agent that the rights name. */
  idOf(target: string): AgentId {
    try {
      return this.#targets.named(target)
    } catch {
      return target as AgentId
    }
  }

  decode({ type, payload }: { readonly type: string; readonly payload: Uint8Array }): unknown {
    this.requireType(type)
    return payloadValue(this.#agent, type, payload)
  }

  register(type: string): void {
    this.requireType(type)
    registerPlaceholder(this.#agent, wholeTypeOf(type))
  }

  require(peer: AgentId, type: string): void {
    this.requirePeer(peer)
    this.requireType(type)
  }

  requirePeer(peer: AgentId | undefined): void {
    if (peer === undefined || !this.#rights.allowsPeer(peer)) throw forbidden('talk to that peer')
  }

  requireType(named: string): void {
    const type = wholeTypeOf(named)
    if (isFeatureType(this.#agent.types, type))
      throw forbidden(`do that: ${featureTypeProblem(type)}`)
    if (!this.#rights.allowsType(type)) throw forbidden(`use the type "${type}"`)
  }

  allowsPublication(topic: string, type: string): boolean {
    if (isFeatureType(this.#agent.types, type)) return false
    return this.#rights.allowsType(topic) && (type === plainType || this.#rights.allowsType(type))
  }

  requirePublication(topic: string, type: string): void {
    if (!this.allowsPublication(topic, type))
      throw forbidden(`use the topic "${topic}" with the type "${type}"`)
  }

  requireWhole(what: string): void {
    if (this.#rights.isNarrowed) throw forbidden(what)
  }
}
