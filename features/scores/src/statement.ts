// What a proof is about, as plain numbers: the weights, the samples, and the values that the circuit asks of the prover. Pure.

import { biasInput, classesMax, inputMax, inputsMax, samplesPerProof, scoreBits } from './limits.ts'

/** The weights of a class, of which the last is its bias. */
export const weightsPerClass = inputsMax + 1
/** The inputs of a sample with `inputMax` added, and then its label. */
export const wordsPerSample = inputsMax + 1
export const weightCount = classesMax * weightsPerClass
export const wordCount = samplesPerProof * wordsPerSample
export const scoreOffset = 2 ** (scoreBits - 1)
/** The label of a sample on which no model is right: it fills a proof, or has a class that the model does not know. */
export const noClass = classesMax

export interface Sample {
  /** At most `inputsMax` whole numbers within plus and minus `inputMax`. */
  readonly inputs: readonly number[]
  readonly label: number
}

/** The public inputs of a proof, in this order. */
export interface Claim<Value> {
  /** Poseidon of the salt and the weights. */
  readonly model: Value
  /** Poseidon of the words. */
  readonly samples: Value
  readonly right: Value
}

/** The private inputs besides the salt. Each list of lists is flat. */
export interface Witness<Value> {
  /** Bytes, by class. */
  readonly weights: Value[]
  /** Numbers of 16 bits, by sample. */
  readonly words: Value[]
  /** By sample and class, with `scoreOffset` added: the lower 16 bits, and the upper 8. */
  readonly scoresLow: Value[]
  readonly scoresHigh: Value[]
  /** By sample and class: 1 for the label of a sample that is counted. */
  readonly wins: Value[]
}

/** The words of one proof, for at most `samplesPerProof` samples. */
export function wordsOf(samples: readonly Sample[]): number[] {
  return Array.from({ length: samplesPerProof }, (_, at) => samples[at]).flatMap((sample) => [
    ...Array.from({ length: inputsMax }, (_, input) => (sample?.inputs[input] ?? 0) + inputMax),
    sample?.label ?? noClass,
  ])
}

/** Whether `wordsOf` could have written these. */
export function areWords(words: readonly number[]): boolean {
  const maxAt = (at: number) => (at % wordsPerSample === inputsMax ? noClass : 2 * inputMax)
  return words.length === wordCount && words.every((word, at) => word <= maxAt(at))
}

/** Runs the model. A sample is counted if the score of its label is above all others. */
export function witnessOf(weights: readonly number[], words: readonly number[]): Witness<number> {
  const classes = chunks(weights, weightsPerClass)
  const all = chunks(words, wordsPerSample).map((sample) => {
    const inputs = sample.map((word, at) => (at === inputsMax ? biasInput : word - inputMax))
    const scores = classes.map((ofClass) =>
      ofClass.reduce((sum, weight, at) => sum + weight * inputs[at]!, scoreOffset),
    )
    const isAboveAll = (own: number) => scores.filter((score) => score >= own).length === 1
    const wins = scores.map((own, place) => Number(place === sample[inputsMax] && isAboveAll(own)))
    return { scores, wins }
  })
  const scores = all.flatMap((one) => one.scores)
  return {
    weights: [...weights],
    words: [...words],
    scoresLow: scores.map((score) => score & 0xffff),
    scoresHigh: scores.map((score) => score >> 16),
    wins: all.flatMap((one) => one.wins),
  }
}

export function rightOf({ wins }: Witness<number>): number {
  return wins.reduce((sum, win) => sum + win)
}

export function chunks<Item>(items: readonly Item[], size: number): Item[][] {
  return Array.from({ length: Math.ceil(items.length / size) }, (_, at) =>
    items.slice(at * size, (at + 1) * size),
  )
}
