// Limits the number of calls that wait for a key provider, which may work on one at a time or not
// answer at all.

import { KeystoreError } from './errors.ts'
import { callsMax } from './limits.ts'

export class CallLimit {
  #underWay = 0

  /** Rejects with `KEYSTORE_PLACE` if too many calls are waiting. */
  async run<Result>(task: () => Promise<Result>): Promise<Result> {
    if (this.#underWay >= callsMax) {
      const message = `${callsMax} calls are waiting for the key provider; send fewer at once, or check why it is slow`
      throw new KeystoreError('KEYSTORE_PLACE', message, { kind: 'recoverable' })
    }
    this.#underWay += 1
    try {
      return await task()
    } finally {
      this.#underWay -= 1
    }
  }
}
