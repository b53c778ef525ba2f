// Lets the `myelin` commands and attached programs reach the agent of a program as they reach a daemon.

import type { AgentCore, HostingProgram, NodeAgent } from '@myelin/agent'
import type { Clock, Logger } from '@myelin/base'
import { isPlaceholder } from '@myelin/door'
import type { LocalProgram } from '@myelin/fabric/local'
import { NodeError } from '@myelin/feature'
import type { MessageTypes } from '@myelin/wire'
import { isOwnAgent } from '../control/control-targets.ts'
import type { Door } from '../door/door.ts'
import { serveHome } from '../door/serve-home.ts'
import { programsOf } from '../programs/agent-programs.ts'
import { withPrograms } from '../programs/program-members.ts'
import { meshWithPrograms } from '../programs/program-mesh.ts'

export class OwnControl implements AsyncDisposable {
  readonly #parts: { readonly clock: Clock; readonly logger: Logger }
  #program: LocalProgram | undefined
  #door: Door | undefined

  constructor(parts: { readonly clock: Clock; readonly logger: Logger }) {
    this.#parts = parts
  }

  /** Makes the program that creates the agent one of the agent's programs. Features use the fabric. */
  readonly host = (core: AgentCore): HostingProgram => {
    const isOwn = (to: string) => isOwnAgent(core.fabric, to)
    const program = programsOf(core).programs.add({ isHost: true, isOwn })
    this.#program = program
    replacePlaceholders(core.fabric.types)
    return {
      messaging: (inner) => withPrograms(inner, program),
      mesh: (inner) => meshWithPrograms(inner, program),
    }
  }

  /** Call this when the agent begins to close, before its features do. */
  closing(): void {
    this.#door?.closing()
  }

  /** Throws `NODE_DAEMON_RUNS` if the home already has a daemon, and `NODE_CONFIGURATION` without a home. */
  async open(agent: NodeAgent): Promise<void> {
    const { home } = agent.configuration
    if (home === undefined) {
      const message =
        'control needs a home, because commands find the agent by its folder; set home'
      throw new NodeError('NODE_CONFIGURATION', message, { kind: 'usage' })
    }
    this.#door = await serveHome(agent, { home, ...this.#parts })
  }

  /** The hosting program's last messages arrive before the attached programs are disconnected. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#program?.close()
    await this.#door?.[Symbol.asyncDispose]()
  }
}

/** An attached program may name a type before the hosting program has registered its codec. */
function replacePlaceholders(types: MessageTypes): void {
  const register = types.register.bind(types)
  types.register = (type) => {
    if (isPlaceholder({ types }, type?.name)) types.unregister(type.name)
    register(type)
  }
}
