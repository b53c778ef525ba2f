// `myelin swarm --dashboard`: an agent in a temporary home that shows the record of the swarm, and outlasts the training
// so that its result can be read.

import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { shellWord } from '@myelin/base'
import type { Output } from '@myelin/command'
import type { SwarmOutcome } from '../../digits/swarm-coordinator.ts'
import type { TrainingHost } from '../host.ts'
import { givenOptions, type LearnOptionValues } from '../learn/learn-options.ts'
import { Recorder } from '../learn/recorder.ts'
import {
  newRecord,
  readRecord,
  type TrainingRecord,
  writeRecord,
} from '../learn/training-record.ts'
import { progressFile } from '../names.ts'
import { Child } from '../swarm/child.ts'
import { enterOutcome } from './coordinator-record.ts'

type Terms = Pick<TrainingRecord, 'rounds' | 'wanted'>

export class LiveDashboard implements AsyncDisposable {
  readonly #host: TrainingHost
  readonly #output: Output
  readonly #options: LearnOptionValues
  readonly #resources = new AsyncDisposableStack()
  #folder = ''

  constructor(host: TrainingHost, output: Output, options: LearnOptionValues) {
    this.#options = givenOptions(options)
    this.#host = host
    this.#output = output
  }

  /** Resolves with the folder in which the coordinator has to keep the record. */
  async open(terms: Terms): Promise<string> {
    const folder = await mkdtemp(join(tmpdir(), 'myelin-dashboard-'))
    this.#folder = folder
    this.#resources.defer(() => rm(folder, { recursive: true, force: true, maxRetries: 5 }))
    await writeRecord(folder, newRecord({ ...terms, options: this.#options }), progressFile)
    const dashboard = this.#resources.use(await this.#host.serveDashboard(folder))
    this.#output.note(`dashboard: ${await dashboard.link()}/training`)
    if (process.stderr.isTTY === true && !this.#output.isJson) {
      // The browser gets a link of its own, so the printed one stays unused.
      const words = ['dashboard', '--home', folder]
      const opener = new Child({ words, onLine: () => {}, onExit: () => {} })
      this.#resources.defer(() => opener.stop(0))
    }
    return folder
  }

  /** The same for a coordinator in this process. */
  readonly record = async (terms: Terms): Promise<Recorder> => {
    const folder = await this.open(terms)
    return this.#resources.use(
      new Recorder(await readRecord(folder, progressFile), folder, progressFile),
    )
  }

  /** The swarm ends its coordinators as soon as one has the outcome, which need not be the one that writes. */
  async finish(outcome: SwarmOutcome): Promise<void> {
    const record = await readRecord(this.#folder, progressFile)
    enterOutcome(record, outcome)
    await writeRecord(this.#folder, record, progressFile)
  }

  async stay(signal: AbortSignal): Promise<void> {
    const again = `myelin dashboard --home ${shellWord(this.#folder)}`
    this.#output.note(`the dashboard stays until you press Ctrl-C; for another link, run: ${again}`)
    if (!signal.aborted) await once(signal, 'abort')
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#resources.disposeAsync()
  }
}
