// Turns a linear model and its inputs into the whole numbers of statement.ts, and names a model by its commitment. Pure.

import { err, hexEncode, ok, type Result, utf8Encode, utf8Length } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { inputCount, outputCount } from '@myelin/learning/scoring'
import type { TableModel, TableSchema } from '@myelin/learning/tables'
import { scoreError } from './errors.ts'
import {
  biasInput,
  classesMax,
  inputMax,
  inputSteps,
  inputsMax,
  schemaBytesMax,
  weightMax,
  weightOffset,
} from './limits.ts'
import { weightsPerClass } from './statement.ts'

/** The fault is a sentence that begins with "it". */
export function fitting(schema: TableSchema): Result<TableSchema, string> {
  const [inputs, classes] = [inputCount(schema), outputCount(schema)]
  if (schema.target.kind !== 'classes')
    return err('it predicts a number, and proofs are about classes')
  if (classes < 2 || classes > classesMax)
    return err(`it has ${classes} classes, and proofs take 2 to ${classesMax}`)
  if (inputs > inputsMax)
    return err(
      `it has ${inputs} inputs, and proofs take at most ${inputsMax}; each category is one, so leave columns out with --ignore`,
    )
  if (utf8Length(JSON.stringify(schema)) > schemaBytesMax)
    return err(`its columns and categories take over ${schemaBytesMax} bytes; shorten their names`)
  return ok(schema)
}

/** Returns the bytes that are committed, by class. Throws `SCORE_MODEL`. */
export function quantiseModel({
  schema,
  network: { shape, weights, model },
}: TableModel): number[] {
  const refusal = (fault: string) =>
    scoreError('SCORE_MODEL', `the model cannot be proved: ${fault}`)
  const fits = fitting(schema)
  if (!fits.ok) throw refusal(fits.fault)
  const [inputs, classes] = [inputCount(schema), outputCount(schema)]
  if (model !== undefined || shape.length !== 2)
    throw refusal(
      `it has hidden layers, and proofs take linear models of at most ${inputsMax} inputs and ${classesMax} classes; train with --activation none`,
    )
  if (weights.length !== (inputs + 1) * classes || !weights.every(Number.isFinite))
    throw refusal('its weights do not fit its columns, or are not finite')
  // Taking the same from all classes changes no prediction, and leaves more bits for their differences.
  const rows = Array.from({ length: inputs + 1 }, (_, input) => {
    const row = [...weights.subarray(input * classes, (input + 1) * classes)]
    const middle = (Math.min(...row) + Math.max(...row)) / 2
    return row.map((weight) => (weight - middle) * (input < inputs ? 1 : inputSteps / biasInput))
  })
  const largest = Math.max(Number.MIN_VALUE, ...rows.flat().map(Math.abs))
  const byteOf = (weight = 0) => weightOffset + Math.round((weight / largest) * weightMax)
  // A class that the model lacks is its first one with a lower bias, so it never wins or ties.
  return Array.from({ length: classesMax * weightsPerClass }, (_, at) => {
    const [place, input] = [Math.floor(at / weightsPerClass), at % weightsPerClass]
    const from = place < classes ? place : 0
    if (input === inputsMax) return byteOf(rows[inputs]![from]) - (place < classes ? 0 : 1)
    return byteOf(input < inputs ? rows[input]![from] : 0)
  })
}

export function quantiseInput(value: number): number {
  return Math.max(-inputMax, Math.min(inputMax, Math.round(value * inputSteps)))
}

/** Binds the columns, too: other means or another order of classes make another model of the same weights. */
export function commitmentOf(weightsHash: string, schemaJson: string): string {
  return hexEncode(sha256(utf8Encode(`myelin score 1\n${weightsHash}\n${schemaJson}`)))
}
