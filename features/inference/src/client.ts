// Asks a peer's model about rows that the peer cannot read. The rows are preprocessed here, by the schema of the model.

import { hexEncode, Mutex } from '@myelin/base'
import { checkOptions, is, type OptionRules } from '@myelin/base/options'
import { systemClock, systemRandom } from '@myelin/base/system'
import { refuseInFipsMode } from '@myelin/crypto'
import type { Agent, PeerTarget } from '@myelin/fabric'
import { predictBy, refusal, type Scorer } from '@myelin/learning/scoring'
import {
  type PredictedBatch,
  type Prediction,
  type PredictOptions,
  type Table,
  tableOfRows,
} from '@myelin/learning/tables'
import { anonymousCallerOf, type Visitor } from './anonymous-caller.ts'
import {
  type Calling,
  call,
  callerOf,
  type InferenceCaller,
  invalidAnswer,
  unavailable,
} from './caller.ts'
import { rowsOf } from './ckks/layout.ts'
import { frameAnswer } from './ckks/seal-form.ts'
import { InferenceError } from './errors.ts'
import { uploadKeys } from './key-upload.ts'
import { farewellMs, uploadsMax } from './limits.ts'
import {
  type ClientRequest,
  clientIdBytes,
  type Description,
  decodeDescription,
  encodeRequest,
} from './protocol.ts'
import { type CkksThread, ckksThread } from './thread.ts'

/** Options of `openEncrypted`. */
export interface EncryptedOptions {
  /** How long each request may take, with its repeats while the server is busy or away. The default is 60 s. */
  readonly timeoutMs?: number | undefined
  readonly signal?: AbortSignal | undefined
}

/** The model of a peer, with one secret key for all that you ask it. Dispose it, so that the peer deletes your keys. */
export interface EncryptedModel extends AsyncDisposable {
  readonly description: Description
  /**
   * Does what `predict` of `myelin/tables` does. It reads the table twice: nothing is sent unless the model can take
   * every row. Throws `LEARNING_DATASET_INVALID` for a row that is too far from those of the training. After
   * `INFERENCE_ANSWER_INVALID` the key is deleted, and every later call throws that error too.
   */
  predict(table: Table, options?: PredictOptions): AsyncGenerator<PredictedBatch>
}

const askEncryptedRules: OptionRules<EncryptedOptions & { readonly hasProbabilities?: boolean }> = {
  timeoutMs: is.number,
  signal: is.signal,
  hasProbabilities: is.flag,
}

/** Returns what `predictRows` of `myelin/tables` returns for the model that the peer serves. Each call makes new keys. */
export async function askEncrypted(
  agent: Pick<Agent, 'request' | 'types'>,
  peer: PeerTarget,
  rows: Iterable<object>,
  options: EncryptedOptions & { readonly hasProbabilities?: boolean } = {},
): Promise<Prediction[]> {
  checkOptions('askEncrypted', options, askEncryptedRules)
  return await askThrough(callerOf(agent, peer), rows, options)
}

/** Does the same in an anonymous visit, so that the peer learns only that you have the capability `forward-propagation`. */
export async function askAnonymously(
  agent: Visitor,
  peer: PeerTarget,
  rows: Iterable<object>,
  options: EncryptedOptions & { readonly hasProbabilities?: boolean } = {},
): Promise<Prediction[]> {
  checkOptions('askAnonymously', options, askEncryptedRules)
  await using caller = anonymousCallerOf(agent, peer)
  return await askThrough(caller, rows, options)
}

async function askThrough(
  caller: InferenceCaller,
  rows: Iterable<object>,
  { timeoutMs, signal, hasProbabilities = false }: EncryptedOptions & PredictOptions,
): Promise<Prediction[]> {
  const objects = [...rows]
  if (objects.length === 0) return []
  await using model = await openEncrypted(caller, { timeoutMs, signal })
  const options = { signal, hasProbabilities }
  const all: Prediction[] = []
  for await (const { predictions } of model.predict(tableOfRows('rows', objects), options))
    for (const one of predictions) all.push(one)
  return all
}

/** Gets the description of the model. Throws `INFERENCE_UNAVAILABLE` if the peer serves none. */
export async function openEncrypted(
  caller: InferenceCaller,
  options: EncryptedOptions = {},
): Promise<EncryptedModel> {
  checkOptions('openEncrypted', options, { timeoutMs: is.number, signal: is.signal })
  const { timeoutMs, signal } = options
  return await ModelClient.open({ caller, clock: systemClock, timeoutMs, signal })
}

export class ModelClient implements EncryptedModel {
  readonly description: Description
  readonly #calling: Calling
  readonly #thread: CkksThread
  readonly #id = hexEncode(systemRandom.fill(new Uint8Array(clientIdBytes)))
  /** Queries take turns, so that the keys are sent once for all of them. */
  readonly #queryMutex = new Mutex()
  #hasSentKeys = false
  #isRetired = false

  static async open(calling: Calling, start = ckksThread): Promise<ModelClient> {
    refuseInFipsMode('encrypted inference')
    const body = await call(calling, { kind: 'describe' })
    const read = decodeDescription(body ?? new Uint8Array(0))
    if (!read.ok) throw invalidAnswer(`it describes a model, but ${read.fault}`)
    return new ModelClient(read.value, calling, start({ layout: read.value.layout }))
  }

  private constructor(description: Description, calling: Calling, thread: CkksThread) {
    this.description = description
    this.#calling = calling
    this.#thread = thread
  }

  async *predict(table: Table, options: PredictOptions = {}): AsyncGenerator<PredictedBatch> {
    checkOptions('predict', options, {
      hasProbabilities: is.flag,
      signal: is.signal,
      keepsTexts: is.flag,
    })
    const { schema, layout } = this.description
    const signal = AbortSignal.any(
      [this.#calling.signal, options.signal].filter((one) => one !== undefined),
    )
    const scorer = (
      score: (inputs: Float32Array, rows: number) => ReturnType<Scorer['score']>,
    ): Scorer => ({
      schema,
      rowsAtOnce: rowsOf(layout),
      score: (all, rows, lines) => {
        const inputs = all.slice(0, rows * layout.inputs)
        this.#requireRange(inputs, table.name, lines)
        return score(inputs, rows)
      },
    })
    // A server that saw where a client stops would learn which row is out of the range that it has chosen.
    const check = scorer((_, rows) => new Float32Array(rows * layout.outputs))
    for await (const _ of predictBy(check, table, { ...options, signal }));
    const ask = scorer((inputs, rows) =>
      this.#queryMutex.run(() => this.#score(inputs, rows, { ...this.#calling, signal })),
    )
    yield* predictBy(ask, table, { ...options, signal })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#thread[Symbol.asyncDispose]()
    if (!this.#hasSentKeys) return
    this.#hasSentKeys = false
    const request = encodeRequest(this.#request('forget', new Uint8Array(0)))
    // Keys that stay behind expire.
    await this.#calling.caller(request, { timeoutMs: farewellMs }).catch(() => {})
  }

  #requireRange(inputs: Float32Array, name: string, lines: readonly number[]): void {
    const { layout, normMax } = this.description
    for (const [row, line] of lines.entries()) {
      const norm = Math.hypot(...inputs.subarray(row * layout.inputs, (row + 1) * layout.inputs))
      if (norm <= normMax) continue
      const fault = `the row is at least ${Math.floor(norm * 10) / 10} standard deviations from the mean of the training, and this model takes at most ${normMax} when encrypted`
      throw refusal({ name, line }, `${fault}. Check its numbers, or leave it out.`)
    }
  }

  /**
   * A server can craft an answer that is valid only if a guess about the key is right. Each query after an invalid
   * answer would give it another guess, so the first one ends the thread with the key.
   */
  async #score(inputs: Float32Array, rows: number, calling: Calling): Promise<Float32Array> {
    if (this.#isRetired)
      throw invalidAnswer('an earlier one was invalid, so the key is retired; use another server')
    try {
      return await this.#query(inputs, rows, calling)
    } catch (error) {
      if (error instanceof InferenceError && error.code === 'INFERENCE_ANSWER_INVALID') {
        this.#isRetired = true
        await this.#thread[Symbol.asyncDispose]()
      }
      throw error
    }
  }

  /** The thread gets no signal, because an abort would end it with the secret key. */
  async #query(inputs: Float32Array, rows: number, calling: Calling): Promise<Float32Array> {
    const query = this.#request('query', await this.#thread.run('encrypt', inputs))
    let answer = this.#hasSentKeys ? await call(calling, query) : undefined
    for (let uploads = 0; answer === undefined; uploads += 1) {
      if (uploads === uploadsMax) throw unavailable('the peer forgets every key; ask again later')
      if (await this.#sendKeys(calling)) answer = await call(calling, query)
    }
    const framed = frameAnswer(this.description.layout, answer)
    const scores = framed && (await this.#thread.run('decrypt', { answer: framed, rows }))
    if (scores === undefined) throw invalidAnswer('it is no ciphertext of scores')
    return scores
  }

  /** Returns false if the server has forgotten the first keys before it had the last. */
  async #sendKeys(calling: Calling): Promise<boolean> {
    return await uploadKeys(this.#thread, this.description.layout, async (part, key) => {
      this.#hasSentKeys = true
      return (await call(calling, this.#request('key', key, part))) !== undefined
    })
  }

  #request(kind: ClientRequest['kind'], body: Uint8Array, part = 0): ClientRequest {
    return { kind, part, body, model: this.description.model, client: this.#id }
  }
}
