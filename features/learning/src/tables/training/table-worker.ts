// The tasks of a site in a training on tables: it answers the coordinator's questions until it gets the model.

import { emptyBytes, hexEncode, MyelinError, type Store, sleep, utf8Encode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import type { CoordinatorClient } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { TaskAssignment } from '@myelin/wire'
import { reportAnswer, type Work, type WorkerParts, workUntilEnd } from '../../coordination/work.ts'
import { LearningError } from '../../errors.ts'
import { quorumOf } from '../../quorum.ts'
import { ReceiptChecker } from '../../receipts/receipt-checker.ts'
import type { ReceiptEvent } from '../../rounds/events.ts'
import { fixedPointMax, toFixedPoint } from '../../secure-aggregation/fixed-point.ts'
import {
  type AgreedTask,
  type Mask,
  MemberSteps,
  stepOf,
} from '../../secure-aggregation/member-steps.ts'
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
  bytesOfNumbers,
  digestOf,
  encodeJson,
  encodePresence,
  protocolVersion,
  questionOf,
  setupOf,
  taskKinds,
} from './protocol.ts'
import { Site, type SiteParts } from './site.ts'

export interface TableWorkerOptions
  extends WorkerParts,
    Pick<SiteParts, 'table' | 'pause' | 'onNote' | 'onDoubt'> {
  readonly name: string
  /** Signs with the key of the agent. */
  readonly signer: StatementSigner
  /** Whether it refuses questions without masks. */
  readonly isPrivate: boolean
  readonly fellows?: readonly AgentId[] | undefined
  /** A budget of its own, with the store of its account. */
  readonly epsilon?: number | undefined
  readonly store?: Store | undefined
  /** With this, the site checks the receipt of each round, and reports the result. */
  readonly onReceipt?: ((event: ReceiptEvent) => void) | undefined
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

/** How often a site reports that it makes progress. */
const progressMs = 1_000
/** After these refusals, a site registers again. */
const passingReasons: readonly unknown[] = ['standing_by', 'coordinator_full', 'not_registered']

export async function runTableWorker(options: TableWorkerOptions): Promise<SiteOutcome> {
  const { epsilon, store } = options
  const account =
    epsilon === undefined
      ? undefined
      : await TaskAccount.ofWorker({ epsilon, delta: noiseDelta }, store)
  using worker = new TableWorker(options, account && new PassAccount(account))
  return await worker.takePart()
}

class TableWorker implements Work, Disposable {
  readonly metadata: Uint8Array
  readonly receipts: ReceiptChecker | undefined
  readonly #options: TableWorkerOptions
  readonly #resources = new DisposableStack()
  readonly #disposed = new AbortController()
  readonly #site: Site
  readonly #steps: MemberSteps
  #setup: string | undefined
  /** Whether figures of this site alone may leave it. */
  #isOpen = false
  #hasBudget = false
  #isAway = false
  #mark: Uint8Array = emptyBytes
  /** The coordinator whose task is in progress. */
  #asker: AgentId | undefined
  /** Set if the site has worked since its last report. */
  #work: { readonly share: number | undefined } | undefined
  #report: SiteReport | undefined
  #model: TableModel | undefined

  constructor(options: TableWorkerOptions, account: PassAccount | undefined) {
    const { name, random, signer, fellows, onReceipt } = options
    this.#options = options
    const run = hexEncode(random.fill(new Uint8Array(8)))
    this.metadata = encodePresence({ version: protocolVersion, name, run })
    this.receipts = onReceipt && new ReceiptChecker(signer.publicKey, onReceipt)
    const secretFor = async (setup: string) =>
      sha256(await signer.sign('myelin table rows', utf8Encode(setup))).subarray(0, 16)
    const onProgress = (share?: number) => {
      this.#work = { share }
    }
    this.#site = this.#resources.use(new Site({ ...options, account, secretFor, onProgress }))
    this.#steps = this.#resources.use(
      new MemberSteps({
        signer,
        random,
        fellows,
        accepts: ({ values }) => values < 16 * vectorLengthMax,
        answer: (task, mask) => this.#masked(task, mask),
        onRefusal: (reason) => {
          throw new SiteError(reason)
        },
      }),
    )
  }

  async takePart(): Promise<SiteOutcome> {
    // It ends when the site is disposed.
    this.#reportProgress().catch(() => {})
    try {
      await workUntilEnd(this.#options, this)
    } catch (error) {
      const isRefused = error instanceof MyelinError && error.code === 'FABRIC_HANDLER_REFUSED'
      if (this.#model === undefined) throw isRefused ? failed(error.message) : error
    }
    if (this.#model !== undefined) return await this.#outcomeOf(this.#model)
    this.#options.signal.throwIfAborted()
    throw failed('the training has ended without this site; the coordinator can export the model')
  }

  async run(task: TaskAssignment, client: CoordinatorClient): Promise<void> {
    const { agent, onBusy } = this.#options
    this.#isAway = false
    this.#asker = client.coordinator
    onBusy?.(true)
    try {
      await reportAnswer(agent, client, () => this.#answer(task, client.coordinator))
    } finally {
      this.#asker = undefined
      onBusy?.(false)
    }
  }

  /** Errors of the reader quote cells, so they stay here. */
  disclose(error: unknown): ReturnType<Work['disclose']> {
    if (error instanceof SiteError) return { detail: error.told, isRefusal: true }
    const isBudget = error instanceof LearningError && error.code === 'LEARNING_TASK_INVALID'
    const detail = isBudget
      ? 'its own privacy budget is used up'
      : 'it cannot use its table; its own output says why'
    return { detail, isRefusal: true }
  }

  onAway(error: unknown): Error | undefined {
    const { patienceMs, onNote } = this.#options
    if (this.#model !== undefined) return failed('the coordinator has left')
    if (error instanceof MyelinError && error.code === 'FABRIC_HANDLER_REFUSED') {
      const advice =
        'the coordinator may have another version; install the same one on all machines'
      return passingReasons.includes(error.reason)
        ? undefined
        : failed(`${error.message}; ${advice}`)
    }
    if (!this.#isAway)
      onNote?.(
        `waiting up to ${patienceMs / 1000} s for the coordinator; if the training has ended, it can export the model`,
      )
    this.#isAway = true
    return undefined
  }

  [Symbol.dispose](): void {
    this.#disposed.abort()
    this.#resources.dispose()
  }

  /** With a budget, the coordinator hears only whether the site works: more would tell the size of the table. */
  async #reportProgress(): Promise<never> {
    const { agent, clock, onReading } = this.#options
    for (; ; await sleep(clock, progressMs, this.#disposed.signal)) {
      const [work, asker] = [this.#work, this.#asker]
      this.#work = undefined
      if (work === undefined || asker === undefined) continue
      if (work.share !== undefined) onReading?.(work.share)
      const progress = this.#hasBudget ? undefined : work.share
      const status = { state: 'busy', ...(progress !== undefined && { progress }) } as const
      agent.send(asker, 'status-update', status).catch(() => {})
    }
  }

  /** With a budget, the site measures only now. The coordinator could otherwise time that work, which has no noise. */
  async #outcomeOf(model: TableModel): Promise<SiteOutcome> {
    if (!this.#hasBudget || this.#setup === undefined) return { model, report: this.#report }
    const unweighted = shifted(model.network.weights, model.schema.target, -1)
    const question = {
      kind: 'scores',
      hidden: '0b',
      numbers: Float64Array.from(unweighted),
    } as const
    return { model, report: await this.#site.report(this.#options.name, question) }
  }

  async #answer({ kind, parameters, body }: TaskAssignment, from: AgentId): Promise<Uint8Array> {
    const step = stepOf(kind)
    if (step !== undefined) return await this.#steps.answer(step, body, from)
    if (kind === taskKinds.columns) return encodeJson({ columns: this.#options.table.columns })
    if (kind === taskKinds.model) return this.#keep(body)
    if (kind === taskKinds.setup) {
      if (this.#setup === digestOf(body)) return this.#mark
      const setup = setupOf(body)
      this.#setup = undefined
      this.#hasBudget = setup.hasBudget || this.#options.epsilon !== undefined
      this.#mark = await this.#site.setUp(setup)
      this.#setup = digestOf(body)
      return this.#mark
    }
    if (kind !== taskKinds.sum && kind !== taskKinds.measure)
      throw failed('this training is not on tables; leave out --data')
    const question = questionOf({ taskId: kind, parameters, weights: body }, this.#setup)
    if (kind === taskKinds.measure) return await this.#measure(question)
    if (this.#options.isPrivate || this.#options.fellows !== undefined)
      throw new SiteError(
        'it insists on secure aggregation, but the training was started without --private',
      )
    this.#isOpen = true
    const vector = await this.#site.answer(question, { quorum: 1, noiseShare: 1 })
    return this.#remember(question, bytesOfNumbers(vector))
  }

  async #masked(task: AgreedTask, mask: Mask): Promise<Uint8Array> {
    const { members, noiseShare } = task
    const question = questionOf(task, this.#setup)
    const vector = await this.#site.answer(question, { quorum: quorumOf(members), noiseShare })
    const width = widthOf(question)
    const max = fixedPointMax(width, members)
    if (!vector.every((value) => Math.abs(value) <= max))
      throw new SiteError('its numbers are too large for a masked sum')
    return this.#remember(question, mask(toFixedPoint(vector, width), width))
  }

  /** A receipt covers the last step of a round. */
  #remember({ kind, numbers }: Question, answer: Uint8Array): Uint8Array {
    if (kind === 'gradients')
      this.receipts?.remember({
        commitment: sha256(answer),
        before: sha256(bytesOfNumbers(numbers)),
        coordinator: this.#asker!,
      })
    return answer
  }

  async #measure(model: Question): Promise<Uint8Array> {
    if (this.#hasBudget) return encodeJson({})
    this.#report = await this.#site.report(this.#options.name, model)
    return encodeJson(this.#isOpen ? this.#report : {})
  }

  #keep(file: Uint8Array): Uint8Array {
    const model = tableModelFromFile(new Uint8Array(file))
    if (!model.ok) throw failed('the training has failed: its model cannot be read')
    this.#model = model.value
    return emptyBytes
  }
}

function failed(message: string): LearningError {
  return new LearningError('LEARNING_SWARM_FAILED', message)
}
