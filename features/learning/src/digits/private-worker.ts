// The worker's side of private rounds: it trains within a secure aggregation, and gives only masked updates.

import type { Clock, Random } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import type { AgentId } from '@myelin/identity'
import { datasetExamplesMax, networkParametersMax } from '../limits.ts'
import { isGradientTask } from '../privacy/gradient-request.ts'
import { hideGradient } from '../privacy/summed-gradients.ts'
import { quorumOf } from '../quorum.ts'
import type { ReceiptChecker } from '../receipts/receipt-checker.ts'
import type { WorkerEvent } from '../rounds/events.ts'
import { type AgreedTask, type Mask, MemberSteps } from '../secure-aggregation/member-steps.ts'
import type { AggregationStep } from '../secure-aggregation/messages.ts'
import { quantise, type ValueScale } from '../secure-aggregation/quantise.ts'
import type { StatementSigner } from '../statement-signer.ts'
import type { ReceivedTask, ShardTrainer } from './shard-trainer.ts'

/** A worker that can take part in private rounds registers with this byte. */
export const maskingMark = 1

/** What private rounds need of a worker. */
export interface PrivateWorkerParts {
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
  }

  /** Throws a `Refusal` if the step cannot be trusted. */
  answer(step: AggregationStep, body: Uint8Array, coordinator: AgentId): Promise<Uint8Array> {
    return this.#steps.answer(step, body, coordinator)
  }

  [Symbol.dispose](): void {
    this.#steps[Symbol.dispose]()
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
