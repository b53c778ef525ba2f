// Lets the `myelin` commands and attached programs reach the agent of a program as they reach a daemon.

import type { ConfiguredAgent, NodeAgent } from '@myelin/agent'
import type { Clock, Logger } from '@myelin/base'
import { doorPath } from '@myelin/door/socket'
import type { LocalProgram } from '@myelin/fabric/local'
import { NodeError } from '@myelin/feature'
import { serveControl } from '../control/control-server.ts'
import { isOwnAgent } from '../control/control-targets.ts'
import { type Door, openDoor } from '../door/serve-door.ts'
import { addHostingProgram } from './hosting-program.ts'

export class OwnControl implements AsyncDisposable {
  readonly #parts: { readonly clock: Clock; readonly logger: Logger }
  #program: LocalProgram | undefined
  #door: Door | undefined

  constructor(parts: { readonly clock: Clock; readonly logger: Logger }) {
    this.#parts = parts
  }

  /** Call this before the program or a feature gets the agent. */
  prepare(configured: ConfiguredAgent): void {
    const agent = configured as unknown as NodeAgent
    this.#program = addHostingProgram(agent, (to) => isOwnAgent(agent, to))
  }

  /** Call this when the agent begins to close, before its features do. */
  closing(): void {
    this.#door?.closing()
  }

  /** Throws `NODE_DAEMON_RUNS` if the home already has a daemon, and `NODE_CONFIGURATION` without a home. */
  async open(agent: NodeAgent & Pick<ConfiguredAgent, 'use'>): Promise<void> {
    const { home } = agent.configuration
    if (home === undefined) {
      const message =
        'control needs a home, because commands find the agent by its folder; set home'
      throw new NodeError('NODE_CONFIGURATION', message, { kind: 'usage' })
    }
    agent.use(await serveControl(agent, { home, ...this.#parts }))
    this.#door = openDoor(agent, this.#parts)
    await this.#door.listen(doorPath(home))
  }

  /** The hosting program's last messages arrive before the attached programs are disconnected. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#program?.close()
    await this.#door?.[Symbol.asyncDispose]()
  }
}
