// Everything that needs o1js. It runs in a thread, where only the native backend works: the other one takes each thread for
// one of its own pool.

import { importOptional } from '@myelin/base/optional'
import type * as O1 from 'o1js'
import type { Proved, VerifiedProof } from '../calls.ts'
import { scoreError } from '../errors.ts'
import { rightOf, witnessOf } from '../statement.ts'
import { type Circuit, circuitOf } from './circuit.ts'
import { keyCache } from './key-cache.ts'
import { verificationKey } from './verification-key.ts'

export type ProvingStage = 'compiling' | 'proving'

export interface Secret {
  readonly weights: readonly number[]
  /** In decimal. */
  readonly salt: string
}

type Words = { readonly words: readonly number[] }

export type ScoreTasks = ReturnType<typeof scoreTasks>

export function scoreTasks() {
  let loaded: { readonly o1: typeof O1; readonly circuit: Circuit } | undefined
  let isCompiled = false

  async function load() {
    if (loaded !== undefined) return loaded
    const o1 = await importOptional('scores', importO1)
    o1.setBackend('native')
    loaded = { o1, circuit: circuitOf(o1) }
    return loaded
  }

  async function start() {
    const all = await load()
    await all.o1.initializeBindings().catch((error: Error) => {
      const what = `o1js has no native code here (${error.message.split('\n')[0]})`
      throw scoreError(
        'SCORE_BACKEND',
        `${what}; it has for Linux and macOS, unless npm omits optional packages`,
      )
    })
    return all
  }

  return {
    /** Fails as `verify` would, before a proof is spent. */
    start: async () => void (await start()),

    async hashModel({ weights, salt }: Secret): Promise<string> {
      const { o1, circuit } = await load()
      return circuit
        .commit(
          weights.map((one) => o1.Field(one)),
          o1.Field(salt),
        )
        .toString()
    },

    async prove(
      order: Secret & Words & { readonly cache: string | undefined },
      report: (stage: ProvingStage) => void,
    ): Promise<Proved> {
      report(isCompiled ? 'proving' : 'compiling')
      const { o1, circuit } = await start()
      if (!isCompiled) {
        const compiled = await circuit.program.compile({ cache: keyCache(order.cache) })
        if (compiled.verificationKey.data !== verificationKey)
          throw scoreError(
            'SCORE_BACKEND',
            'this o1js compiles another circuit than verifiers expect; run: myelin install scores',
          )
        isCompiled = true
        report('proving')
      }
      const plain = witnessOf(order.weights, order.words)
      const [witness, salt] = [circuit.fieldsOf(plain), o1.Field(order.salt)]
      const right = rightOf(plain)
      const claim = {
        model: circuit.commit(witness.weights, salt),
        samples: circuit.hashSamples(witness.words),
        right: o1.Field(right),
      }
      const { proof } = await circuit.program.score(claim, salt, witness).catch(() => {
        // The message of o1js may quote values of the witness.
        throw scoreError(
          'SCORE_BACKEND',
          'o1js could not compute a proof; check that 2 GB of memory are free',
        )
      })
      return { right, proof: proof.toJSON().proof }
    },

    /** Makes the claim from the verifier's own samples. Undefined unless the proof shows it. */
    async verify({
      model,
      words,
      right,
      proof,
    }: Proved & Words & { readonly model: string }): Promise<VerifiedProof | undefined> {
      const { o1, circuit } = await start()
      const samples = circuit.hashSamples(words.map((one) => o1.Field(one))).toString()
      const publicInput = [model, samples, `${right}`]
      const whole = { publicInput, publicOutput: [], maxProofsVerified: 0 as const, proof }
      // It throws for numbers outside the field.
      return (await o1.verify(whole, verificationKey).catch(() => false)) ? whole : undefined
    },
  }
}

/** It loads an add-on from its own folder, so the parameter hides it from bundlers. */
function importO1(specifier = 'o1js'): Promise<typeof O1> {
  return import(/* webpackIgnore: true */ /* @vite-ignore */ specifier)
}
