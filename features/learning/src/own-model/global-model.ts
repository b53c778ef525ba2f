// The weights that a training has reached. They exist once, as the file that workers get. For a large model, a thread
// shares that memory and does all arithmetic, so that the coordinator goes on answering.

import { MyelinError } from '@myelin/base'
import { WorkThread } from '@myelin/base/work'
import { Sha256Prefix } from '@myelin/crypto'
import { demand } from '../errors.ts'
import { modelSmallBytesMax } from '../limits.ts'
import { inTurns, type LongWork, type Turns } from '../secure-aggregation/long-work.ts'
import { decodeSafetensors, safetensorsParts } from '../tensors/safetensors.ts'
import { frozenKey, trainedPart } from './frozen.ts'
import type { Tensors } from './model.ts'
import {
  type ArithmeticData,
  type CountedUpdate,
  type ModelArithmetic,
  type ModelVersion,
  modelArithmetic,
  type Verdict,
} from './model-arithmetic.ts'
import type { ModelPlan } from './model-events.ts'

type Metadata = Readonly<Record<string, string>>

export class GlobalModel implements AsyncDisposable {
  /** Both change in place with each round. */
  file: Uint8Array
  tensors: Tensors
  /** Good after `open`. */
  version: ModelVersion = { hash: '', copies: [] }
  isClosed = false
  readonly #plan: ArithmeticData['plan']
  readonly #metadata: Metadata
  #thread: WorkThread<ModelArithmetic> | undefined
  #here: ModelArithmetic | undefined
  #hashed: Sha256Prefix | undefined

  /** Copies the tensors. */
  constructor(first: Tensors, plan: ModelPlan) {
    const { rule, strategy, serverRate, privacy, ties, weightMax, frozen = [] } = plan
    const needed = { rule, strategy, serverRate, privacy, ties, weightMax, frozen }
    this.#plan = needed as ArithmeticData['plan']
    this.#metadata = frozen.length === 0 ? {} : { [frozenKey]: JSON.stringify(frozen) }
    ;[this.file, this.tensors] = fileOf(first, this.#metadata)
  }

  /** The tensors that are not frozen. */
  get trained(): Tensors {
    return trainedPart(this.tensors, new Set(this.#plan.frozen))
  }

  /** Call it before all else, and again after it was disposed. `stored` replaces the first weights. */
  async open(stored: Tensors | undefined): Promise<void> {
    this.isClosed = false
    this.#hashed = undefined
    if (stored !== undefined) [this.file, this.tensors] = fileOf(stored, this.#metadata, this.file)
    const workerData = { file: this.file, plan: this.#plan }
    try {
      if (this.file.length > modelSmallBytesMax) {
        // A bundle for a web page has no such export.
        const { startThread } = await import('@myelin/base/system')
        const start = () => startThread('model-thread', import.meta.url, { workerData })
        this.#thread = new WorkThread(start)
        this.version = await this.#thread.run('describe', undefined)
        return
      }
    } catch (error) {
      // A program's own bundle lacks the module of the thread.
      if (!(error instanceof MyelinError && error.code === 'BASE_PACKAGE')) throw error
    }
    this.#here = modelArithmetic(workerData)
    this.version = this.#here.describe(undefined)
  }

  check(update: CountedUpdate): Promise<Verdict> {
    return this.#run('check', update)
  }

  /** `memory` holds the updates, and may be empty afterwards. */
  async combine(updates: readonly CountedUpdate[], memory?: ArrayBuffer[]): Promise<void> {
    this.version = await this.#run('combine', { updates, base: this.version.hash }, memory)
    this.#hashed = undefined
  }

  /** Resolves to a hash that has taken the file, for the digests of masked tasks. */
  async hashed(turns: Turns): Promise<Sha256Prefix> {
    this.#hashed ??= await inTurns(hashing(this.file), turns)
    return this.#hashed
  }

  /** Resolves to a copy of the file with these texts. */
  encode(metadata: Metadata): Promise<Uint8Array> {
    return this.#run('encode', metadata)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.isClosed = true
    await this.#thread?.[Symbol.asyncDispose]()
  }

  async #run<Name extends keyof ModelArithmetic>(
    task: Name,
    input: Parameters<ModelArithmetic[Name]>[0],
    transfer: ArrayBuffer[] = [],
  ): Promise<ReturnType<ModelArithmetic[Name]>> {
    if (this.#here === undefined) return await this.#thread!.run(task, input, { transfer })
    return this.#here[task](input as never) as ReturnType<ModelArithmetic[Name]>
  }
}

function* hashing(file: Uint8Array): LongWork<Sha256Prefix> {
  const hash = new Sha256Prefix()
  for (let at = 0; at < file.length; at += modelSmallBytesMax) {
    if (at > 0) yield
    hash.add(file.subarray(at, at + modelSmallBytesMax))
  }
  return hash
}

/** Writes the tensors to new memory, or to `spare` if that has their size. */
function fileOf(tensors: Tensors, metadata: Metadata, spare?: Uint8Array): [Uint8Array, Tensors] {
  const parts = safetensorsParts(Object.fromEntries(tensors), metadata)
  const bytes = parts.reduce((sum, { length }) => sum + length, 0)
  const Memory = bytes > modelSmallBytesMax ? SharedArrayBuffer : ArrayBuffer
  const file = spare?.length === bytes ? spare : new Uint8Array(new Memory(bytes))
  let at = 0
  for (const part of parts) {
    file.set(part, at)
    at += part.length
  }
  const read = decodeSafetensors(file)
  const mend = 'the weights do not fill their shapes; make the model with modelFromFile'
  demand(read.ok, 'LEARNING_WEIGHTS_INVALID', mend)
  return [file, read.value]
}
