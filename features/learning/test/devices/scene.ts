// Real agents for sessions, on a simulated clock and network.

import type { JoinSessionOptions, RunSessionOptions, SessionEvent } from '@myelin/learning/devices'
import { createAgent, type NodeAgent } from '@myelin/node'
import { Simulation } from '@myelin/testkit'

export const terms = {
  weights: new Float32Array(2),
  roundTimeoutSec: 60,
  targetParticipants: 2,
  minParticipants: 2,
  maxRounds: 1,
} satisfies Partial<RunSessionOptions>

export const charged = { battery: 0.9, isCharging: false, memoryBytes: 2 ** 30, bandwidth: 2 ** 20 }

/** A training that adds `step` to each weight. */
export function adding(step: number, examples = 1): JoinSessionOptions['train'] {
  return (weights) => ({ weights: weights.map((weight) => weight + step), examples })
}

export class Scene {
  readonly simulation = new Simulation({ seed: 1, link: { delayMs: 20, jitterMs: 10 } })
  readonly #agents: NodeAgent[] = []
  readonly #events = new Map<NodeAgent, SessionEvent[]>()

  /** Starts an agent, which joins `above` with the role of a worker. */
  async agent(name: string, above?: NodeAgent): Promise<NodeAgent> {
    const { ports } = this.simulation.host(name)
    const agent = await createAgent({ name, ...ports, listen: [`/memory/${name}.1`] })
    this.#agents.push(agent)
    this.#events.set(agent, [])
    if (above !== undefined) await agent.join(await above.invite({ roles: ['worker'] }))
    return agent
  }

  /** The options of an agent's role, below `above` if it has one. */
  role(agent: NodeAgent, above = agent) {
    const { clock, random } = this.simulation.host(agent.name).ports
    const onEvent = (event: SessionEvent) => void this.#events.get(agent)?.push(event)
    return { sessionId: 'test', coordinator: above.id, clock, random, onEvent }
  }

  /** What an agent has been told about itself, as `round reason`. */
  told(agent: NodeAgent): string[] {
    return this.#events
      .get(agent)!
      .flatMap((event) =>
        event.kind === 'left-out' && event.agent === agent.id
          ? `${event.round} ${event.reason}`
          : [],
      )
  }

  static async play(story: (scene: Scene) => Promise<void>): Promise<void> {
    const scene = new Scene()
    const close = () => Promise.all(scene.#agents.map((agent) => agent.close({ drainMs: 0 })))
    await scene.simulation.complete(story(scene).finally(close), 86_400_000, 'the session')
  }
}
