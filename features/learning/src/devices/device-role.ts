// A device in a session. With `clip`, no update leaves it that moves the weights further than that, and `noise` is added to
// the clipped change (the Gaussian mechanism, as in McMahan et al. 2018, "Learning Differentially Private Recurrent Language
// Models", but on the device).

import type { Store } from '@myelin/base'
import { isTypedArray } from '@myelin/base'
import { is, type OptionRules } from '@myelin/base/options'
import { checkOptionsStrictly, demand } from '../errors.ts'
import { checkUpdate, type WeightUpdate } from '../federated.ts'
import { GaussianNoise } from '../privacy/gaussian-noise.ts'
import { ChangeClip } from '../robust/change-clip.ts'
import type { DeviceState } from '../sessions/device.ts'
import { TaskAccount } from '../task-account.ts'
import { Channel, roleRules, type SessionAgent } from './channel.ts'
import { isDownward } from './messages.ts'
import {
  Participant,
  type ParticipantOptions,
  resultOf,
  type SessionResult,
  type Work,
} from './participant.ts'

/** A device that says nothing about itself meets no limit. */
const unreported: DeviceState = { battery: 0, isCharging: false, memoryBytes: 0, bandwidth: 1 }

/** Options of `joinSession`. */
export interface JoinSessionOptions extends ParticipantOptions {
  /** Trains on a copy of the weights. `signal` aborts when another task or the end has come. */
  readonly train: (
    weights: Float32Array,
    task: { readonly round: number; readonly signal: AbortSignal },
  ) => WeightUpdate | Promise<WeightUpdate>
  /** The largest Euclidean norm of the change that the device sends. */
  readonly clip?: number
  /** The standard deviation of the noise on each weight, as a multiple of `clip`. */
  readonly noise?: number
  /** A privacy budget for all data of this device, with δ = 10⁻⁵. It needs `noise`, and each update counts as one example. */
  readonly epsilon?: number
  /** Keeps the account of `epsilon` over restarts and sessions. */
  readonly store?: Store
}

const joinSessionRules: OptionRules<JoinSessionOptions> = {
  ...roleRules,
  device: is.callback,
  train: is.callback,
  clip: is.number,
  noise: is.number,
  epsilon: is.number,
}

/**
 * Takes part in a session as a device, and resolves to its result. Throws what `train` or `device` throws, and
 * `LEARNING_SWARM_FAILED` if the session fails, refuses the device or stays silent. At a task that `epsilon` does not
 * cover, it leaves with `LEARNING_TASK_INVALID`.
 */
export async function joinSession(
  agent: SessionAgent,
  options: JoinSessionOptions,
): Promise<SessionResult> {
  checkOptionsStrictly('joinSession', options, joinSessionRules)
  const { device = () => unreported } = options
  const account =
    options.epsilon === undefined ? undefined : await accountOf(options.epsilon, options)
  using channel = new Channel(agent, options)
  const work = workOf(options, channel, account)
  const participant = new Participant(channel, { ...options, device }, work)
  channel.listen((from, message) =>
    isDownward(message) ? participant.take(from, message) : undefined,
  )
  const end = await participant.run().catch(async (error: unknown) => {
    await participant.leave()
    throw error
  })
  return resultOf(end)
}

function accountOf(epsilon: number, { noise = 0, store }: JoinSessionOptions) {
  demand(noise > 0, 'LEARNING_OPTION_INVALID', 'epsilon needs clip and noise')
  return TaskAccount.ofWorker({ epsilon, delta: 1e-5 }, store)
}

function workOf(
  { train, clip, noise = 0 }: JoinSessionOptions,
  { random }: Channel,
  account?: TaskAccount,
): Work {
  demand(typeof train === 'function', 'LEARNING_OPTION_INVALID', 'train must be a function')
  demand(
    clip === undefined ? noise === 0 : clip > 0 && noise >= 0 && Number.isFinite(clip * noise),
    'LEARNING_OPTION_INVALID',
    'clip must be a finite number above 0, and noise one of at least 0; noise needs clip',
  )
  const normal = new GaussianNoise(random)
  return async (before, { round }, signal) => {
    await account?.spend({ rate: 1, steps: 1, noise })
    const update = await train(before.slice(), { round, signal })
    demand(
      isTypedArray(update?.weights, 'Float32Array'),
      'LEARNING_WEIGHTS_INVALID',
      'train must return { weights, examples }, with the weights as a Float32Array',
    )
    const bounds = { length: before.length, examplesMax: Infinity, rmsMax: Infinity }
    // A change with a NaN has no norm, and would leave unclipped.
    const checked = checkUpdate({ ...update, weights: update.weights.slice() }, bounds)
    if (clip === undefined || !(checked.ok || account)) return checked
    if (update.weights.length !== before.length) return checked
    const change = update.weights.map((weight, at) => weight - before[at]!)
    // A coordinator could choose weights that overflow on some data, and learn from the refusal.
    if (account && !change.every(Number.isFinite)) change.fill(0)
    new ChangeClip({ norm: clip }).apply(change)
    const weights = change.map((one, at) => before[at]! + one + noise * clip * normal.next())
    return checkUpdate({ weights, examples: account ? 1 : update.examples }, bounds)
  }
}
