// Stands between the training function of a worker and the coordinator, for workers in every language. It refuses
// tasks that hide less than the worker demands, and clips, noises and masks the results of the others.
//
// If the function is a black box, the unit of privacy is all data of the worker. Any other data would give a change
// within the same norm, and so the sensitivity is twice that norm. If it has trained with DP-SGD, which its caller
// checks, the guard only keeps the account, and adds the noise of measurements.

import { emptyBytes, equalBytes, type Random, utf8Encode } from '@myelin/base'
import { Sha256Prefix } from '@myelin/crypto'
import { Refusal } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import { demand, LearningError } from '../errors.ts'
import { aggregationMembersMin } from '../limits.ts'
import { GaussianNoise } from '../privacy/gaussian-noise.ts'
import { quorumOf } from '../quorum.ts'
import type { TaskParameters } from '../rounds/events.ts'
import { fixedPointMax, toFixedPoint } from '../secure-aggregation/fixed-point.ts'
import {
  type AgreedTask,
  type Mask,
  MemberSteps,
  stepOf,
} from '../secure-aggregation/member-steps.ts'
import { attendanceMessage } from '../secure-aggregation/messages.ts'
import type { StatementSigner } from '../statement-signer.ts'
import { refusal } from '../task-account.ts'
import { decodeSafetensors, encodeSafetensors } from '../tensors/safetensors.ts'
import { frozenIn, trainedPart } from './frozen.ts'
import { type AccountParts, GuardAccount } from './guard-account.ts'
import {
  changeWidth,
  decodeSubject,
  digestOf,
  encodeNames,
  type hidingActions,
  metricWidth,
  type WholeTask,
} from './hiding.ts'
import { countOf, differenceOf, type Tensors } from './model.ts'
import { hidesWorkers, type TaskCounts, type TaskPrivacy, usesOf } from './model-budget.ts'
import {
  addNoise,
  changeOf,
  changeToWords,
  clipChange,
  noiseAdder,
  withChange,
} from './model-change.ts'
import { ownUpdate, readUpdate } from './model-update.ts'
import { toNarrowWords } from './narrow-sum.ts'
import { valuesOf, withValues } from './tensor-values.ts'
import {
  acceptedPrivacy,
  answerPlan,
  fellowsHint,
  type GuardDemands,
  type PlanAnswer,
} from './worker-demands.ts'

export interface GuardParts extends GuardDemands, AccountParts {
  readonly signer: StatementSigner
  readonly random: Random
  /** Hears what only the user of this worker may know. */
  readonly onNote: (note: string) => void
  /** Whether the caller is done with each `Release` before its next call. Their memory is then used again. */
  readonly reusesMemory?: boolean | undefined
}

/** What may leave the worker: an `update` with weights, a status with the `metrics`, or a `coordination` request. */
export interface Release {
  readonly action: 'update' | 'measured' | keyof typeof hidingActions
  readonly body: Uint8Array
  /** What an update counts as. */
  readonly examples?: number
  readonly metrics?: Metrics
}

type Metrics = Readonly<Record<string, number>>

interface Begun {
  /** Without its frozen tensors. */
  readonly model: Tensors
  readonly frozen: ReadonlySet<string>
  readonly kind: string
  /** Only if the result goes into a masked sum. */
  readonly digest: Uint8Array | undefined
  readonly privacy: TaskPrivacy | undefined
  /** Only for a sum of 32 bits. */
  readonly unit: number | undefined
}

interface Held {
  readonly digest: Uint8Array
  readonly masked: (task: AgreedTask, mask: Mask) => Promise<Uint8Array>
}

/** The messages of its errors have no values of the worker. */
export class UpdateGuard implements Disposable {
  readonly #parts: GuardParts
  readonly #account: GuardAccount
  readonly #steps: MemberSteps
  #begun: Begun | undefined
  #held: Held | undefined
  #spare: Float64Array | undefined
  #spareWords: Uint32Array | undefined
  /** The weights of a measurement are those of the next round too. */
  readonly #hashed = new WeakMap<Uint8Array, Sha256Prefix>()

  static async open(parts: GuardParts): Promise<UpdateGuard> {
    return new UpdateGuard(parts, await GuardAccount.open(parts))
  }

  private constructor(parts: GuardParts, account: GuardAccount) {
    this.#parts = parts
    this.#account = account
    this.#steps = new MemberSteps({
      signer: parts.signer,
      random: parts.random,
      fellows: parts.fellows,
      accepts: () => this.#held !== undefined,
      answer: (task, mask) => this.#mask(task, mask),
      onRefusal: (reason) => demand(false, 'LEARNING_TASK_INVALID', reason),
    })
  }

  /** Answers a task of the kind `plan`. Throws `LEARNING_TASK_INVALID` if the worker takes no part. */
  plan(parameters: TaskParameters): PlanAnswer {
    return answerPlan(parameters, this.#parts, this.#account)
  }

  /** Call it before the work on a task. Returns whether its result has to pass through this guard. Never change its body. */
  begin(task: WholeTask): boolean {
    const isMasked = task.parameters.isMasked === true
    this[Symbol.dispose]()
    const privacy = acceptedPrivacy(task.parameters, this.#parts)
    if (!isMasked && privacy === undefined) return false
    if (hidesWorkers(privacy) && task.kind !== 'train')
      throw refusal('a measurement would have no noise')
    const model = decodeSafetensors(task.body)
    if (!model.ok) throw refusal(`the weights of a task cannot be read (${model.fault})`)
    const [frozen, { sumUnit }] = [frozenIn(task.body), task.parameters]
    this.#begun = {
      model: trainedPart(model.value, frozen),
      frozen,
      kind: task.kind,
      digest: isMasked ? digestOf(task, this.#hash(task.body)) : undefined,
      privacy,
      unit: typeof sumUnit === 'number' && sumUnit >= 1 ? sumUnit : undefined,
    }
    return true
  }

  /** Takes the trained weights as a safetensors file. */
  async update(file: Uint8Array, claimed: number): Promise<Release> {
    const begun = this.#take('train')
    const { model, digest, privacy, unit } = begun
    const noisy = hidesWorkers(privacy) ? privacy : undefined
    const trained = this.#fitting(file, begun)
    if (noisy === undefined) check(file, begun, claimed)
    const examples = noisy ? 1 : claimed
    const pay = (share = 1) => this.#pay(privacy, { rounds: 1 }, noisy ? share : 1)
    if (digest === undefined && noisy === undefined) {
      await pay()
      return { action: 'update', body: file, examples }
    }
    if (examples === 0) return { action: 'held', body: encodeNames(undefined) }
    if (digest !== undefined && unit !== undefined && noisy === undefined)
      return this.#hold(digest, async ({ members }, mask) => {
        await pay()
        const words = toNarrowWords(trained, model, { unit, examples, members }, this.#spareWords)
        if (this.#parts.reusesMemory === true) [this.#spare, this.#spareWords] = [undefined, words]
        return mask(words, 1)
      })
    const change = changeOf(trained, model, this.#spare)
    if (this.#parts.reusesMemory === true) this.#spare = change
    if (noisy && !clipChange(change, model, noisy.clip))
      this.#parts.onNote('the update is not finite, so only noise is sent; lower the learning rate')
    const blur = async (quorum: number, noiseShare: number) => {
      await pay(noiseShare)
      if (noisy === undefined) return
      const deviation = (2 * noisy.clip * noisy.noise) / Math.sqrt(quorum)
      addNoise(change, model, deviation, new GaussianNoise(this.#parts.random))
    }
    if (digest === undefined) {
      await blur(1, 1)
      const narrow = [...withChange(model, change).tensors].map(([name, wide]) => [
        name,
        withValues(model.get(name)!, valuesOf(wide)),
      ])
      return { action: 'update', body: encodeSafetensors(Object.fromEntries(narrow)), examples }
    }
    return this.#hold(digest, async ({ members, noiseShare }, mask) => {
      await blur(quorumOf(members), noiseShare)
      return mask(changeToWords(change, model, { examples, members }), changeWidth(countOf(model)))
    })
  }

  /**
   * Takes a measurement. With a mask, only the names of its metrics leave. With noise, each metric must be the mean of
   * one value for each example, from 0 to its bound.
   */
  async measure(metrics: Metrics, examples: number, bounds: Metrics = {}): Promise<Release> {
    const { digest, privacy } = this.#take('evaluate')
    const finite = Object.entries(metrics).filter(([, value]) => Number.isFinite(value))
    const own = new Map(examples >= 1 && examples <= Number.MAX_SAFE_INTEGER ? finite : [])
    const pay = () => this.#pay(privacy, { measurements: Math.min(1, own.size) }, 1)
    if (privacy?.examples !== undefined) {
      const normal = new GaussianNoise(this.#parts.random)
      // One example changes each sum by its bound at most.
      const deviation = (privacy.examples.metricNoise * Math.sqrt(own.size)) / examples
      for (const [name, mean] of own) {
        const bound = Object.hasOwn(bounds, name) ? bounds[name]! : 0
        if (!(bound > 0 && Number.isFinite(bound))) throw refusal('a metric has no bound')
        own.set(name, noiseAdder(bound * deviation, normal)(mean))
      }
    }
    if (digest === undefined) {
      await pay()
      return { action: 'measured', body: emptyBytes, metrics: Object.fromEntries(own) }
    }
    const masked: Held['masked'] = async ({ members, weights }, mask) => {
      await pay()
      const vector = decodeSubject(weights).names.flatMap((name) => {
        const weighted = examples * (own.get(name) ?? 0)
        demand(
          !(Math.abs(weighted) > fixedPointMax(metricWidth, members)),
          'LEARNING_WEIGHTS_INVALID',
          `the metric ${JSON.stringify(name)} does not fit a masked sum; scale it down`,
        )
        return own.has(name) ? [weighted, examples] : [0, 0]
      })
      return mask(toFixedPoint(vector, metricWidth), metricWidth)
    }
    this.#held = { digest, masked }
    const unusable = Object.keys(metrics).filter((name) => !own.has(name))
    return { action: 'held', body: encodeNames([...own.keys()], unusable) }
  }

  /** Answers a task that is a step of a secure aggregation. */
  async answer(kind: string, body: Uint8Array, coordinator: AgentId): Promise<Release> {
    const step = stepOf(kind)
    try {
      if (step === undefined) throw new Refusal('this step is unknown')
      // The quorum of three is two, and each of those two would learn the update of the other.
      const list = step === 'attendance' ? attendanceMessage.decode(body) : undefined
      if (list?.ok && list.value.present.length < aggregationMembersMin)
        throw new Refusal('fewer than three workers are in the sum')
      return { action: 'answer', body: await this.#steps.answer(step, body, coordinator) }
    } catch (error) {
      if (!(error instanceof Refusal)) throw error
      return { action: 'declined', body: utf8Encode(error.message) }
    }
  }

  /** Forgets the present task. */
  [Symbol.dispose](): void {
    this.#steps[Symbol.dispose]()
    this.#begun = undefined
    this.#held = undefined
  }

  #hold(digest: Uint8Array, masked: Held['masked']): Release {
    this.#held = { digest, masked }
    return { action: 'held', body: encodeNames([]) }
  }

  async #pay(privacy: TaskPrivacy | undefined, tasks: Partial<TaskCounts>, share: number) {
    try {
      for (const use of privacy ? usesOf(privacy, tasks, share) : []) await this.#account.spend(use)
    } catch (error) {
      const isOverBudget = error instanceof LearningError && error.code === 'LEARNING_TASK_INVALID'
      if (!isOverBudget || share >= 1) throw error
      throw refusal(`${error.message}; ${fellowsHint}`)
    }
  }

  #hash(weights: Uint8Array): Sha256Prefix {
    const hashed = this.#hashed.get(weights) ?? new Sha256Prefix().add(weights)
    this.#hashed.set(weights, hashed)
    return hashed
  }

  #take(kind: string): Begun {
    const begun = this.#begun
    this.#begun = undefined
    if (begun?.kind !== kind) throw refusal(`no task of the kind "${kind}" has begun`)
    return begun
  }

  /** A result goes into one sum only: the difference of two sums could be that of one worker. */
  async #mask(task: AgreedTask, mask: Mask): Promise<Uint8Array> {
    const held = this.#held
    this.#held = undefined
    if (held === undefined || !equalBytes(held.digest, decodeSubject(task.weights).digest))
      throw new Refusal('the other workers have had another task than this one')
    return await held.masked(task, mask)
  }

  #fitting(file: Uint8Array, { model, frozen }: Begun): Tensors {
    const update = decodeSafetensors(file)
    const difference = update.ok ? differenceOf(update.value, model, frozen) : update.fault
    if (!update.ok || difference !== undefined) {
      // Names and shapes can come from the data, such as its classes.
      this.#parts.onNote(`the update does not fit the model: ${difference}`)
      throw unusable('its tensors are not those of the model; see the log of the worker')
    }
    return update.value
  }
}

function check(data: Uint8Array, { model, frozen }: Begun, examples: number): void {
  const update = readUpdate({ ...ownUpdate, data, examples }, model, { frozen: [...frozen] })
  if ('reason' in update) throw unusable(update.detail)
}

function unusable(detail: string | undefined): LearningError {
  return new LearningError('LEARNING_WEIGHTS_INVALID', `the update was refused: ${detail}`)
}
