// The first hops of an agent's routes. Each new one is another member that learns when the agent
// calls, so they are stored, and a route waits for them while the mesh forms.

import {
  type Clock,
  describeError,
  type Logger,
  Mutex,
  type Store,
  sleep,
  utf8Decode,
  utf8Encode,
} from '@myelin/base'
import { type AgentId, parseAgentId } from '@myelin/identity'
import { guardsFile } from './settings.ts'

export interface EntryGuardParts {
  readonly store: Pick<Store, 'get' | 'put'>
  readonly clock: Clock
  readonly logger: Logger
  /** Whether an agent is a member that carries routes at present. */
  isThere(agent: AgentId): boolean
}

const guardsMax = 16
/** After a start, routes wait this long for a stored guard before they take a new one, in ms. */
const patienceMs = 8000
const lookMs = 100

export class EntryGuards {
  readonly #parts: EntryGuardParts
  readonly #untilMs: number
  readonly #mutex = new Mutex()
  /** In the order in which they are preferred. */
  #guards: AgentId[] = []
  #stored: Promise<readonly AgentId[]> | undefined

  constructor(parts: EntryGuardParts) {
    this.#parts = parts
    this.#untilMs = parts.clock.monotonicMs() + patienceMs
  }

  /** Resolves when a guard of an earlier run is there, or none is expected any more. */
  async ready(isUsable: (guard: AgentId) => boolean): Promise<void> {
    const { clock, isThere } = this.#parts
    this.#stored ??= this.#load()
    const expected = (await this.#stored).filter(isUsable)
    while (expected.length > 0 && !expected.some(isThere) && clock.monotonicMs() < this.#untilMs)
      await sleep(clock, lookMs)
  }

  /** Returns the preferred guard among some agents. */
  among<Relay extends { readonly agent: AgentId }>(relays: readonly Relay[]): Relay | undefined {
    return this.#guards.flatMap((id) => relays.filter(({ agent }) => agent === id))[0]
  }

  /** The first guards stay, because they return most likely. */
  async add(guard: AgentId): Promise<void> {
    const { store, logger } = this.#parts
    this.#guards = [...this.#guards.slice(0, guardsMax - 1), guard]
    await this.#mutex
      .run(() => store.put(guardsFile, utf8Encode(this.#guards.join('\n'))))
      .catch((error) =>
        logger.log('warn', 'onion-guard-not-stored', { reason: describeError(error) }),
      )
  }

  async #load(): Promise<readonly AgentId[]> {
    const bytes = await this.#parts.store.get(guardsFile).catch(() => undefined)
    const lines = (bytes && utf8Decode(bytes))?.split('\n') ?? []
    this.#guards = lines.flatMap((line) => {
      const guard = parseAgentId(line)
      return guard.ok ? guard.value : []
    })
    return this.#guards
  }
}
