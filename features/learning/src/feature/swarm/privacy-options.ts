// Options for a training that hides its examples, and what they change in its plan.

import { type OptionSpecs, type OptionValues, usageError } from '@myelin/command'
import type { NoiseSource, PlanPrivacy, SwarmPlan } from '../../digits/plan.ts'
import { conflictIn } from '../../rounds/defences.ts'

const noiseNames = ['workers', 'coordinator', 'tree'] as const satisfies readonly (
  | 'workers'
  | NoiseSource
)[]

export const privacyOptions = {
  epsilon: {
    kind: 'text',
    value: 'E',
    describes:
      'Add noise, so that little can be learned about any one example: (E, 1e-5)-differential privacy, such as 8. For your own model, it hides all data of a worker, unless --per says otherwise.',
  },
  noise: {
    kind: 'text',
    value: 'N',
    describes:
      'Amount of noise for --epsilon (default: the least that lasts for all rounds). With less, the training ends early.',
  },
  'noise-by': {
    kind: 'text',
    value: 'WHO',
    values: noiseNames,
    describes:
      'Who adds the noise: workers (default), or coordinator, which then sees the updates; tree does the same for examples that are used once in an epoch.',
  },
  clip: {
    kind: 'text',
    value: 'N',
    describes:
      "The most that one example may count, as the norm of its gradient (default 1); adaptive to follow the gradients. For your own model, the norm of a worker's change.",
  },
} as const satisfies OptionSpecs

/** The options that matter here. Those that are no texts are flags. */
export interface PrivacyOptionValues extends OptionValues<typeof privacyOptions> {
  readonly rounds: string | undefined
  readonly epochs: string | undefined
  readonly private: boolean
}

/** Adds the privacy budget, with enough noise for all rounds. */
export async function withBudget(
  plan: SwarmPlan,
  options: PrivacyOptionValues,
): Promise<SwarmPlan> {
  const epsilon = positiveNumber('epsilon', options.epsilon)
  const noise = positiveNumber('noise', options.noise)
  if (epsilon === undefined) {
    const other = (['noise', 'noise-by', 'clip'] as const).find((name) => options[name])
    if (other !== undefined) throw usageError(`--${other} needs --epsilon`)
    return plan
  }
  const { defaultPrivacy, noiseFor, privacyUse } = await import('../../index.ts')
  const { rates, shape, delta } = defaultPrivacy
  const source = noiseSource(plan, options)
  const noisy = {
    ...plan,
    ...(source === undefined ? rates : await summedRates(plan, source, options)),
    shape,
  }
  const hiding = { ...(source && { noiseBy: source }), ...clipOf(options.clip, source) }
  const { noise: _, ...use } = privacyUse(
    { ...noisy, privacy: { ...hiding, noise: 1 } },
    noisy.rounds,
  )
  const budget = { epsilon, delta }
  const privacy = { ...budget, ...hiding, noise: noise ?? noiseFor(use, budget) }
  return { ...noisy, privacy }
}

/** Workers that hide their updates from the coordinator can share the noise. */
function noiseSource(plan: SwarmPlan, options: PrivacyOptionValues): NoiseSource | undefined {
  const name = choiceOf('noise-by', options['noise-by'] ?? 'workers', noiseNames)
  if (name === 'workers' && !options.private) return undefined
  if ((plan.strategy ?? plan.proximal) !== undefined)
    throw usageError('this noise belongs to the mean of all gradients; leave out --strategy')
  return name === 'workers' ? 'members' : name
}

async function summedRates(
  plan: SwarmPlan,
  source: NoiseSource,
  options: PrivacyOptionValues,
): Promise<Partial<SwarmPlan>> {
  const { defaultSummedPrivacy } = await import('../../index.ts')
  const { rates, learningRateLast } = defaultSummedPrivacy
  const rounds = options.rounds === undefined ? defaultSummedPrivacy.rounds : plan.rounds
  const epochs = source === 'tree' && options.epochs !== undefined ? plan.epochs : 1
  return { ...rates, rounds, epochs, learningRateDecay: learningRateLast ** (1 / rounds) }
}

function clipOf(
  text: string | undefined,
  source: NoiseSource | undefined,
): Pick<PlanPrivacy, 'clip' | 'isClipAdaptive'> {
  if (text !== 'adaptive') return { clip: positiveNumber('clip', text) ?? 1 }
  if (source !== undefined) return { clip: 1, isClipAdaptive: true }
  throw usageError('--clip adaptive needs --private or --noise-by coordinator')
}

export function positiveNumber(name: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined
  const value = /^\d{1,4}(\.\d{1,6})?$/.test(text) ? Number(text) : 0
  if (value > 0) return value
  throw usageError(
    `--${name} ${JSON.stringify(text.slice(0, 40))} is not a number above 0, such as 8`,
  )
}

export function choiceOf<Name>(option: string, text: string, names: readonly Name[]): Name {
  const name = names.find((one) => one === text)
  if (name !== undefined) return name
  const shown = JSON.stringify(text.slice(0, 40))
  throw usageError(`unknown --${option} ${shown}; use one of ${names.join(', ')}`)
}

export function refuseConflicts(...plan: Parameters<typeof conflictIn>): void {
  const conflict = conflictIn(...plan)
  if (conflict !== undefined) throw usageError(conflict)
}
