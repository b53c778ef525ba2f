// Class weights and thresholds move the decision and leave the probabilities alone: the class with the highest
// product of weight and probability wins. That is the rule with the least weighted error, and it needs no rows.

import { shown } from '@myelin/tables'
import { demand } from '../errors.ts'
import { keyOf, type TargetColumn } from './schema.ts'
import type { TableModel } from './table-model.ts'

/** What a user has said about the decision. */
export type Decision =
  | { readonly kind: 'balanced' }
  | {
      readonly kind: 'weights'
      readonly weights: readonly (readonly [label: string, weight: number])[]
    }
  /** Without a label, it is that of the second class. */
  | { readonly kind: 'threshold'; readonly label: string | undefined; readonly probability: number }

const code = 'LEARNING_OPTION_INVALID'

/** `counts` has the rows of each class, which only `balanced` needs. */
export function weightsFor(
  target: TargetColumn,
  decision: Decision,
  counts: readonly number[] = [],
): number[] {
  const option = decision.kind === 'threshold' ? '--threshold' : '--class-weight'
  demand(target.kind === 'classes', code, `${shown(target.name)} is a number; leave out ${option}`)
  const { classes } = target
  const placeOf = (label: string): number => {
    const place = classes.map(keyOf).indexOf(keyOf(label))
    const some = classes.slice(0, 20).map(shown).join(', ')
    demand(place >= 0, code, `${option} names ${shown(label)}, but the classes are ${some}`)
    return place
  }
  if (decision.kind === 'balanced') {
    const mean = counts.reduce((sum, count) => sum + count, 0) / classes.length
    return counts.map((count) => mean / count)
  }
  const weights = classes.map(() => 1)
  if (decision.kind === 'weights') {
    for (const [label, weight] of decision.weights) weights[placeOf(label)] = weight
    return weights
  }
  demand(classes.length === 2, code, '--threshold needs two classes; train with --class-weight')
  const { label = classes[1]!, probability } = decision
  return weights.with(placeOf(label), (1 - probability) / probability)
}

/** What the weights add to each output. */
export function shiftsOf(target: TargetColumn): number[] {
  return target.kind === 'classes'
    ? target.classes.map((_, at) => Math.log(target.weights?.[at] ?? 1))
    : [0]
}

/** Returns the weights of a network with the shifts added to its last biases, or taken from them. */
export function shifted(weights: Float32Array, target: TargetColumn, sign: 1 | -1): Float32Array {
  const shifts = shiftsOf(target)
  const first = weights.length - shifts.length
  return weights.map((weight, at) => (at < first ? weight : weight + sign * shifts[at - first]!))
}

/** Replaces the decision that a model was trained with. */
export function withDecision(model: TableModel, decision: Decision): TableModel {
  const { schema, network } = model
  const target = { ...schema.target, weights: weightsFor(schema.target, decision) }
  const weights = shifted(shifted(network.weights, schema.target, -1), target, 1)
  return { ...model, schema: { ...schema, target }, network: { ...network, weights } }
}
