// What the assistant of one person has learned about them. Each device counts what it sees, also without
// a connection, and the counts of all devices add up.

import type { NodeAgent } from 'myelin'

type Vault = Awaited<ReturnType<NodeAgent['vault']['open']>>

export class Preferences {
  readonly #vault: Vault

  constructor(vault: Vault) {
    this.#vault = vault
  }

  /** The person has chosen something. */
  async observe(topic: string, choice: string): Promise<void> {
    await this.#vault.add(`seen/${topic}/${choice}`)
  }

  /** The person has said what they want. That holds until they say something else, on any device. */
  async state(topic: string, choice: string): Promise<void> {
    await this.#vault.set(`said/${topic}`, choice)
  }

  favourite(topic: string): string | undefined {
    const prefix = `seen/${topic}/`
    const countOf = (key: string) => this.#vault.get<number>(key) ?? 0
    const [most] = this.#vault.keys(prefix).toSorted((a, b) => countOf(b) - countOf(a))
    return this.#vault.get<string>(`said/${topic}`) ?? most?.slice(prefix.length)
  }

  async addDevice(device: NodeAgent['id']): Promise<void> {
    await this.#vault.permit(device, [{ may: ['read', 'write'] }])
  }

  /** A service gets no copy. It can ask for what the person has said, apart from their health. */
  async letAsk(service: NodeAgent['id'], purpose: string): Promise<void> {
    const rule = { may: ['ask'], prefix: 'said/', except: ['said/health'], purpose } as const
    await this.#vault.permit(service, [rule])
  }
}
