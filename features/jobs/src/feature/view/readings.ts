// Values that may take long to read, as on a slow link. A page does not wait for them, and gets them with a later look.

import { type Clock, withDeadline } from '@myelin/base'

/** The latest value, or why there is none. */
export interface Reading<Value> {
  readonly value?: Value
  readonly says?: string
  /** Whether the read that will replace the value has been in progress for long. */
  readonly isLate?: boolean
}

interface Known {
  version: string | undefined
  /** `patience` resolves when the read has ended, or has been waited for enough. */
  work: { readonly startMs: number; readonly patience: Promise<unknown> } | undefined
  last: Reading<unknown>
  againMs: number
}

export const beingRead = { says: 'It is being read.' } as const
const patienceMs = 1500
const lateMs = 8000
/** A read that has failed is repeated after this time. */
const failureMs = 10_000

export class Readings {
  readonly #clock: Clock
  readonly #known = new Map<string, Known>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Reads unless a read is in progress, or the last one was for this version. Without a version, it reads each time. */
  async of<Value>(
    name: string,
    version: string | undefined,
    read: () => Promise<Value>,
  ): Promise<Reading<Value>> {
    const clock = this.#clock
    const known = this.#known.get(name) ?? {
      version,
      work: undefined,
      last: beingRead,
      againMs: -Infinity,
    }
    this.#known.set(name, known)
    const startMs = clock.monotonicMs()
    const isOld = version === undefined || version !== known.version || startMs >= known.againMs
    if (known.work === undefined && isOld) {
      const end = (last: Reading<Value>, againMs: number): void =>
        void Object.assign(known, { version, work: undefined, last, againMs })
      const reading = read().then(
        (value) => end({ value }, Infinity),
        (error) =>
          end(
            { says: `It cannot be read: ${error instanceof Error ? error.message : error}` },
            clock.monotonicMs() + failureMs,
          ),
      )
      const patience = withDeadline(reading, { clock, timeoutMs: patienceMs, what: name }).catch(
        () => {},
      )
      known.work = { startMs, patience }
    }
    await known.work?.patience
    const isLate = clock.monotonicMs() - (known.work?.startMs ?? Infinity) > lateMs
    return { ...(known.last as Reading<Value>), isLate }
  }
}
