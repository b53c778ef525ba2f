// For workers without streams, weights that do not fit one message travel in pieces, as `coordination` requests whose
// `term` is a place in the file.
//
//   get-piece   is answered with `piece` and the bytes from that place. The task has the parameter `modelBytes`.
//   put-piece   carries the next bytes of an update, and is answered with `stored`. The update itself has the rest.

import { concatBytes, emptyBytes } from '@myelin/base'
import { Refusal } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { Coordination } from '@myelin/wire'
import { modelPieceBytes } from '../limits.ts'

export const pieceActions: readonly string[] = ['get-piece', 'put-piece']

/** The pieces of one step. */
export class ModelPieces {
  readonly #file: Uint8Array
  readonly bytesMax: number
  readonly #uploads = new Map<AgentId, { readonly pieces: Uint8Array[]; bytes: number }>()

  constructor(file: Uint8Array, weights: number) {
    this.#file = file
    // A worker may send each weight as a double, and write a longer header.
    this.bytesMax = file.length + 8 * weights + modelPieceBytes
  }

  answer(worker: AgentId, { action, term: at = 0, body }: Coordination): Coordination {
    if (action === 'get-piece')
      return { action: 'piece', body: this.#file.subarray(at, at + modelPieceBytes) }
    if (at === 0) this.#uploads.set(worker, { pieces: [], bytes: 0 })
    const upload = this.#uploads.get(worker)
    if (upload?.bytes !== at || body.length < modelPieceBytes / 64)
      throw new Refusal('send the pieces in their order, each with 64 KiB or more')
    if (at + body.length > this.bytesMax)
      throw new Refusal('the update is far larger than the model; send only its tensors')
    upload.pieces.push(new Uint8Array(body))
    upload.bytes += body.length
    return { action: 'stored', body: emptyBytes }
  }

  /** Returns the file of an update, whose message has its end. */
  take(worker: AgentId, end: Uint8Array): Uint8Array {
    const upload = this.#uploads.get(worker)
    this.#uploads.delete(worker)
    return upload === undefined ? end : concatBytes(...upload.pieces, end)
  }

  forget(worker: AgentId): void {
    this.#uploads.delete(worker)
  }
}
