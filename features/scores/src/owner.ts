// The owner's side: one committed model, and the proofs that each peer may still ask for. A proof is paid on the disk before it
// is computed, so that neither a crash nor calls at the same time get more.

import { describeError, hexEncode, type Logger, Mutex } from '@myelin/base'
import { readSchema } from '@myelin/learning/scoring'
import type { TableModel } from '@myelin/learning/tables'
import { callForm, encodeJson, type Offer, type Proved, type Refusal, readJson } from './calls.ts'
import { scoreError } from './errors.ts'
import { challengersMax, proofsMax, queueMax } from './limits.ts'
import {
  type Allowances,
  type CommittedModel,
  readAllowances,
  readModel,
  type StorePlace,
  saveAllowances,
  saveModel,
} from './model-store.ts'
import type { ScoreWorker } from './proving/worker.ts'
import { commitmentOf, quantiseModel } from './quantise.ts'
import { areWords } from './statement.ts'

/** The model of an owner. */
export interface ModelCommitment {
  /** 64 hexadecimal digits that name the weights and the columns, and reveal no weight. */
  readonly commitment: string
  /** The proofs that each peer may still ask for, by agent id. */
  readonly allowances: Readonly<Record<string, number>>
}

export interface OwnerParts extends StorePlace {
  newWorker(): ScoreWorker
  readonly logger: Logger
  /** The folder for compiled keys. */
  readonly cache: string | undefined
}

/** Below the size of the field. */
const saltBytes = 31

export class Owner implements AsyncDisposable {
  /** Why the last proof has failed. */
  failure: string | undefined
  readonly #parts: OwnerParts
  readonly #prover: ScoreWorker
  readonly #asking = new Set<string>()
  #model: CommittedModel | undefined
  #allowances: Allowances = new Map()
  readonly #changeMutex = new Mutex()
  readonly #proofMutex = new Mutex()

  private constructor(parts: OwnerParts) {
    this.#parts = parts
    this.#prover = parts.newWorker()
  }

  static async open(parts: OwnerParts): Promise<Owner> {
    const owner = new Owner(parts)
    owner.#model = await readModel(parts)
    owner.#allowances = await readAllowances(parts.store, owner.#model?.commitment)
    return owner
  }

  get status(): ModelCommitment | undefined {
    const allowances = Object.fromEntries(this.#allowances)
    return this.#model && { commitment: this.#model.commitment, allowances }
  }

  /** The same model keeps its salt, and so its commitment and its allowances. */
  async commit(given: TableModel, replaces: boolean): Promise<ModelCommitment> {
    const read = readSchema(given.schema)
    if (!read.ok) throw scoreError('SCORE_MODEL', `the model cannot be proved: ${read.fault}`)
    const weights = quantiseModel({ schema: read.value, network: given.network })
    const schema = JSON.stringify(read.value)
    return await this.#changeMutex.run(async () => {
      const old = this.#model
      if (old?.schema !== schema || old.weights.join() !== weights.join()) {
        if (old !== undefined && !replaces)
          throw scoreError(
            'SCORE_MODEL',
            `this agent has committed to another model, ${old.commitment}; --replace ends that commitment and its allowances`,
          )
        const salt = `${BigInt(`0x${hexEncode(this.#parts.random.fill(new Uint8Array(saltBytes)))}`)}`
        // The prover may be busy for minutes.
        await using worker = this.#parts.newWorker()
        const model = await worker.run('hashModel', { weights, salt })
        const made = { weights, salt, schema, model, commitment: commitmentOf(model, schema) }
        await saveModel(this.#parts, made)
        this.#model = made
        this.#allowances = new Map()
      }
      return this.status as ModelCommitment
    })
  }

  /** Sets what is left for the peer. */
  async allow(peer: string, proofs: number): Promise<ModelCommitment> {
    if (!Number.isInteger(proofs) || proofs < 0 || proofs > proofsMax)
      throw scoreError('SCORE_OPTION', `a peer may be allowed 0 to ${proofsMax} proofs`)
    return await this.#changeMutex.run(async () => {
      if (this.#model === undefined)
        throw scoreError('SCORE_MODEL', 'this agent has no model; run "myelin model commit FILE"')
      if (proofs > 0 && !this.#allowances.has(peer) && this.#allowances.size >= challengersMax)
        throw scoreError(
          'SCORE_OPTION',
          `${challengersMax} peers have proofs left; allow one of them 0`,
        )
      await this.#setAllowance(this.#model, peer, proofs)
      return this.status as ModelCommitment
    })
  }

  async answer(from: string, payload: unknown, signal: AbortSignal): Promise<Uint8Array> {
    return encodeJson(await this.#answer(from, payload, signal))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#changeMutex.settled()
    await this.#prover[Symbol.asyncDispose]()
  }

  async #answer(
    from: string,
    payload: unknown,
    signal: AbortSignal,
  ): Promise<Offer | Proved | Refusal> {
    const [model, proofsLeft] = [this.#model, this.#allowances.get(from)]
    if (model === undefined || proofsLeft === undefined) return { fault: 'not_allowed' }
    const call = readJson(payload, callForm)
    if (call === undefined) return { fault: 'call_malformed' }
    const { commitment, words } = call
    if (words === undefined) return { model: model.model, schema: model.schema, proofsLeft }
    if (!areWords(words)) return { fault: 'call_malformed' }
    if (this.#asking.has(from) || this.#asking.size >= queueMax) return { fault: 'busy' }
    this.#asking.add(from)
    try {
      const refusal = await this.#changeMutex.run(async (): Promise<Refusal | undefined> => {
        if (this.#model !== model || commitment !== model.commitment)
          return { fault: 'model_changed' }
        const left = this.#allowances.get(from)
        if (left === undefined) return { fault: 'not_allowed' }
        await this.#setAllowance(model, from, left - 1)
        return undefined
      })
      return refusal ?? (await this.#prove(model, words, { from, signal }))
    } finally {
      this.#asking.delete(from)
    }
  }

  /**
   * A proof that has begun is finished without its caller. The thread never gets the caller's signal, because an abort
   * would end it with the compiled circuit. So proofs wait here, where one can leave the queue.
   */
  async #prove(
    { weights, salt }: CommittedModel,
    words: readonly number[],
    { from, signal }: { readonly from: string; readonly signal: AbortSignal },
  ): Promise<Proved | Refusal> {
    const { logger, cache } = this.#parts
    const onProgress = (stage: string) => logger.log('info', 'score-proof', { peer: from, stage })
    const left = Promise.withResolvers<never>()
    const leave = () => left.reject(signal.reason)
    try {
      signal.throwIfAborted()
      signal.addEventListener('abort', leave)
      const turn = this.#proofMutex.run(() => {
        signal.throwIfAborted()
        signal.removeEventListener('abort', leave)
        return this.#prover.run('prove', { weights, salt, words, cache }, { onProgress })
      })
      const proved = await Promise.race([turn, left.promise])
      this.failure = undefined
      return proved
    } catch (error) {
      if (signal.aborted) return { fault: 'proof_failed' }
      this.failure = describeError(error)
      logger.log('warn', 'score-proof-failed', { peer: from, error: this.failure })
      return { fault: 'proof_failed' }
    } finally {
      signal.removeEventListener('abort', leave)
    }
  }

  async #setAllowance({ commitment }: CommittedModel, peer: string, proofs: number): Promise<void> {
    const next = new Map(this.#allowances).set(peer, proofs)
    if (proofs === 0) next.delete(peer)
    await saveAllowances(this.#parts.store, commitment, next)
    this.#allowances = next
  }
}
