// What the processes of the bench "agents" send, and how they check it. Each process makes the same
// payloads, so a receiver can compare every byte of every message, in order.

import { createHash } from 'node:crypto'

export type Call = 'send' | 'sendMany' | 'request' | 'publish' | 'mail' | 'retain'

export interface Traffic {
  readonly call: Call
  /** The bytes of a payload, or a small object. */
  readonly size: number | 'json'
  /** Calls that wait for their answer at the same time. One by default. */
  readonly inFlight?: number
  /** Processes that each get every message. One by default. */
  readonly receivers?: number
  /** Myelin sleeps between messages, as its rivals do. */
  readonly isSleeping?: boolean
}

/** Whether a call resolves only when its message is on a disk. */
export function isStored({ call }: Traffic): boolean {
  return call === 'mail' || call === 'retain'
}

/** The payload of the message with this number. */
export type Payloads = (number: number) => unknown

interface Report {
  readonly step: number
  readonly worker: string
  readonly phase: string
  readonly accuracy: number
  readonly labels: readonly string[]
}

/** The messages of one call of `sendMany`. */
export const batchLength = 64
/** Prime, so that a batch that is lost or repeated does not hide in the period. */
const ringLength = 13

export function payloadsFor({ size }: Traffic): Payloads {
  if (size === 'json') return reportOf
  const ring = Array.from({ length: ringLength }, (_, at) => {
    const hash = createHash('shake128', { outputLength: size })
    return new Uint8Array(hash.update(String(at)).digest())
  })
  return (number) => ring[number % ringLength]
}

export function isSamePayload(got: unknown, sent: unknown): boolean {
  if (sent instanceof Uint8Array)
    return got instanceof Uint8Array && Buffer.compare(got, sent) === 0
  const [one, other] = [got as Report, sent as Report]
  return (
    one.step === other.step &&
    one.worker === other.worker &&
    one.phase === other.phase &&
    one.accuracy === other.accuracy &&
    one.labels?.length === 2 &&
    one.labels[0] === other.labels[0] &&
    one.labels[1] === other.labels[1]
  )
}

function reportOf(step: number): Report {
  return { step, worker: 'planner-3', phase: 'review', accuracy: 0.9731, labels: ['west', 'cpu'] }
}
