// The streams that submitters and workers have opened to this agent. Rights are asked for each call.

import type { AgentId } from '@myelin/identity'
import type { JobStatus, Page, PageQuery } from '../backend.ts'
import { closed, type JobError, jobError, secondGreeting, unknownJob } from '../errors.ts'
import { bytesOf } from '../job-rules.ts'
import type { JournalEntry } from '../journal.ts'
import { type Caller, missingRight } from '../keeper/caller.ts'
import type { WorkerLink } from '../keeper/dispatcher.ts'
import type { Keeper } from '../keeper/keeper.ts'
import { keeperWasAway, type Loss, type Registration, workerLost } from '../keeper/leases.ts'
import { awayIfFailed, type LocalBackend } from '../keeper/local-backend.ts'
import { allQueueOperations } from '../keeper/queue-operations.ts'
import { briefInputBytesMax, stepNameBytesMax, workersPerPeerMax } from '../limits.ts'
import { beat, keeperNotices, shortSubmitCalls, submitterCalls, workerCalls } from '../rpc/calls.ts'
import { keepAlive } from '../rpc/keep-alive.ts'
import { PageChains } from '../rpc/page-chains.ts'
import type { Greeting, LeaseTerms } from '../rpc/records.ts'
import { type Answering, type ByteStream, RpcStream } from '../rpc/rpc-stream.ts'
import type { JobsHost } from './host.ts'
import { approveType, manageType, resourceOf, submitType, workType } from './names.ts'
import { transitOf, wideAreaBytesFrom } from './peer-transit.ts'
import { allows, isInsider, reaches } from './rights.ts'

export interface KeeperServerParts {
  readonly host: JobsHost
  readonly backend: LocalBackend
  /** Called for a worker that was told that this agent keeps no jobs. */
  declined(worker: AgentId): void
}

type Traced = Pick<JobStatus, 'trace'>

export class KeeperServer {
  readonly #parts: KeeperServerParts
  readonly #rpcs = new Map<RpcStream, AgentId>()
  #isClosed = false

  constructor(parts: KeeperServerParts) {
    this.#parts = parts
  }

  /** Resolves when the stream has ended. */
  async accept(stream: ByteStream & { readonly type: string }, from: AgentId): Promise<void> {
    const rpc = new RpcStream(stream, this.#parts.host.clock, from)
    if (!this.#admits(rpc, from)) return
    if (stream.type === submitType) this.#serveSubmitter(rpc, from)
    else this.#serveWorker(rpc, from)
    await rpc.start({ onlyAnswers: stream.type === submitType }).ended
  }

  /** Takes over the stream of a worker, and answers the greeting that it has brought. */
  adopt(rpc: RpcStream, from: AgentId, greeting: Greeting): LeaseTerms | undefined {
    return this.#admits(rpc, from) ? this.#serveWorker(rpc, from)(greeting) : undefined
  }

  close(): void {
    this.#isClosed = true
    for (const rpc of this.#rpcs.keys()) rpc.close(closed('agent'))
  }

  /** Counts a stream until it ends, or closes it. */
  #admits(rpc: RpcStream, from: AgentId): boolean {
    const others = [...this.#rpcs.values()].filter((agent) => agent === from)
    const isAway = this.#isClosed || !this.#parts.host.settings.jobs.servesPeers
    if (isAway || others.length > workersPerPeerMax) rpc.close(closed('agent'))
    if (rpc.isEnded) return false
    this.#rpcs.set(rpc, from)
    void rpc.ended.then(() => this.#rpcs.delete(rpc))
    return true
  }

  #serveSubmitter(rpc: RpcStream, agent: AgentId): void {
    const { backend } = this.#parts
    const reach: Caller['reach'] = (queue) => {
      if (!this.#may(agent, submitType, queue)) return 'none'
      if (this.#may(agent, manageType, queue)) return 'all'
      return this.#may(agent, approveType, queue) ? 'answers' : 'own'
    }
    const seesCauses = (queue: string): boolean => isInsider(this.#parts.host, { agent, queue })
    const caller: Caller = { agent, reach, seesCauses }
    const shown = <Job extends Traced>(job: Job): Job => this.#shownTo(agent, job)
    const keeperOf = (id: string) => {
      const keeper = backend.openIfUsed()
      if (keeper === undefined) throw unknownJob(id)
      return keeper
    }
    for (const call of [submitterCalls.submit, shortSubmitCalls.plain, shortSubmitCalls.extended])
      rpc.serve(call, async (order) => void (await backend.open().submit(caller, order)))
    rpc.serve(shortSubmitCalls.counted, async (order) => {
      await backend.open().submit(caller, { ...order, isAttemptsSet: true })
    })
    rpc.serve(submitterCalls.submitKeyed, (order) =>
      backend.open().submit(caller, order, { takesId: true }),
    )
    rpc.serve(submitterCalls.read, (query, answering) =>
      read(keeperOf(query.id), { rpc, caller, query, answering }),
    )
    const chains = new PageChains()
    rpc.serve(submitterCalls.readNext, (chained, answering) => {
      let isAbandoned = false
      answering.abandoned = () => {
        isAbandoned = true
      }
      return chains.next(chained, async (query, sized) => {
        while (rpc.isBusy) await rpc.drained()
        if (isAbandoned) throw waitEnded()
        return await read(keeperOf(query.id), { rpc, caller, query, answering, sized })
      })
    })
    for (const step of ['status', 'cancel', 'retry'] as const)
      rpc.serve(submitterCalls[step], (id) => keeperOf(id).act(caller, id, step).then(shown))
    rpc.serve(submitterCalls.task, (id) => keeperOf(id).task(caller, id))
    rpc.serve(submitterCalls.input, async ({ id, isWhole }, { hold }) => {
      const input = await keeperOf(id).input(caller, id, (queue) =>
        this.#may(agent, workType, queue),
      )
      if (!isWhole && input.length > briefInputBytesMax) return undefined
      hold(input.length)
      return input
    })
    rpc.serve(submitterCalls.send, (message) => keeperOf(message.id).send(caller, message))
    rpc.serve(submitterCalls.answer, (one) => keeperOf(one.id).journals.answer(caller, one))
    rpc.serve(submitterCalls.journal, (query, { hold }) =>
      keeperOf(query.id).journals.page(caller, query, (entries) => hold(entryBytes(entries))),
    )
    rpc.serve(submitterCalls.retryFrom, ({ id, from }) =>
      keeperOf(id).act(caller, id, 'retry', from).then(shown),
    )
    rpc.serve(submitterCalls.delete, (jobs) => backend.openIfUsed()?.delete(caller, jobs) ?? 0)
    for (const { call, run, answerBytes } of allQueueOperations)
      rpc.serve(call, async (params, { hold }) => {
        if (answerBytes !== undefined) hold(answerBytes(params))
        const answer = await run(backend, caller, params)
        return Array.isArray(answer) ? answer.map(shown) : answer
      })
  }

  /** Returns what answers its greeting. */
  #serveWorker(rpc: RpcStream, agent: AgentId): (greeting: Greeting) => LeaseTerms | undefined {
    const { host, backend } = this.#parts
    const { leaseMs } = host.settings.jobs
    let serving:
      | { readonly keeper: Keeper; readonly registration: Registration; readonly link: WorkerLink }
      | undefined
    const served = () => {
      if (serving?.link.mayWork() !== true)
        throw jobError('JOB_LOST', 'this worker has no jobs here')
      return serving
    }
    const greet = (greeting: Greeting): LeaseTerms | undefined => {
      if (serving !== undefined) throw secondGreeting()
      if (!this.#may(agent, workType, greeting.queue)) throw notWorker(agent, greeting.queue)
      const keeper = greeting.insists ? backend.open() : backend.openIfUsed()
      if (keeper === undefined) return void this.#parts.declined(agent)
      const link = this.#linkOf(rpc, agent, greeting)
      serving = { keeper, link, registration: keeper.serve(link, greeting.holds) }
      return { leaseMs, isDurable: host.home.path !== undefined }
    }
    rpc.serve(workerCalls.serve, greet)
    rpc.serve(workerCalls.drain, () => serving?.registration.drain())
    rpc.serve(workerCalls.limit, (count) => serving?.registration.limit(count))
    rpc.serve(workerCalls.report, ({ id, fence, report }) => {
      const { keeper, link } = served()
      return keeper.report(link, { id, fence }, report)
    })
    rpc.serve(workerCalls.reportNext, (next) => {
      const { keeper, link } = served()
      return next && keeper.report(link, next, next.report, { isPipelined: true })
    })
    rpc.serve(workerCalls.stored, (query, { hold }) => {
      if (rpc.isFull) throw jobError('JOB_FULL', 'the line is full')
      const { keeper, link } = served()
      return keeper.stored(link, query, (parts) => hold(bytesOf(parts)))
    })
    rpc.serve(workerCalls.entries, (query, { hold }) => {
      if (rpc.isFull) throw jobError('JOB_FULL', 'the line is full')
      const { keeper, link } = served()
      return keeper.journals.entries(link, query, (entries) => hold(entryBytes(entries)))
    })
    rpc.serve(workerCalls.news, (query, answering) => {
      const { keeper, link } = served()
      const stop = new AbortController()
      answering.abandoned = () => stop.abort()
      return keeper.journals.news(link, query, stop.signal)
    })
    rpc.serve(workerCalls.stepTerms, (hold) => {
      const { keeper, link } = served()
      return keeper.journals.stepTerms(link, hold)
    })
    rpc.serve(workerCalls.takeStart, (query) => {
      const { keeper, link } = served()
      if (!this.#may(agent, workType, query.limit)) throw notWorker(agent, query.limit)
      return keeper.journals.takeStart(link, query)
    })
    rpc.serve(workerCalls.standing, (sender) => {
      const { queue } = served().link
      if (host.judge.isShut(sender)) return 'shut'
      return allows(host, { agent: sender, right: 'approve', queue, atMs: 0 })
        ? 'manager'
        : 'unknown'
    })
    rpc.serve(workerCalls.skipTree, (id) =>
      served().keeper.journals.skipTree(id, (queue) => this.#may(agent, workType, queue)),
    )
    rpc.serve(workerCalls.wake, (hold) => served().keeper.journals.wake(served().link, hold))
    rpc.serve(beat, () => {})
    const lose = (loss: Loss) =>
      serving?.registration.close(alive.wasFrozen() ? keeperWasAway : loss)
    const alive = keepAlive(rpc, host.clock, leaseMs, {
      receivedBytes: () => wideAreaBytesFrom(host, agent),
      beats: () => serving?.link.mayWork(),
      silent: (): void => lose({ reason: `its worker was silent for ${leaseMs} ms`, graceMs: 0 }),
    })
    void rpc.ended.then(() => lose(workerLost))
    return greet
  }

  #linkOf(
    rpc: RpcStream,
    agent: AgentId,
    { queue, concurrency, number, version }: Greeting,
  ): WorkerLink {
    const room = async () => {
      while (rpc.isFull) await rpc.room()
    }
    return {
      agent,
      queue,
      concurrency,
      number,
      version,
      transit: () => transitOf(this.#parts.host, agent, rpc),
      mayWork: () => {
        if (!this.#may(agent, workType, queue)) rpc.close(notWorker(agent, queue))
        return !rpc.isEnded
      },
      give: (assignment) => {
        if (assignment.labels) rpc.tell(keeperNotices.labels, assignment.labels)
        rpc.tell(keeperNotices.give, this.#shownTo(agent, assignment))
        return rpc.isFull ? room() : undefined
      },
      revoke: ({ id, fence }, fault) => rpc.tell(keeperNotices.revoke, { id, fence, fault }),
      more: (hasMore) => rpc.tell(keeperNotices.more, hasMore),
    }
  }

  /** No trace context takes an anonymous path. */
  #shownTo<Job extends Traced>(agent: AgentId, job: Job): Job {
    const isShown = job.trace === undefined || this.#parts.host.fabric.mayTrace(agent)
    return isShown ? job : { ...job, trace: undefined }
  }

  #may(agent: AgentId, type: string, queue: string): boolean {
    const gate = this.#parts.host.judge.gateOf(agent)
    return gate?.maySend(type, resourceOf(queue)) === true && reaches(gate, queue)
  }
}

function entryBytes(entries: readonly JournalEntry[]): number {
  return entries.reduce((sum, { data }) => sum + stepNameBytesMax + data.length, 0)
}

async function read(
  keeper: Keeper,
  parts: {
    rpc: RpcStream
    caller: Caller
    query: PageQuery
    answering: Answering
    sized?(page: Page): void
  },
): Promise<Page> {
  const { rpc, caller, query, answering, sized } = parts
  try {
    await new Promise<void>((resolve, reject) => {
      const leave = keeper.whenNews(caller, query, resolve)
      answering.abandoned = () => {
        leave?.()
        reject(waitEnded())
      }
    })
    while (rpc.isFull) await rpc.room()
    return await keeper.page(caller, query, (page) => {
      answering.hold(bytesOf(page.parts) + (page.end?.result?.length ?? 0))
      sized?.(page)
    })
  } catch (error) {
    throw awayIfFailed(error)
  }
}

function waitEnded(): JobError {
  return jobError('JOB_UNREACHABLE', 'the wait has ended')
}

function notWorker(agent: AgentId, queue: string): JobError {
  return missingRight({ agent, right: 'work', queue })
}
