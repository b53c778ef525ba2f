// Remembers what compression has left out of an update, and adds it to the next one (Seide et al. 2014,
// "1-Bit Stochastic Gradient Descent"; Karimireddy et al. 2019). So nothing is lost, it only comes later.

import type { NetworkShape } from '../network.ts'
import { type Compression, compressChange, readChange } from './compressions.ts'

/** Compresses the updates of one worker. */
export class ErrorFeedback {
  #rest = new Float32Array(0)

  /**
   * Compresses the change from `before` to `after`, with what is left of earlier changes. Call `confirm`
   * if the update has counted; otherwise the next one is compressed as if there had been no such update.
   */
  compress(
    compression: Compression,
    {
      before,
      after,
      shape,
      model,
    }: {
      readonly before: Float32Array
      readonly after: Float32Array
      readonly shape: NetworkShape
      /** The layers of the network, if it has others than dense ones. */
      readonly model?: string | undefined
    },
  ): { readonly bytes: Uint8Array; confirm(): void } {
    const isFirst = this.#rest.length !== after.length
    const rest = isFirst ? new Float32Array(after.length) : this.#rest
    const change = after.map((weight, at) => weight - before[at]! + rest[at]!)
    const bytes = compressChange(compression, change, shape, model)
    return {
      bytes,
      confirm: () => {
        const sent = readChange(compression, bytes, shape, model)
        if (sent.ok) this.#rest = change.map((value, at) => value - sent.value[at]!)
      },
    }
  }
}
