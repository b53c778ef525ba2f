// Takes part in a training on tables until it ends: tells the coordinator each second that this site is
// there, and answers its questions.

import {
  base64Decode,
  type Clock,
  describeError,
  hexEncode,
  Mutex,
  MyelinError,
  type Store,
  sleep,
  utf8Encode,
} from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { type Agent, type Received, Refusal } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { Coordination } from '@myelin/wire'
import { LearningError } from '../../errors.ts'
import { quorumOf } from '../../quorum.ts'
import { fixedPointMax, toFixedPoint } from '../../secure-aggregation/fixed-point.ts'
import {
  type AgreedTask,
  type Mask,
  MemberSteps,
  stepOf,
} from '../../secure-aggregation/member-steps.ts'
import { taskMessage } from '../../secure-aggregation/messages.ts'
import type { StatementSigner } from '../../statement-signer.ts'
import { TaskAccount } from '../../task-account.ts'
import { shifted } from '../class-weights.ts'
import { vectorLengthMax } from '../limits.ts'
import { type Question, SiteError, widthOf } from '../questions.ts'
import type { TableModel } from '../table-model.ts'
import type { SiteReport } from '../table-report.ts'
import { tableModelFromFile } from '../use/model-file.ts'
import { noiseDelta, PassAccount } from './pass-account.ts'
import {
  actions,
  bytesOfNumbers,
  digestOf,
  encodeJson,
  fieldsIn,
  type Presence,
  protocolVersion,
  questionOf,
  setupOf,
} from './protocol.ts'
import { Site, type SiteParts } from './site.ts'

export interface TableWorkerOptions
  extends Pick<SiteParts, 'table' | 'random' | 'pause' | 'onNote' | 'onDoubt'> {
  readonly agent: Agent
  readonly coordinator: AgentId
  readonly name: string
  readonly clock: Clock
  readonly signer: StatementSigner
  readonly signal: AbortSignal
  /** Whether it refuses questions without masks. */
  readonly isPrivate: boolean
  readonly fellows?: readonly AgentId[] | undefined
  /** A budget of its own, with the store of its account. */
  readonly epsilon?: number | undefined
  readonly store?: Store | undefined
  /** How long the coordinator may be away. */
  readonly patienceMs: number
  /** Called each second while the table is read. */
  readonly onReading?: ((share: number) => void) | undefined
  /** Called when it begins to answer a question, and when it has. */
  readonly onBusy?: ((isBusy: boolean) => void) | undefined
}

export interface SiteOutcome {
  readonly model: TableModel
  /** Missing if the site was restarted after it had measured. */
  readonly report: SiteReport | undefined
}

const beatMs = 1_000

export async function runTableWorker(options: TableWorkerOptions): Promise<SiteOutcome> {
  const { epsilon, store } = options
  const account =
    epsilon === undefined
      ? undefined
      : await TaskAccount.ofWorker({ epsilon, delta: noiseDelta }, store)
  using worker = new TableWorker(options, account && new PassAccount(account))
  return await worker.run()
}

class TableWorker implements Disposable {
  readonly #options: TableWorkerOptions
  readonly #resources = new DisposableStack()
  readonly #over = new AbortController()
  readonly #disposed = new AbortController()
  readonly #signal: AbortSignal
  readonly #site: Site
  readonly #steps: MemberSteps
  #presence: Presence
  #setup: string | undefined
  /** Whether figures of this site alone may leave it. */
  #isOpen = false
  #hasBudget = false
  #mark: Uint8Array = new Uint8Array()
  /** Set if the site has worked since the last beat. */
  #work: { readonly share: number | undefined } | undefined
  #report: SiteReport | undefined
  #model: TableModel | undefined
  readonly #answerMutex = new Mutex()

  constructor(options: TableWorkerOptions, account: PassAccount | undefined) {
    const { agent, table, name, random, signer, fellows } = options
    this.#options = options
    this.#signal = AbortSignal.any([options.signal, this.#over.signal])
    const run = hexEncode(random.fill(new Uint8Array(8)))
    this.#presence = { version: protocolVersion, name, columns: table.columns, run, pulse: 0 }
    const secretFor = async (setup: string) =>
      sha256(await signer.sign('myelin table rows', utf8Encode(setup))).subarray(0, 16)
    const onProgress = (share?: number) => {
      this.#work = { share }
    }
    const parts = {
      ...options,
      signal: AbortSignal.any([options.signal, this.#disposed.signal]),
      account,
      secretFor,
      onProgress,
    }
    this.#site = this.#resources.use(new Site(parts))
    this.#steps = this.#resources.use(
      new MemberSteps({
        signer,
        random,
        fellows,
        accepts: ({ values }) => values < 16 * vectorLengthMax,
        answer: (task, mask) => this.#masked(task, mask),
        onRefusal: (reason) => this.#over.abort(new SiteError(reason)),
      }),
    )
    this.#resources.use(agent.handle('coordination', (message) => this.#take(message)))
  }

  async run(): Promise<SiteOutcome> {
    const { clock, patienceMs, onNote } = this.#options
    let isAway = false
    try {
      for (let heardMs = clock.monotonicMs(); ; await sleep(clock, beatMs, this.#signal)) {
        const trouble = await this.#tell(this.#beat()).then(
          () => undefined,
          (error: unknown) => error,
        )
        if (trouble !== undefined && !isAway)
          onNote?.(
            `waiting up to ${patienceMs / 1000} s for the coordinator; if the training has ended, it can export the model`,
          )
        isAway = trouble !== undefined
        if (trouble === undefined) heardMs = clock.monotonicMs()
        else if (trouble instanceof MyelinError && trouble.code === 'FABRIC_HANDLER_REFUSED')
          throw failed(
            trouble.reason === 'unknown_action'
              ? 'this training is not on tables; leave out --data'
              : trouble.message,
          )
        else if (clock.monotonicMs() - heardMs > patienceMs)
          throw failed(
            `the coordinator has been away for ${patienceMs / 1000} s: ${describeError(trouble)}`,
          )
      }
    } catch (caught) {
      // The answer to the last request leaves first.
      await sleep(clock, 50)
      if (this.#model !== undefined) return await this.#outcomeOf(this.#model)
      const error = this.#signal.aborted ? this.#signal.reason : caught
      const isOwn = error === this.#over.signal.reason && error?.code !== 'LEARNING_SWARM_FAILED'
      if (isOwn) await this.#tell({ ...this.#presence, fault: toldOf(error) }).catch(() => {})
      throw error
    }
  }

  [Symbol.dispose](): void {
    this.#disposed.abort()
    this.#over.abort()
    this.#resources.dispose()
  }

  /** With a budget, the coordinator hears only whether the site works: more would tell the size of the table. */
  #beat(): Presence {
    const work = this.#work
    this.#work = undefined
    if (work === undefined) return this.#presence
    if (work.share !== undefined) this.#options.onReading?.(work.share)
    this.#presence = { ...this.#presence, pulse: this.#presence.pulse + 1 }
    return this.#hasBudget ? this.#presence : { ...this.#presence, progress: work.share }
  }

  /** With a budget, the site measures only now. The coordinator could otherwise time that work, which has no noise. */
  async #outcomeOf(model: TableModel): Promise<SiteOutcome> {
    if (!this.#hasBudget || this.#setup === undefined) return { model, report: this.#report }
    await this.#answerMutex.settled()
    const unweighted = shifted(model.network.weights, model.schema.target, -1)
    const question = {
      kind: 'scores',
      hidden: '0b',
      numbers: Float64Array.from(unweighted),
    } as const
    return { model, report: await this.#site.report(this.#options.name, question) }
  }

  #tell(presence: Presence): Promise<unknown> {
    const { agent, coordinator, signal } = this.#options
    const message = { action: actions.here, body: encodeJson(presence) }
    return agent.request(coordinator, 'coordination', message, { stallMs: 10 * beatMs, signal })
  }

  async #take({ from, payload: { action, body } }: Received<Coordination>): Promise<Coordination> {
    if (from !== this.#options.coordinator) throw new Refusal('this site has another coordinator')
    if (action === actions.end) return { action, body: this.#end(body) }
    const answer = this.#answerMutex.run(() => {
      this.#options.onBusy?.(true)
      return this.#answer(action, body, from).finally(() => this.#options.onBusy?.(false))
    })
    try {
      return { action, body: await answer }
    } catch (error) {
      if (error instanceof Refusal) throw error
      this.#over.abort(error)
      throw new Refusal(toldOf(error))
    }
  }

  async #answer(action: string, body: Uint8Array, from: AgentId): Promise<Uint8Array> {
    this.#signal.throwIfAborted()
    const step = stepOf(action)
    if (step !== undefined) return await this.#steps.answer(step, body, from)
    if (action === actions.setup) {
      if (this.#setup === digestOf(body)) return this.#mark
      const setup = setupOf(body)
      this.#setup = undefined
      this.#hasBudget = setup.hasBudget || this.#options.epsilon !== undefined
      this.#mark = await this.#site.setUp(setup)
      this.#setup = digestOf(body)
      return this.#mark
    }
    const task = taskMessage.decode(body)
    if (!task.ok || (action !== actions.sum && action !== actions.measure))
      throw new Refusal('unknown action; this site trains on tables')
    const question = questionOf(task.value, this.#setup)
    if (action === actions.measure) return await this.#measure(question)
    if (this.#options.isPrivate || this.#options.fellows !== undefined)
      throw new SiteError(
        'it insists on secure aggregation, but the training was started without --private',
      )
    this.#isOpen = true
    return bytesOfNumbers(await this.#site.answer(question, { quorum: 1, noiseShare: 1 }))
  }

  async #masked(task: AgreedTask, mask: Mask): Promise<Uint8Array> {
    const { members, noiseShare } = task
    const question = questionOf(task, this.#setup)
    const vector = await this.#site.answer(question, { quorum: quorumOf(members), noiseShare })
    const width = widthOf(question)
    const max = fixedPointMax(width, members)
    if (!vector.every((value) => Math.abs(value) <= max))
      throw new SiteError('its numbers are too large for a masked sum')
    return mask(toFixedPoint(vector, width), width)
  }

  async #measure(model: Question): Promise<Uint8Array> {
    if (this.#hasBudget) return encodeJson({})
    this.#report = await this.#site.report(this.#options.name, model)
    return encodeJson(this.#isOpen ? this.#report : {})
  }

  #end(body: Uint8Array): Uint8Array {
    const { model: text, reason = 'its model cannot be read' } = fieldsIn(body)
    const model = tableModelFromFile(
      base64Decode(typeof text === 'string' ? text : '') ?? new Uint8Array(),
    )
    if (model.ok) this.#model = model.value
    this.#over.abort(
      failed(`the training has failed: ${typeof reason === 'string' ? reason.slice(0, 500) : ''}`),
    )
    return new Uint8Array()
  }
}

/** Errors of the reader quote cells, so they stay here. */
function toldOf(error: unknown): string {
  if (error instanceof SiteError) return error.told
  const isBudget = error instanceof LearningError && error.code === 'LEARNING_TASK_INVALID'
  return isBudget
    ? 'its own privacy budget is used up'
    : 'it cannot use its table; its own output says why'
}

function failed(message: string): LearningError {
  return new LearningError('LEARNING_SWARM_FAILED', message)
}
