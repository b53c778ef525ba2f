// The names that peers had when the agent joined them. They are stored, so that a program can post mail
// to a name before there is a session, and a peer cannot take the name of another later.

import { type Store, utf8Decode, utf8Encode } from '@myelin/base'
import { parameterFault, peerFault, quoted } from '@myelin/feature'
import { type AgentId, agentNameText, readAgentId, type TrustStore } from '@myelin/identity'

const folder = 'names/'

interface NamesHome {
  readonly store: Store
  readonly trust: TrustStore
}

export class JoinedNames {
  readonly #home: NamesHome
  readonly #names = new Map<string, string>()

  private constructor(home: NamesHome) {
    this.#home = home
  }

  static async feature({ home }: { readonly home: NamesHome }): Promise<{ names: JoinedNames }> {
    const names = new JoinedNames(home)
    for (const path of await home.store.list(folder)) {
      const name = utf8Decode((await home.store.get(path)) as Uint8Array)
      names.#names.set(path.slice(folder.length), name ?? '')
    }
    return { names }
  }

  async keep(agent: AgentId, name: string): Promise<void> {
    await this.#home.store.put(folder + agent, utf8Encode(name))
    this.#names.set(agent, name)
  }

  /** Empty if none is known. */
  of(agent: AgentId): string {
    return this.#names.get(agent) ?? ''
  }

  /** A trusted agent. Throws `NODE_PEER`. */
  find(written: string): AgentId {
    const agent = this.named(written)
    if (this.#home.trust.get(agent) !== undefined) return agent
    throw peerFault(`${agent} is not trusted; join it with a token first`)
  }

  identify(written: string): AgentId | undefined {
    try {
      return this.named(written)
    } catch {
      return undefined
    }
  }

  /** Any agent by its id, which is never taken for a name, or a trusted one by its name. */
  named(written: string): AgentId {
    const id = readAgentId(written)
    if (id?.ok) return id.value
    if (id !== undefined) throw parameterFault(`${quoted(written)} is not a valid agent id`)
    const name = agentNameText(written)
    const trusted = this.#home.trust.list().map(({ agent }) => agent)
    const [found, other] = trusted.filter((one) => name && agentNameText(this.of(one)) === name)
    if (found !== undefined && other === undefined) return found
    const count = found === undefined ? 'no agent' : 'more than one agent'
    throw peerFault(`${count} that this one has joined is called ${quoted(written)}; use its id`)
  }
}
