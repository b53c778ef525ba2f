// A member that lies. It runs the production core twice with one identity, and each of the two talks with other members,
// so it equivocates in whatever way the protocol allows (Bano and others 2020, "Twins"). Beside that it changes,
// repeats, delays and withholds what it sends. It signs with its own key only.

import { type PbftMessage, PbftNode, type PbftOptions, PbftSigner } from '@myelin/consensus'
import type { SeededRandom, Simulation } from '@myelin/testkit'
import { tickMs } from '../record-machine.ts'
import { simulatedKeys } from './keys.ts'
import { lie } from './lies.ts'
import { countingMachine } from './machine.ts'

export interface LiarParts {
  readonly id: string
  readonly members: readonly string[]
  /** Members, and others that may become some. */
  readonly names: readonly string[]
  readonly options: Partial<PbftOptions>
  readonly simulation: Simulation
  /** `side` is the twin that speaks. */
  post(to: string, message: PbftMessage, side: number): void
}

/** How often a liar asks for members of its choice, in each tick. */
const wishChance = 0.02
/** How many messages of others a liar remembers to repeat them. */
const rememberedMax = 100

export class PbftLiar {
  readonly id: string
  told = 0
  readonly #parts: LiarParts
  readonly #random: SeededRandom
  readonly #signer: PbftSigner
  readonly #twins: readonly PbftNode[]
  readonly #lieChance: number
  readonly #heard: PbftMessage[] = []
  readonly #lateMs: number
  /** It says that it suspects each primary, so an honest member that does so too gives up its view alone. */
  readonly #isSuspicious: boolean
  /** What it repeats to each sender with its next tick. */
  readonly #suspicions = new Map<string, readonly [PbftMessage, number]>()
  /** What was said in place of a message: mostly the same to all, or nobody would believe it. */
  readonly #said = new WeakMap<PbftMessage, readonly PbftMessage[]>()

  constructor(parts: LiarParts) {
    const { id, members, options, simulation } = parts
    this.#parts = parts
    this.id = id
    this.#random = simulation.random(`liar/${id}`)
    const keys = simulatedKeys(id)
    this.#signer = new PbftSigner({ id, cluster: 'sim', members, keys })
    const machine = () => countingMachine(id, undefined)
    const twin = () =>
      new PbftNode({ id, cluster: 'sim', members, keys, machine: machine(), records: [], options })
    this.#twins = [twin(), twin()]
    this.#lieChance = this.#random.pick([0, 0.05, 0.3])
    // Shortly before the others lose their patience.
    const patienceMs = (options.viewTimeoutTicks ?? 20) * tickMs
    this.#lateMs = this.#random.pick([0, 0, 0, 0.9 * patienceMs])
    this.#isSuspicious = this.#random.chance(0.5)
    this.#tick()
  }

  receive(from: string, message: PbftMessage, side: number): void {
    const random = this.#random
    if (this.#heard.length < rememberedMax) this.#heard.push(message)
    else this.#heard[random.between(0, rememberedMax - 1)] = message
    if (this.#isSuspicious && message.kind === 'suspect')
      this.#suspicions.set(from, [message, side])
    // The twins know different requests, and so propose different batches.
    if (message.kind === 'request')
      for (const twin of this.#twins) if (random.chance(0.6)) twin.step(from, message)
    this.#twins[side]?.step(from, message)
    this.#pump()
  }

  #tick(): void {
    const random = this.#random
    for (const twin of this.#twins) {
      twin.tick()
      if (random.chance(wishChance))
        twin.proposeMembers(this.#parts.names.filter(() => random.chance(0.7)))
    }
    for (const [to, [message, side]] of this.#suspicions) this.#parts.post(to, message, side)
    this.#suspicions.clear()
    this.#pump()
    this.#parts.simulation.schedule(tickMs, () => this.#tick())
  }

  #pump(): void {
    const { names } = this.#parts
    for (const [side, twin] of this.#twins.entries())
      while (twin.hasReady) {
        const ready = twin.ready()
        twin.saved(ready)
        for (const { to, message } of [...ready.messages, ...ready.afterSave])
          if (to !== this.id && names.includes(to)) this.#send(to, message, side)
      }
  }

  #send(to: string, message: PbftMessage, side: number): void {
    const { post, simulation, members } = this.#parts
    const said =
      (this.#random.chance(0.8) ? this.#said.get(message) : undefined) ??
      lie(this.#lieChance, {
        message,
        members,
        signer: this.#signer,
        random: this.#random,
        heard: this.#heard,
      })
    this.#said.set(message, said)
    if (said[0] !== message) this.told += 1
    for (const one of said) {
      if (this.#lateMs === 0) post(to, one, side)
      else simulation.schedule(this.#lateMs, () => post(to, one, side))
    }
  }
}
