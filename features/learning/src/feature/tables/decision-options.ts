// The options that move the decision between classes.

import { type OptionSpecs, type OptionValues, usageError } from '@myelin/command'
import { cleanText } from '@myelin/tables'
import type { Decision } from '../../tables/class-weights.ts'
import { classWeightMax } from '../../tables/limits.ts'

export const decisionOptions = {
  'class-weight': {
    kind: 'text',
    value: 'WEIGHTS',
    describes:
      'How much a missed row of each class costs: balanced, or a list such as yes=10,no=1.',
  },
  threshold: {
    kind: 'text',
    value: 'CLASS=P',
    describes: 'Of two classes, answer this one above the probability P, as in yes=0.1.',
  },
} as const satisfies OptionSpecs

type DecisionValues = Partial<OptionValues<typeof decisionOptions>>

export function decisionOf({
  threshold,
  'class-weight': list,
}: DecisionValues): Decision | undefined {
  if (threshold !== undefined) {
    if (list !== undefined)
      throw usageError('--threshold and --class-weight set the same; leave one out')
    const [label, probability] = pairOf(threshold)
    if (!isWeight((1 - probability) / probability))
      throw usageError('--threshold is a class and a probability between 0 and 1, such as yes=0.1')
    return { kind: 'threshold', label: label || undefined, probability }
  }
  if (list === undefined) return undefined
  if (list === 'balanced') return { kind: 'balanced' }
  const weights = list.split(',').map(pairOf)
  if (weights.every(([label, weight]) => label !== '' && isWeight(weight)))
    return { kind: 'weights', weights }
  throw usageError(
    `--class-weight is balanced, or classes with weights from ${1 / classWeightMax} to ${classWeightMax}, such as yes=10,no=1`,
  )
}

/** A class may contain the sign itself, as <=50K does. */
function pairOf(text: string): readonly [label: string, value: number] {
  const at = text.lastIndexOf('=')
  return [cleanText(text.slice(0, Math.max(0, at))), Number(text.slice(at + 1))]
}

function isWeight(weight: number): boolean {
  return weight >= 1 / classWeightMax && weight <= classWeightMax
}
