// The programs of a site, and the decisions of its owner about them.

import { type Clock, KeyedMutex } from '@myelin/base'
import { parameterFault } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { waitingProgramsMax } from './limits.ts'
import { idOf, isSameProgram, type Program, type ProgramId, programFault } from './program.ts'
import type { SiteStore, StoredProgram } from './site-store.ts'

export class ProgramList {
  readonly #store: SiteStore
  readonly #clock: Clock
  readonly #mutex = new KeyedMutex<ProgramList>()

  constructor(store: SiteStore, clock: Clock) {
    this.#store = store
    this.#clock = clock
  }

  /** Stores what a coordinator has sent, unless it is known. `needed` are the programs of all offered experiments. */
  receive(program: Program, from: AgentId, needed: readonly ProgramId[]): Promise<void> {
    return this.#mutex.run(this, async () => {
      const all = await this.#store.programs()
      if (all.some((one) => isSameProgram(one, idOf(program)))) return
      const waiting = all.filter(({ state }) => state === 'waiting')
      const spare = waiting.filter((one) => !needed.some((id) => isSameProgram(id, one)))
      for (const one of spare.slice(0, Math.max(0, waiting.length + 1 - waitingProgramsMax)))
        await this.#store.deleteProgram(one)
      await this.#store.saveProgram(program, { state: 'waiting', from, atMs: this.#clock.wallMs() })
    })
  }

  allow(program: Program): Promise<void> {
    const fault = programFault(program)
    if (fault !== undefined) throw parameterFault(`the program cannot be used: ${fault}`)
    const decision = { state: 'approved', atMs: this.#clock.wallMs() } as const
    return this.#mutex.run(this, () => this.#store.saveProgram(program, decision))
  }

  decide(id: ProgramId, state: 'approved' | 'rejected' | 'removed'): Promise<void> {
    return this.#mutex.run(this, async () => {
      const { program, from } = await this.find(id)
      if (state === 'removed') await this.#store.deleteProgram(id)
      else await this.#store.saveProgram(program, { state, from, atMs: this.#clock.wallMs() })
    })
  }

  async find(id: ProgramId): Promise<StoredProgram> {
    const found = await this.#store.program(id)
    if (found !== undefined) return found
    throw parameterFault(`the site has no ${id.name} with this digest; see: myelin site programs`)
  }
}
