// The lines that submitters and workers have opened to this agent. Rights are asked for each call.

import type { AgentId } from '@myelin/identity'
import { closed, type JobError, jobError, unknownJob } from '../errors.ts'
import type { Caller, Keeper } from '../keeper/keeper.ts'
import type { Shift } from '../keeper/leases.ts'
import { awayIfFailed, type OwnPlace } from '../keeper/own-place.ts'
import type { WorkerLink } from '../keeper/roster.ts'
import { reasonLengthMax, workersPerPeerMax } from '../limits.ts'
import { beat, type Greeting, keeperNotices, submitterCalls, workerCalls } from '../line/calls.ts'
import { keepAlive } from '../line/keep-alive.ts'
import { type Answering, Line, type LineStream } from '../line/line.ts'
import type { Page, PageQuery } from '../place.ts'
import type { JobsHost } from './host.ts'
import { manageType, resourceOf, submitType, workType } from './names.ts'

export interface KeeperLinesParts {
  readonly host: JobsHost
  readonly place: OwnPlace
  /** Called for a worker that was told that this agent keeps no jobs. */
  declined(worker: AgentId): void
}

export class KeeperLines {
  readonly #parts: KeeperLinesParts
  readonly #lines = new Map<Line, AgentId>()
  #isClosed = false

  constructor(parts: KeeperLinesParts) {
    this.#parts = parts
  }

  /** Resolves when the line has ended. */
  async accept(stream: LineStream & { readonly type: string }, from: AgentId): Promise<void> {
    const line = new Line(stream, this.#parts.host.clock, from)
    const others = [...this.#lines.values()].filter((agent) => agent === from)
    const isAway = this.#isClosed || !this.#parts.host.settings.jobs.servesPeers
    if (isAway || others.length > workersPerPeerMax) return line.close(closed('agent'))
    this.#lines.set(line, from)
    if (stream.type === submitType) this.#serveSubmitter(line, from)
    else this.#serveWorker(line, from)
    await line.start({ onlyAnswers: stream.type === submitType }).ended
    this.#lines.delete(line)
  }

  close(): void {
    this.#isClosed = true
    for (const line of this.#lines.keys()) line.close(closed('agent'))
  }

  #serveSubmitter(line: Line, agent: AgentId): void {
    const { place } = this.#parts
    const reach = (queue: string) =>
      !this.#may(agent, submitType, queue)
        ? 'none'
        : this.#may(agent, manageType, queue)
          ? 'all'
          : 'own'
    const caller: Caller = { agent, reach }
    const keeperOf = (id: string) => {
      const keeper = place.openIfUsed()
      if (keeper === undefined) throw unknownJob(id)
      return keeper
    }
    line.serve(submitterCalls.submit, (order) => place.open().submit(caller, order))
    line.serve(submitterCalls.read, (query, answering) =>
      read(keeperOf(query.id), { line, caller, query, answering }),
    )
    for (const step of ['status', 'cancel', 'retry'] as const)
      line.serve(submitterCalls[step], (id) => keeperOf(id).act(caller, id, step))
    line.serve(submitterCalls.list, (filter, { hold }) => {
      hold(filter.limit * listedBytes)
      return place.openIfUsed()?.list(caller, filter) ?? []
    })
    line.serve(submitterCalls.queues, () => place.openIfUsed()?.queues(caller) ?? [])
  }

  #serveWorker(line: Line, agent: AgentId): void {
    const { host, place } = this.#parts
    const { leaseMs } = host.settings.jobs
    let serving:
      | { readonly keeper: Keeper; readonly shift: Shift; readonly link: WorkerLink }
      | undefined
    const served = () => {
      if (serving?.link.mayWork() !== true)
        throw jobError('JOB_LOST', 'this worker has no jobs here')
      return serving
    }
    line.serve(workerCalls.serve, (greeting) => {
      if (serving !== undefined) throw jobError('JOB_PROTOCOL', 'a line serves one worker')
      if (!this.#may(agent, workType, greeting.queue)) throw notWorker(greeting.queue)
      const keeper = greeting.insists ? place.open() : place.openIfUsed()
      if (keeper === undefined) return void this.#parts.declined(agent)
      const link = this.#linkOf(line, agent, greeting)
      serving = { keeper, link, shift: keeper.serve(link, greeting.holds) }
      return leaseMs
    })
    line.serve(workerCalls.limit, (count) => serving?.shift.limit(count))
    line.serve(workerCalls.report, ({ id, fence, report }) => {
      const { keeper, link } = served()
      return keeper.report(link, { id, fence }, report)
    })
    line.serve(workerCalls.stored, (query, { hold }) => {
      if (line.isFull) throw jobError('JOB_FULL', 'the line is full')
      const { keeper, link } = served()
      return keeper.stored(link, query, (parts) => hold(bytesOf(parts)))
    })
    line.serve(beat, () => {})
    keepAlive(line, host.clock, leaseMs, {
      beats: () => serving?.link.mayWork(),
      silent: () => serving?.shift.close(`its worker was silent for ${leaseMs} ms`, 0),
    })
    void line.ended.then(() => serving?.shift.close('its worker was lost'))
  }

  #linkOf(line: Line, agent: AgentId, { queue, concurrency, number }: Greeting): WorkerLink {
    const room = async () => {
      while (line.isFull) await line.room()
    }
    return {
      ...{ agent, queue, concurrency, number },
      mayWork: () => {
        if (!this.#may(agent, workType, queue)) line.close(notWorker(queue))
        return !line.isEnded
      },
      give: (assignment) => {
        line.tell(keeperNotices.give, assignment)
        return line.isFull ? room() : undefined
      },
      revoke: ({ id, fence }, fault) => line.tell(keeperNotices.revoke, { id, fence, fault }),
      more: (hasMore) => line.tell(keeperNotices.more, hasMore),
    }
  }

  #may(agent: AgentId, type: string, queue: string): boolean {
    return this.#parts.host.judge.gateOf(agent)?.maySend(type, resourceOf(queue)) === true
  }
}

/** About the most that one status takes. */
const listedBytes = 300 + 4 * reasonLengthMax

async function read(
  keeper: Keeper,
  parts: { line: Line; caller: Caller; query: PageQuery; answering: Answering },
): Promise<Page> {
  const { line, caller, query, answering } = parts
  try {
    await new Promise<void>((resolve, reject) => {
      const leave = keeper.whenNews(caller, query, resolve)
      answering.abandoned = () => {
        leave?.()
        reject(jobError('JOB_UNREACHABLE', 'the wait has ended'))
      }
    })
    while (line.isFull) await line.room()
    return await keeper.page(caller, query, ({ parts, end }) =>
      answering.hold(bytesOf(parts) + (end?.result?.length ?? 0)),
    )
  } catch (error) {
    throw awayIfFailed(error)
  }
}

function bytesOf(parts: readonly Uint8Array[]): number {
  return parts.reduce((sum, { length }) => sum + length, 0)
}

function notWorker(queue: string): JobError {
  return jobError(
    'JOB_FORBIDDEN',
    `no role of this agent at the keeper allows "${workType}" about "${resourceOf(queue)}"`,
  )
}
