// The bounds of proofs about a model. All but the last group shape the circuit, so a change needs a new verification key.

import { assert } from '@myelin/base'

/** Inputs of a model: one for a column of numbers, one more if it has gaps, and one for each category. */
export const inputsMax = 64
export const classesMax = 10
/** With the rest, this fills a circuit of 2^15 rows. One of the next size needs twice the memory. */
export const samplesPerProof = 100
/** A weight lies within plus and minus this, and is committed with `weightOffset` added, as a byte. */
export const weightMax = 127
export const weightOffset = 128
/** An input is counted in 32nds of its column's deviation, and is cut off at 16 deviations. */
export const inputSteps = 32
export const inputMax = 511
/** The bias is the weight of an input with this value, so it may be four times as large as the others. */
export const biasInput = 4 * inputSteps
/** The score of a class, with half of this range added, is a number of so many bits. */
export const scoreBits = 24

/** Of every proof of this circuit, in base64. */
export const proofChars = 29844
/** The columns of a model, as JSON. */
export const schemaBytesMax = 16_384
/** Of a call or an answer. Nothing longer is parsed. */
export const messageBytesMax = 36_000
/** Of one challenge. */
export const samplesMax = 10_000
/** Peers that may challenge, and the proofs that one may be granted at a time. */
export const challengersMax = 256
export const proofsMax = 1000
/** Proofs that run or wait at the owner, each for another peer. */
export const queueMax = 4
/** A challenger waits this long for one proof, which may be the last in the queue of a slow machine. */
export const proofTimeoutMs = 20 * 60_000

assert(
  255 * (inputsMax * inputMax + biasInput) < 2 ** (scoreBits - 1),
  'no score may reach into that of the next class',
)
assert(classesMax * scoreBits < 254, 'the scores of all classes must fit one element of the field')
assert(samplesMax / samplesPerProof <= proofsMax, 'one grant must suffice for any challenge')
assert(Math.max(proofChars, 2 * schemaBytesMax) + 200 < messageBytesMax, 'answers must fit')
