// The worker's side of private rounds. It answers the steps of its coordinator and of nobody else, and sends it only
// masked updates. If the coordinator begins another aggregation, the worker gives the old one up.

import type { Clock, Random } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { type Agent, type Received, Refusal } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { Coordination } from '@myelin/wire'
import { datasetExamplesMax, networkParametersMax } from '../limits.ts'
import { isGradientTask } from '../privacy/gradient-request.ts'
import { hideGradient } from '../privacy/summed-gradients.ts'
import { quorumOf } from '../quorum.ts'
import type { ReceiptChecker } from '../receipts/receipt-checker.ts'
import { receiptAction } from '../receipts/receipt-notice.ts'
import type { WorkerEvent } from '../rounds/events.ts'
import {
  type AgreedTask,
  type Mask,
  MemberSteps,
  stepOf,
} from '../secure-aggregation/member-steps.ts'
import { quantise, type ValueScale } from '../secure-aggregation/quantise.ts'
import type { StatementSigner } from '../statement-signer.ts'
import type { ReceivedTask, ShardTrainer } from './shard-trainer.ts'

/** What private rounds need of a worker. */
export interface PrivateWorkerParts {
  readonly agent: Pick<Agent, 'handle'>
  /** Returns the coordinator for which the worker works at present. */
  readonly coordinator: () => AgentId | undefined
  /** The other workers that this one trusts. */
  readonly fellows?: readonly AgentId[] | undefined
  readonly signer: StatementSigner
  readonly trainer: ShardTrainer
  readonly receipts: ReceiptChecker
  readonly clock: Clock
  readonly random: Random
  /** Stops the training when it aborts. */
  readonly signal: AbortSignal
  readonly onEvent?: ((event: WorkerEvent) => void) | undefined
  /** Called with the reason if the worker refuses a roster. */
  readonly onRefusal?: (reason: string) => void
}

/** Takes part in private rounds until it is disposed. */
export class PrivateWorker implements Disposable {
  readonly #parts: PrivateWorkerParts
  readonly #handler: Disposable
  readonly #steps: MemberSteps

  constructor(parts: PrivateWorkerParts) {
    this.#parts = parts
    this.#steps = new MemberSteps({
      signer: parts.signer,
      random: parts.random,
      fellows: parts.fellows,
      onRefusal: parts.onRefusal,
      accepts: ({ values, range, examplesMax }) =>
        values > 0 &&
        values <= networkParametersMax &&
        range > 0 &&
        examplesMax >= 1 &&
        examplesMax <= datasetExamplesMax,
      answer: (task, mask) => this.#train(task, mask),
    })
    this.#handler = parts.agent.handle('coordination', (message) => this.#answer(message))
  }

  [Symbol.dispose](): void {
    this.#handler[Symbol.dispose]()
    this.#steps[Symbol.dispose]()
  }

  async #answer(message: Received<Coordination>): Promise<Coordination | undefined> {
    const { payload, from } = message
    const { action, body } = payload
    if (from !== this.#parts.coordinator()) throw new Refusal('this worker has another coordinator')
    if (action === receiptAction) {
      this.#parts.receipts.take(payload)
      return undefined
    }
    const step = stepOf(action)
    if (step === undefined) throw new Refusal('unknown action; this worker knows private rounds')
    return { action, body: await this.#steps.answer(step, body, from) }
  }

  async #train(agreed: AgreedTask, mask: Mask): Promise<Uint8Array> {
    const { taskId, parameters, weights, coordinator, terms, members, noiseShare } = agreed
    const { clock, signal, onEvent } = this.#parts
    onEvent?.({ kind: 'task-started', taskId })
    const startedMs = clock.monotonicMs()
    const task: ReceivedTask = {
      taskId,
      parameters,
      coordinator,
      noiseShare,
      body: weights,
      signal: AbortSignal.any([signal, agreed.signal]),
    }
    const vector = await (isGradientTask(parameters)
      ? this.#gradientVector(task, members)
      : this.#changeVector(task, { ...terms, members }))
    const sent = mask(vector)
    const seconds = (clock.monotonicMs() - startedMs) / 1000
    onEvent?.({ kind: 'task-finished', taskId, verdict: 'masked', seconds })
    this.#parts.receipts.remember({
      commitment: sha256(sent),
      before: sha256(weights),
      coordinator,
    })
    return sent
  }

  async #changeVector(task: ReceivedTask, scale: ValueScale): Promise<Uint32Array> {
    const { trainer, random } = this.#parts
    const { update, before } = await trainer.train(task)
    const change = update.weights.map((weight, at) => weight - before[at]!)
    return quantise(change, update.examples, { scale, random })
  }

  /** The members of the roster add enough noise together, even if only a quorum of them stays. */
  async #gradientVector(received: ReceivedTask, roster: number): Promise<Uint32Array> {
    const { trainer, random } = this.#parts
    const { task, request, gradient, examples } = await trainer.sumGradients(received)
    const privacy = { ...request, examples: task.examples, quorum: quorumOf(roster) }
    return hideGradient(gradient, examples, { privacy, random })
  }
}
