// Stands between the training function of a worker and the coordinator, for workers in every language. It refuses
// tasks that hide less than the worker demands, and clips, noises and masks the results of the others.
//
// The function is a black box, so the unit of privacy is all data of the worker. Any other data would give a change
// within the same norm, and so the sensitivity is twice that norm.

import { equalBytes, type Random, type Store, utf8Encode } from '@myelin/base'
import { Sha256Prefix } from '@myelin/crypto'
import { Refusal } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import { demand, LearningError } from '../errors.ts'
import { aggregationMembersMin, taskClipMin, taskNoiseMax } from '../limits.ts'
import { GaussianNoise } from '../privacy/gaussian-noise.ts'
import { quorumOf } from '../quorum.ts'
import { fixedPointMax, toFixedPoint } from '../secure-aggregation/fixed-point.ts'
import {
  type AgreedTask,
  type Mask,
  MemberSteps,
  stepOf,
} from '../secure-aggregation/member-steps.ts'
import { attendanceMessage } from '../secure-aggregation/messages.ts'
import type { StatementSigner } from '../statement-signer.ts'
import { TaskAccount } from '../task-account.ts'
import { decodeSafetensors, encodeSafetensors } from '../tensors/safetensors.ts'
import {
  changeWidth,
  decodeSubject,
  digestOf,
  encodeNames,
  type hidingActions,
  metricWidth,
  modelDelta,
  type WholeTask,
} from './hiding.ts'
import { countOf, differenceOf, type Tensors } from './model.ts'
import { addNoise, changeOf, changeToWords, clipChange, withChange } from './model-change.ts'
import { ownUpdate, readUpdate } from './model-update.ts'
import { valuesOf, withValues } from './tensor-values.ts'

/** What a worker demands, whatever its coordinator says. */
export interface WorkerDemands {
  /** Whether it refuses tasks without secure aggregation. */
  readonly isPrivate?: boolean | undefined
  /** The other workers that it trusts. It refuses sums with about a third of strangers, and tasks without a sum. */
  readonly fellows?: readonly AgentId[] | undefined
  /** Its own budget for all of its data: it refuses tasks without noise, and those beyond this ε. */
  readonly epsilon?: number | undefined
  /** Keeps what has been spent of `epsilon`. Without it, each start has the whole budget again. */
  readonly store?: Store | undefined
}

export interface GuardParts extends WorkerDemands {
  readonly signer: StatementSigner
  readonly random: Random
  /** Hears what only the user of this worker may know. */
  readonly onNote: (note: string) => void
  /** Whether the caller is done with each `Release` before its next call. Their memory is then used again. */
  readonly reusesMemory?: boolean | undefined
}

/** What may leave the worker: `update` with weights that count as one example, or a `coordination` request. */
export interface Release {
  readonly action: 'update' | keyof typeof hidingActions
  readonly body: Uint8Array
}

interface Begun {
  readonly model: Tensors
  readonly kind: string
  /** Only if the result goes into a masked sum. */
  readonly digest: Uint8Array | undefined
  readonly noisy: { readonly clip: number; readonly noise: number } | undefined
}

interface Held {
  readonly digest: Uint8Array
  readonly masked: (task: AgreedTask, mask: Mask) => Promise<Uint8Array>
}

/** The messages of its errors have no values of the worker. */
export class UpdateGuard implements Disposable {
  readonly #parts: GuardParts
  readonly #account: TaskAccount | undefined
  readonly #steps: MemberSteps
  #begun: Begun | undefined
  #held: Held | undefined
  #spare: Float64Array | undefined
  /** The weights of a measurement are those of the next round too. */
  readonly #hashed = new WeakMap<Uint8Array, Sha256Prefix>()

  static async open(parts: GuardParts): Promise<UpdateGuard> {
    const { epsilon, store } = parts
    if (epsilon === undefined) return new UpdateGuard(parts, undefined)
    return new UpdateGuard(parts, await TaskAccount.open({ epsilon, delta: modelDelta }, store))
  }

  private constructor(parts: GuardParts, account: TaskAccount | undefined) {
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

  /** Call it before the work on a task. Returns whether its result has to pass through this guard. Never change its body. */
  begin(task: WholeTask): boolean {
    const { isPrivate = false, fellows, epsilon } = this.#parts
    const { isMasked, updateClip: clip, updateNoise: noise } = task.parameters
    const isNoisy = clip !== undefined || noise !== undefined
    this[Symbol.dispose]()
    if (isMasked !== true && (isPrivate || fellows !== undefined))
      throw refused('this worker insists on secure aggregation, but the training lacks --private')
    if (!isNoisy && epsilon !== undefined)
      throw refused('this worker has a privacy budget, but the training lacks --epsilon')
    if (isMasked !== true && !isNoisy) return false
    if (isNoisy && task.kind !== 'train') throw refused('a measurement would have no noise')
    if (isNoisy && !(isUsable(clip) && isUsable(noise)))
      throw refused('this training asks for noise or a limit that would not hide the data')
    const model = decodeSafetensors(task.body)
    if (!model.ok) throw refused(`the weights of a task cannot be read (${model.fault})`)
    this.#begun = {
      model: model.value,
      kind: task.kind,
      digest: isMasked === true ? digestOf(task, this.#hash(task.body)) : undefined,
      noisy: isNoisy ? { clip: Number(clip), noise: Number(noise) } : undefined,
    }
    return true
  }

  /** Takes the trained weights as a safetensors file. */
  async update(file: Uint8Array, claimed: number): Promise<Release> {
    const { model, digest, noisy } = this.#take('train')
    const trained = noisy ? this.#fitting(file, model) : checked(file, model, claimed)
    const change = changeOf(trained, model, this.#spare)
    if (this.#parts.reusesMemory === true) this.#spare = change
    if (noisy && !clipChange(change, model, noisy.clip))
      this.#parts.onNote('the update is not finite, so only noise is sent; lower the learning rate')
    const blur = async (quorum: number, noiseShare: number) => {
      if (noisy === undefined) return
      await this.#pay(noisy.noise, noiseShare)
      const deviation = (2 * noisy.clip * noisy.noise) / Math.sqrt(quorum)
      addNoise(change, model, deviation, new GaussianNoise(this.#parts.random))
    }
    if (digest === undefined) {
      await blur(1, 1)
      const narrow = [...withChange(model, change).tensors].map(([name, wide]) => [
        name,
        withValues(model.get(name)!, valuesOf(wide)),
      ])
      return { action: 'update', body: encodeSafetensors(Object.fromEntries(narrow)) }
    }
    const examples = noisy ? 1 : claimed
    if (examples === 0) return { action: 'held', body: encodeNames(undefined) }
    const masked: Held['masked'] = async ({ members, noiseShare }, mask) => {
      await blur(quorumOf(members), noiseShare)
      return mask(changeToWords(change, model, { examples, members }), changeWidth(countOf(model)))
    }
    this.#held = { digest, masked }
    return { action: 'held', body: encodeNames([]) }
  }

  /** Takes a measurement. Only the names of its metrics leave without a mask. */
  measure(metrics: Readonly<Record<string, number>>, examples: number): Release {
    const { digest } = this.#take('evaluate')
    const finite = Object.entries(metrics).filter(([, value]) => Number.isFinite(value))
    const own = new Map(examples >= 1 && examples <= Number.MAX_SAFE_INTEGER ? finite : [])
    const masked: Held['masked'] = async ({ members, weights }, mask) => {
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
    this.#held = digest && { digest, masked }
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

  async #pay(noise: number, share: number): Promise<void> {
    try {
      await this.#account?.spend({ rate: 1, steps: 1, noise: noise * Math.sqrt(share) })
    } catch (error) {
      const isOverBudget = error instanceof LearningError && error.code === 'LEARNING_TASK_INVALID'
      if (!isOverBudget || share >= 1) throw error
      throw refused(
        `${error.message}; it counts only on its own noise and that of its fellows, so name the other workers in "fellows"`,
      )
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
    if (begun?.kind !== kind) throw refused(`no task of the kind "${kind}" has begun`)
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

  #fitting(file: Uint8Array, model: Tensors): Tensors {
    const update = decodeSafetensors(file)
    const difference = update.ok ? differenceOf(update.value, model) : update.fault
    if (!update.ok || difference !== undefined) {
      // Names and shapes can come from the data, such as its classes.
      this.#parts.onNote(`the update does not fit the model: ${difference}`)
      throw unusable('its tensors are not those of the model; see the log of the worker')
    }
    return update.value
  }
}

function checked(data: Uint8Array, model: Tensors, examples: number): Tensors {
  const update = readUpdate({ ...ownUpdate, data, examples }, model, {})
  if ('reason' in update) throw unusable(update.detail)
  return update.tensors
}

function isUsable(value: unknown): boolean {
  return typeof value === 'number' && value >= taskClipMin && value <= taskNoiseMax
}

function refused(reason: string): LearningError {
  return new LearningError('LEARNING_TASK_INVALID', reason)
}

function unusable(detail: string | undefined): LearningError {
  return new LearningError('LEARNING_WEIGHTS_INVALID', `the update was refused: ${detail}`)
}
