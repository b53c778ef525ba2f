// Plays one cell: work before, during and after the trouble, and the same demands for every row.

import { setTimeout as sleep } from 'node:timers/promises'
import { describeError } from '@myelin/base'
import { eventually, patientMs } from '@myelin/testkit'
import type { Cell } from './cell.ts'
import type { Scene } from './row.ts'

/** A trouble lasts at least this long, and until Myelin has named its cause. */
const troubleMsMin = 8000
const namingMsMax = 60_000
const recoveryMsMax = 60_000
const callEveryMs = 1000
const piecesAround = 3
/** The load of a failover: callers at once, their pause, and the pieces that are confirmed before it. */
const load = { callers: 8, pauseMs: 20, pieces: 200 }
const resumeMsMax = 15_000

export interface Verdict {
  readonly outcome: 'goes on' | 'says why' | 'says what is lost' | 'FAILS'
  /** What Myelin said, or why the cell fails. */
  readonly words: string
}

export async function judge(cell: Cell, scene: Scene): Promise<Verdict> {
  const { trouble, named } = scene
  const work = new Work(cell, scene)
  const saying = (pattern: RegExp) =>
    [...cell.said].find((line) => named.test(line) && pattern.test(line))
  await work.confirm('before')
  cell.said.clear()

  const words = await (trouble.failover ? failOver(cell, scene, work) : begin(cell, scene))
  const beganMs = performance.now()
  const lastsMs = () => performance.now() - beganMs
  const isUnnamed = () => trouble.cause !== undefined && saying(trouble.cause) === undefined
  while (lastsMs() < troubleMsMin || (isUnnamed() && lastsMs() < patientMs(namingMsMax))) {
    void work.attempt('during')
    await Promise.all([sleep(callEveryMs), cell.faults()])
  }
  if (!(await trouble.isReal())) return fails('the trouble did not happen')
  if (isUnnamed()) return fails(`nothing names the server and ${trouble.cause}`)
  const cause = trouble.cause && saying(trouble.cause)
  await trouble.end()
  cell.note('the trouble has ended')

  const loss = () => trouble.loss && saying(trouble.loss)
  if (trouble.loss !== undefined && scene.followAdvice !== undefined) {
    // A server that starts slowly has had no chance to show its loss yet.
    await within('a word of the loss', async () => loss() ?? void (await work.attempt('during')))
    await scene.followAdvice()
  }
  await work.confirm('after')
  await within('the calls to end', () => work.pending === 0)
  let missing: readonly string[] = []
  await within('confirmed work', async () => {
    await cell.faults()
    missing = await scene.missing(work.confirmed)
    return missing.length === 0 || (loss() && !missing.some((id) => id.startsWith('after')))
  }).catch((error: unknown) => {
    throw new Error(`${describeError(error)}: ${missing.join(', ')}`)
  })
  await within('health without a fault', async () => (await cell.faults()).length === 0)
  if (cell.untruths.length > 0) return fails(cell.untruths.join('; '))
  if (missing.length > 0) return { outcome: 'says what is lost', words: loss() ?? '' }
  if (cause !== undefined) return { outcome: 'says why', words: cause }
  return { outcome: 'goes on', words: words ?? '' }
}

async function begin(cell: Cell, { trouble }: Scene): Promise<undefined> {
  cell.note('the trouble begins')
  await trouble.begin()
}

/** Throws unless work that begins after the failover is confirmed in time, and arrives in time. */
async function failOver(cell: Cell, scene: Scene, work: Work): Promise<string> {
  let isLoaded = true
  const call = async (): Promise<void> => {
    while (isLoaded) await work.attempt('load').then(() => sleep(load.pauseMs))
  }
  for (let i = 0; i < load.callers; i += 1) void call()
  await within('the load', () => work.confirmed.length >= load.pieces)
  await begin(cell, scene)
  await scene.trouble.failover?.()
  cell.note('another server has taken over')
  const beganMs = performance.now()
  await work.confirm('resumed')
  isLoaded = false
  const resumed = work.confirmed.filter((id) => id.startsWith('resumed'))
  await within('new work', async () => (await scene.missing(resumed)).length < resumed.length)
  const tookMs = performance.now() - beganMs
  const words = `${(tookMs / 1000).toFixed(1)} s after the failover, with ${work.confirmed.length} confirmed`
  if (tookMs > resumeMsMax) throw new Error(`work went on only ${words}`)
  return words
}

export function fails(words: string): Verdict {
  return { outcome: 'FAILS', words }
}

class Work {
  readonly confirmed: string[] = []
  pending = 0
  #count = 0
  readonly #cell: Cell
  readonly #scene: Scene

  constructor(cell: Cell, scene: Scene) {
    this.#cell = cell
    this.#scene = scene
  }

  async attempt(phase: string): Promise<boolean> {
    const id = `${phase}-${++this.#count}`
    this.pending += 1
    try {
      await this.#scene.work(id)
      this.confirmed.push(id)
      this.#cell.note(`${id} is confirmed`)
      return true
    } catch (error) {
      this.#cell.hear(`error: ${describeError(error)}`)
      return false
    } finally {
      this.pending -= 1
    }
  }

  async confirm(phase: string): Promise<void> {
    for (let i = 0; i < piecesAround; i += 1)
      await within(`work ${phase} the trouble`, () => this.attempt(phase))
  }
}

function within(what: string, look: () => unknown): Promise<unknown> {
  return eventually(look, { what, withinMs: recoveryMsMax, everyMs: 500 })
}
