// What the logs of all actors say so far. The trial steers by it, and is judged by it.

import type { AgentId } from '@myelin/identity'
import { Notes } from './notes.ts'
import type { Actor, End, Hold, Note, Scene } from './scene.ts'

export interface Attempt extends Hold {
  readonly worker: AgentId
  readonly begunMs: number
  /** The number of parts before the checkpoint with which it began, and before the last that it saved. */
  readonly checkpoint: number
  saved: number
  /** When its handler ended. Undefined while it runs, and if it was killed. */
  leftMs: number | undefined
  hasResult: boolean
}

/** What one reader has made of the events of a job, over all its lives. */
export interface View {
  readonly parts: string[]
  readonly ends: End[]
  rewinds: number
  /** The life of the reader in which the last event came. */
  life: number
}

export class Ledger implements Disposable {
  /** The number of each confirmed job, by its id. */
  readonly confirmed = new Map<string, number>()
  /** The number of the job for each call of `submit`. */
  readonly submits: number[] = []
  readonly ended = new Set<string>()
  readonly cancels: { readonly id: string; readonly isCancelled: boolean }[] = []
  readonly attempts = new Map<string, Attempt[]>()
  /** By the id of the job and the name of the reader. */
  readonly views = new Map<string, Map<string, View>>()
  readonly faults: string[] = []
  /** How often a reader went on from a cursor of an earlier life. */
  resumptions = 0
  /** The jobs that the queue counts in the end. */
  counted = 0
  /** The number of notes so far. */
  taken = 0
  readonly #logs: ReadonlyMap<Actor, Notes>
  readonly #lives = new Map<string, number>()
  readonly #running = new Map<string, Set<Attempt>>()

  constructor({ folder, actors }: Scene) {
    this.#logs = new Map(actors.map((actor) => [actor, new Notes(folder, actor.name)]))
  }

  catchUp(): void {
    for (const [actor, log] of this.#logs) for (const note of log.news()) this.take(actor, note)
  }

  /** The attempts whose handlers run in the last life of a worker. */
  runningAt(name: string): readonly Attempt[] {
    return [...(this.#running.get(name) ?? [])]
  }

  /** The first attempt of the same job with a larger fence. */
  successorOf({ id, fence }: Hold): Attempt | undefined {
    return this.attempts.get(id)?.find((other) => other.fence > fence)
  }

  take({ name, agent }: Actor, note: Note): void {
    this.taken += 1
    if (note.is === 'started') {
      this.#lives.set(name, (this.#lives.get(name) ?? 0) + 1)
      this.#running.set(name, new Set())
    } else if (note.is === 'error') this.faults.push(`${name} has got the error ${note.text}`)
    else if (note.is === 'submitting') this.submits.push(note.number)
    else if (note.is === 'confirmed') this.confirmed.set(note.id, note.number)
    else if (note.is === 'cancel') this.cancels.push(note)
    else if (note.is === 'counted') this.counted += note.jobs
    else if (note.is === 'event') this.#takeEvent(name, note)
    else if (note.is === 'end') {
      const { is: _, atMs: __, id, ...end } = note
      this.#viewOf(id, name).ends.push(end)
      this.ended.add(id)
    } else if (note.is === 'begun') {
      const { id, fence, checkpoint, atMs: begunMs } = note
      const open = { saved: 0, leftMs: undefined, hasResult: false }
      const attempt = { id, fence, checkpoint, begunMs, worker: agent, ...open }
      const all = [...(this.attempts.get(id) ?? []), attempt]
      this.attempts.set(
        id,
        all.sort((a, b) => a.fence - b.fence),
      )
      this.#running.get(name)?.add(attempt)
    } else {
      const isSame = ({ fence, worker }: Attempt) => fence === note.fence && worker === agent
      const attempt = this.attempts.get(note.id)?.findLast(isSame) as Attempt
      if (note.is === 'saved') attempt.saved = note.checkpoint
      else {
        attempt.leftMs = note.atMs
        attempt.hasResult = note.hasResult
        this.#running.get(name)?.delete(attempt)
      }
    }
  }

  [Symbol.dispose](): void {
    for (const log of this.#logs.values()) log[Symbol.dispose]()
  }

  #takeEvent(name: string, { id, index, value }: Note & { is: 'event' }): void {
    const view = this.#viewOf(id, name)
    const { parts } = view
    const life = this.#lives.get(name) ?? 0
    if (view.life !== life && parts.length > 0) this.resumptions += 1
    view.life = life
    if (view.ends.length > 0) this.faults.push(`${id}: ${name} has got an event after the end`)
    if (value === undefined ? index >= parts.length : index !== parts.length)
      this.faults.push(`${id}: ${name} has got an event at ${index} after ${parts.length} parts`)
    if (value !== undefined && value.split('/')[1] !== `${index}`)
      this.faults.push(`${id}: a part is missing or doubled: ${name} has ${value} at ${index}`)
    parts.splice(index)
    if (value === undefined) view.rewinds += 1
    else parts.push(value)
  }

  #viewOf(id: string, name: string): View {
    const views = this.views.get(id) ?? new Map<string, View>()
    const view = views.get(name) ?? { parts: [], ends: [], rewinds: 0, life: 0 }
    this.views.set(id, views.set(name, view))
    return view
  }
}
