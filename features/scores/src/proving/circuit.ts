// The statement that is proved: "the committed model is right on at least `right` of these samples".
//
// Everything but the `Claim` is the prover's word, so each value is bound or checked here. The scores of all classes are the
// digits of one number, in base 2^24, so a sample needs one product for each input instead of one for each weight.

import type * as O1 from 'o1js'
import {
  biasInput,
  classesMax,
  inputMax,
  inputsMax,
  samplesPerProof,
  scoreBits,
} from '../limits.ts'
import {
  type Claim,
  chunks,
  scoreOffset,
  type Witness,
  weightCount,
  weightsPerClass,
  wordCount,
  wordsPerSample,
} from '../statement.ts'

type Field = O1.Field

export interface Circuit {
  commit(weights: readonly Field[], salt: Field): Field
  hashSamples(words: readonly Field[]): Field
  constrain(claim: Claim<Field>, salt: Field, witness: Witness<Field>): void
  fieldsOf(witness: Witness<number>): Witness<Field>
  readonly claimType: O1.Provable<Claim<Field>>
  readonly witnessType: O1.Provable<Witness<Field>>
  readonly program: {
    compile(options: { cache: O1.Cache }): Promise<{ verificationKey: { data: string } }>
    score(
      claim: Claim<Field>,
      salt: Field,
      witness: Witness<Field>,
    ): Promise<{ proof: { toJSON(): O1.JsonProof } }>
  }
}

/** Takes the library as an argument, because it is an optional package. */
export function circuitOf({
  Field,
  Gadgets,
  Poseidon,
  Provable,
  Struct,
  ZkProgram,
}: typeof O1): Circuit {
  const sum = (terms: readonly Field[]) => terms.reduce((all, one) => all.add(one), Field(0))
  /** The number with these digits, the lowest first. It has no others if each is in its range. */
  const join = (digits: readonly Field[], bits: number) =>
    sum(digits.map((digit, at) => digit.mul(1n << BigInt(at * bits))))
  const pack = (digits: readonly Field[], bits: number) =>
    chunks(digits, Math.floor(248 / bits)).map((chunk) => join(chunk, bits))
  const commit = (weights: readonly Field[], salt: Field) =>
    Poseidon.hash([salt, ...pack(weights, 8)])
  const hashSamples = (words: readonly Field[]) => Poseidon.hash(pack(words, 16))

  function constrain(claim: Claim<Field>, salt: Field, witness: Witness<Field>): void {
    const { weights, words } = witness
    for (const weight of weights) Gadgets.rangeCheck8(weight)
    commit(weights, salt).assertEquals(claim.model, 'another model')
    // The hash then fixes each word, and the verifier has kept those of inputs below 2^10.
    for (const word of words) Gadgets.rangeCheck16(word)
    hashSamples(words).assertEquals(claim.samples, 'other samples')

    const classes = chunks(weights, weightsPerClass)
    const columns = Array.from({ length: weightsPerClass }, (_, input) =>
      join(
        classes.map((ofClass) => ofClass[input]!),
        scoreBits,
      ).seal(),
    )
    const inputColumns = columns.slice(0, inputsMax)
    const start = join(Array(classesMax).fill(Field(scoreOffset)), scoreBits)
      .add(columns[inputsMax]!.mul(biasInput))
      .sub(sum(inputColumns).mul(inputMax))
      .seal()

    const lows = chunks(witness.scoresLow, classesMax)
    const highs = chunks(witness.scoresHigh, classesMax)
    const wins = chunks(witness.wins, classesMax)
    const counted = chunks(words, wordsPerSample).map((sample, at) => {
      const scores = lows[at]!.map((low, place) => scoreOf(low, highs[at]![place]!))
      const products = inputColumns.map((column, input) => column.mul(sample[input]!))
      start.add(sum(products)).assertEquals(join(scores, scoreBits), 'other scores')
      return isCounted(scores, wins[at]!, sample[inputsMax]!)
    })
    sum(counted).assertEquals(claim.right, 'another count')
  }

  function scoreOf(low: Field, high: Field): Field {
    Gadgets.rangeCheck16(low)
    Gadgets.rangeCheck8(high)
    return low.add(high.mul(2 ** 16)).seal()
  }

  /** 1 or 0. It can be 1 only if the label's score is above all others; a tie would make equal weights right everywhere. */
  function isCounted(scores: readonly Field[], wins: readonly Field[], label: Field): Field {
    for (const win of wins) win.assertBool()
    const counts = sum(wins).seal()
    counts.assertBool()
    sum(wins.map((win, place) => win.mul(place))).assertEquals(label.mul(counts), 'another label')
    const below = sum(wins.map((win, place) => win.mul(scores[place]!)))
      .sub(1)
      .seal()
    for (const [place, score] of scores.entries())
      Gadgets.rangeCheck32(below.sub(score).mul(counts).add(wins[place]!).seal())
    return counts
  }

  const fields = (length: number) => Provable.Array(Field, length)
  const claimType = Struct({ model: Field, samples: Field, right: Field })
  const witnessType = Struct({
    weights: fields(weightCount),
    words: fields(wordCount),
    scoresLow: fields(samplesPerProof * classesMax),
    scoresHigh: fields(samplesPerProof * classesMax),
    wins: fields(samplesPerProof * classesMax),
  })
  const program = ZkProgram({
    name: 'myelin-score-1',
    publicInput: claimType,
    methods: {
      score: {
        privateInputs: [Field, witnessType],
        method: async (claim: Claim<Field>, salt: Field, witness: Witness<Field>) =>
          constrain(claim, salt, witness),
      },
    },
  })
  // o1js takes numbers here, although its types name only bigints.
  const fieldsOf = (witness: Witness<number>) => witnessType.fromValue(witness as never)
  return { commit, hashSamples, constrain, fieldsOf, claimType, witnessType, program }
}
