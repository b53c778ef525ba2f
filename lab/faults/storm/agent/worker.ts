// What the chores of an agent share: they repeat a step whatever becomes of it, and write down what was confirmed and heard.

import { setTimeout as sleep } from 'node:timers/promises'
import type { Logger } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { NodeAgent } from '@myelin/node'
import { type Deed, type ItemKind, itemOf, type Ledger } from '../ledger.ts'
import { pacedMs, type StormScene } from '../scene.ts'

/** Between two items of a kind. Two assistants may exchange only 60 letters in ten minutes. */
const itemMs = 4000
const lookMs = 1000

export interface Member {
  readonly name: string
  readonly agent: AgentId
}

export class Worker {
  readonly agent: NodeAgent
  readonly name: string
  readonly scene: StormScene
  readonly ledger: Ledger
  readonly logger: Logger

  constructor(parts: Pick<Worker, 'agent' | 'name' | 'scene' | 'ledger' | 'logger'>) {
    this.agent = parts.agent
    this.name = parts.name
    this.scene = parts.scene
    this.ledger = parts.ledger
    this.logger = parts.logger
  }

  get isOver(): boolean {
    return this.ledger.rows('over').length > 0
  }

  get isSpare(): boolean {
    return ![this.scene.relay, ...this.scene.agents].some(({ name }) => name === this.name)
  }

  /** The agents, and the spare unless it is being removed. */
  get members(): Member[] {
    const leaving = this.ledger.rows('leaving').map(({ name }) => name)
    const spares = this.ledger.rows('spares').filter(({ name }) => !leaving.includes(name))
    return [...this.scene.agents, ...spares]
  }

  /** For ever. A failure is logged when it differs from the one before. */
  repeat(what: string, step: () => Promise<unknown>, pauseMs = lookMs): void {
    void (async () => {
      for (let last = ''; ; await sleep(pacedMs(this.scene, pauseMs))) {
        const fault = await step().then(
          () => '',
          (error: Error & { code?: string }) => `${what}: ${error.code} ${error.message}`,
        )
        if (fault !== '' && fault !== last) console.error(`${new Date().toISOString()} ${fault}`)
        last = fault
      }
    })()
  }

  /** Makes items until the storm is over. `make` resolves to undefined where it has made none. */
  produce(
    kind: ItemKind,
    make: (item: string) => Promise<Omit<Deed, 'kind' | 'item' | 'ms'> | undefined>,
  ): void {
    const step = async () => {
      if (this.isOver) return
      const item = itemOf(this.name, Date.now())
      const deed = await make(item)
      if (deed === undefined) return
      this.ledger.add('did', { kind, item, ms: Date.now(), ...deed })
      await sleep(pacedMs(this.scene, itemMs - lookMs))
    }
    this.repeat(kind, step)
  }

  hear(kind: ItemKind, item: string): void {
    this.ledger.add('heard', {
      kind,
      item,
      by: this.name,
      ms: Date.now(),
      lifeMs: performance.timeOrigin,
    })
  }

  /** Hears each item that appears in a store. */
  watch(kind: ItemKind, list: () => Promise<Iterable<string>>): void {
    const mine = this.ledger
      .rows('heard')
      .filter((row) => row.by === this.name && row.kind === kind)
    const known = new Set(mine.map(({ item }) => item))
    this.repeat(`${kind} (watching)`, async () => {
      for (const item of await list()) {
        if (!known.has(item)) this.hear(kind, item)
        known.add(item)
      }
    })
  }
}

export const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text)
export const textOf = (bytes: unknown): string => new TextDecoder().decode(bytes as Uint8Array)
