// Values that may take long to read, as on a slow link. A page does not wait for them, and gets them with a later look.

import { type Clock, describeError, withDeadline } from '@myelin/base'

/** The latest value, or why there is none. */
export interface Reading<Value> {
  readonly value?: Value
  readonly says?: string
}

interface Known {
  version: string | undefined
  work: Promise<void> | undefined
  last: Reading<unknown>
  againMs: number
}

const patienceMs = 1500
/** A read that has failed is repeated after this time. */
const failureMs = 10_000

export class Readings {
  readonly #clock: Clock
  readonly #known = new Map<string, Known>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Reads unless a read is under way, or the last one was for this version. Without a version, it reads each time. */
  async of<Value>(
    name: string,
    version: string | undefined,
    read: () => Promise<Value>,
  ): Promise<Reading<Value>> {
    const clock = this.#clock
    const known = this.#known.get(name) ?? {
      version,
      work: undefined,
      last: { says: 'It is being read.' },
      againMs: -Infinity,
    }
    this.#known.set(name, known)
    const isOld =
      version === undefined || version !== known.version || clock.monotonicMs() >= known.againMs
    if (known.work === undefined && isOld) {
      const end = (last: Reading<Value>, againMs: number): void =>
        void Object.assign(known, { version, work: undefined, last, againMs })
      known.work = read().then(
        (value) => end({ value }, Infinity),
        (error) =>
          end(
            { says: `It cannot be read: ${describeError(error)}` },
            clock.monotonicMs() + failureMs,
          ),
      )
      await withDeadline(known.work, { clock, timeoutMs: patienceMs, what: name }).catch(() => {})
    }
    return known.last as Reading<Value>
  }
}
