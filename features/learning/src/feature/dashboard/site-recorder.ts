// What a worker with a home knows of its training, for the dashboard of its owner.

import type { AgentId } from '@myelin/identity'
import type { WorkerEvent } from '../../rounds/events.ts'
import type { TrainingAgent } from '../host.ts'
import { Recorder } from '../learn/recorder.ts'
import { newRecord, type OwnWork } from '../learn/training-record.ts'
import { progressFile } from '../names.ts'
import type { WorkRecorder } from '../swarm/work-on-training.ts'

const tasksMax = 20
/** The coordinator chooses the ids of tasks and its verdicts. */
const textLengthMax = 100

export class SiteRecorder implements WorkRecorder {
  readonly #recorder: Recorder
  readonly #site: OwnWork
  readonly #watch: Disposable

  constructor(home: string, agent: TrainingAgent, coordinators: ReadonlySet<AgentId>) {
    const isConnected = () => agent.peers().some((peer) => coordinators.has(peer.agent))
    this.#site = {
      name: agent.name,
      isConnected: isConnected(),
      isBusy: false,
      sinceMs: Date.now(),
      done: 0,
      confirmed: 0,
      tasks: [],
    }
    const record = { ...newRecord({ options: {}, rounds: 0, wanted: 0 }), site: this.#site }
    this.#recorder = new Recorder({ ...record, state: 'training' }, home, progressFile)
    this.#recorder.save()
    this.#watch = agent.sessions.watch(() => {
      if (isConnected() !== this.#site.isConnected) this.#change({ isConnected: isConnected() })
    })
  }

  hear(event: WorkerEvent): void {
    const site = this.#site
    if (event.kind === 'training-ended') void this.#recorder.finish()
    if (event.kind === 'update-confirmed') site.confirmed += 1
    if (event.kind === 'task-started') this.setBusy(true)
    if (event.kind === 'task-finished') {
      const id = event.taskId.slice(0, textLengthMax)
      const verdict = String(event.verdict).slice(0, textLengthMax)
      const task = { id, verdict, tookMs: Math.round(1000 * event.seconds) }
      site.tasks = [task, ...site.tasks].slice(0, tasksMax)
      this.setBusy(false)
    }
    this.#recorder.saveSoon()
  }

  setBusy(isBusy: boolean): void {
    // A coordinator may begin another training after the end of one.
    if (isBusy) this.#recorder.record.state = 'training'
    else this.#site.done += 1
    this.#change({ isBusy })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#watch[Symbol.dispose]()
    await this.#recorder[Symbol.asyncDispose]()
  }

  #change(to: Partial<OwnWork>): void {
    Object.assign(this.#site, to, { sinceMs: Date.now() })
    this.#recorder.saveSoon()
  }
}
