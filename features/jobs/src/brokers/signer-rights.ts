// Whether an order or a result in a broker counts. Its signer has the right today, had it until its
// certificate expired, or has it from the submitter of the job (design/threats/jobs.md).

import type { AgentId } from '@myelin/identity'
import type { CredentialExchange } from './credential-exchange.ts'
import type { PeerLists } from './peer-lists.ts'

/** To have this agent run jobs, to deliver results, to answer the jobs of others, and to manage a queue. */
export type Right = 'give' | 'work' | 'approve' | 'manage'

export interface Deed {
  readonly agent: AgentId
  readonly right: Right
  readonly queue: string
  /** The earliest time at which it can have been signed. */
  readonly atMs: number
}

/** The rules of this agent. */
export interface DeedRules {
  /** By today's rights, or by those of a certificate that was valid at the time. */
  allows(deed: Deed): boolean
  /** The same for a stranger, if it had these roles. */
  allowsWithRoles(deed: Deed, roles: readonly string[]): boolean
  /** Whether these roles, as they are defined here, may manage queues. */
  mayManageWith(roles: readonly string[]): boolean
}

export class SignerRights {
  readonly #rules: DeedRules
  readonly #exchange: CredentialExchange
  readonly #lists: PeerLists

  constructor(rules: DeedRules, exchange: CredentialExchange, lists: PeerLists) {
    this.#rules = rules
    this.#exchange = exchange
    this.#lists = lists
  }

  /** The word of a `submitter` counts only for what it could have signed itself, so it gains no right by it. */
  async allows(deed: Deed, submitter?: AgentId): Promise<boolean> {
    const { agent } = deed
    if (await this.#exchange.admits(agent, () => this.#rules.allows(deed))) return true
    if (submitter === undefined || submitter === agent || this.#exchange.isRevoked(agent))
      return false
    const roles = await this.#lists.rolesOf(agent, submitter)
    if (roles === undefined || !(await this.allows({ ...deed, agent: submitter }))) return false
    return this.#rules.allowsWithRoles(deed, roles)
  }
}
