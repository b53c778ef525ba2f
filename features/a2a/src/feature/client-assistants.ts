// Each A2A client as an assistant at the running agent. They join again when the agent was
// restarted.

import type { Assistant } from '@myelin/assistants'
import { joinRemotely } from '@myelin/assistants/client'
import type { Control } from './a2a-command.ts'

export class ClientAssistants implements AsyncDisposable {
  readonly #connect: () => Promise<Control>
  readonly #joined = new Map<
    string,
    Promise<{ readonly control: Control; readonly assistant: Assistant }>
  >()

  constructor(connect: () => Promise<Control>) {
    this.#connect = connect
  }

  async assistant(caller: string): Promise<Assistant> {
    const before = this.#joined.get(caller)
    const joined = await before?.catch(() => undefined)
    if (joined?.control.isOpen) return joined.assistant
    // Several calls may notice the loss at once.
    if (this.#joined.get(caller) === before) this.#joined.set(caller, this.#join(caller))
    return (await (this.#joined.get(caller) as NonNullable<typeof before>)).assistant
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const joining of this.#joined.values()) {
      const joined = await joining.catch(() => undefined)
      await joined?.assistant[Symbol.asyncDispose]()
    }
  }

  async #join(caller: string) {
    const control = await this.#connect()
    return {
      control,
      assistant: await joinRemotely(control, { name: `a2a-${caller}`, client: 'a2a' }),
    }
  }
}
