// How the answers of a masked sum arrive: in one message, in pieces or in a stream.

import { emptyBytes, hexDecode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import type { AgentId } from '@myelin/identity'
import type { Coordination } from '@myelin/wire'
import type { Questions } from '../coordination/questions.ts'
import type { ArrivingFile } from '../transfer/arriving-file.ts'
import { hidingActions } from './hiding.ts'
import { ModelPieces, pieceActions } from './model-pieces.ts'
import type { UploadTerms } from './model-transfers.ts'

const sparesMax = 3

interface UploadParts {
  readonly questions: Questions
  /** The words of a vector. */
  readonly words: number
  /** What a worker has sent in a stream. */
  readonly takeUpload: (worker: AgentId) => ArrivingFile | undefined
  /** The memory of vectors that have been added. New memory costs more time than adding one. */
  readonly spares: Uint8Array[]
}

export class MaskedUploads {
  readonly #parts: UploadParts
  readonly #pieces: ModelPieces
  /** The hash by which its worker has named each vector that came in a stream. */
  readonly #streamed = new WeakMap<Uint8Array, string>()

  constructor(parts: UploadParts) {
    this.#parts = parts
    this.#pieces = new ModelPieces(emptyBytes, parts.words / 2)
  }

  /** Takes an answer of a worker, or a piece of it. */
  answer(worker: AgentId, question: Coordination): Coordination {
    const { questions } = this.#parts
    const { action, body } = question
    if (questions.taskOf(worker) === undefined) return { action: 'too-late', body: emptyBytes }
    if (pieceActions.includes(action)) return this.#pieces.answer(worker, question)
    if (action === hidingActions.answer) questions.take(worker, this.#bytesOf(worker, body))
    return { action: 'accepted', body: emptyBytes }
  }

  uploadOf(worker: AgentId, taskId: string): UploadTerms | undefined {
    const { questions, spares } = this.#parts
    const terms = { bytesMax: this.#pieces.bytesMax, base: emptyBytes, diskFor: () => undefined }
    const spareFor = (bytes: number) => (spares.at(-1)?.length === bytes ? spares.pop() : undefined)
    return questions.taskOf(worker) === taskId ? { ...terms, spareFor } : undefined
  }

  forget(worker: AgentId): void {
    this.#pieces.forget(worker)
  }

  commitmentTo(vector: Uint8Array): Uint8Array {
    const hash = this.#streamed.get(vector)
    return hash === undefined ? sha256(vector) : (hexDecode(hash) ?? emptyBytes)
  }

  /** Only a stream gives memory that nothing else uses. */
  recycle(vector: Uint8Array): void {
    const { spares } = this.#parts
    if (this.#streamed.has(vector) && spares.push(vector) > sparesMax) spares.shift()
  }

  #bytesOf(worker: AgentId, body: Uint8Array): Uint8Array {
    const upload = body.length === 0 ? this.#parts.takeUpload(worker) : undefined
    if (!(upload?.stored instanceof Uint8Array))
      return this.#pieces.take(worker, new Uint8Array(body))
    this.#streamed.set(upload.stored, upload.hash)
    return upload.stored
  }
}
