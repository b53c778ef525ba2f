// The events that the processes of a swarm write to their standard outputs, as one JSON value per
// line. The supervisor validates them, although they come from its own children.

import type { SwarmOutcome } from '../../digits/swarm-coordinator.ts'
import type { ModelEvent } from '../../own-model/model-events.ts'
import type { Prio3Choice } from '../../prio3/engines/prio3-gpu.ts'
import type { RoundResult, SwarmEvent, WorkerEvent } from '../../rounds/events.ts'

export type CoordinatorLine =
  | { readonly event: 'listening'; readonly agent: string; readonly addresses: readonly string[] }
  /** A join token. It is a secret, which only the parent process gets. */
  | { readonly event: 'token'; readonly token: string }
  /** A token with which another coordinator stands by for this one. */
  | { readonly event: 'standby-token'; readonly token: string }
  /** Another coordinator stands by. */
  | { readonly event: 'standby'; readonly agent: string }
  | {
      readonly event: 'connected'
      readonly agent: string
      readonly name: string
      readonly security: string
      readonly transport: string
    }
  | { readonly event: 'swarm'; readonly swarm: SwarmEvent }
  | { readonly event: 'refusals'; readonly counts: Readonly<Record<string, number>> }
  | {
      readonly event: 'finished'
      readonly outcome: SwarmOutcome
      readonly roundTripMs: readonly number[]
    }

/** What a coordinator says, also about your own model. */
export type TrainingLine = CoordinatorLine | { readonly event: 'swarm'; readonly swarm: ModelEvent }

export type WorkerLine =
  | {
      readonly event: 'joined'
      readonly agent: string
      readonly handshakeMs: number
      readonly security: string
    }
  | { readonly event: 'work'; readonly work: WorkerEvent }

/** What computes the proofs of a worker that was told to try the GPU. */
export type EngineLine = { readonly event: 'engine' } & Prio3Choice

export type ProcessLine =
  | CoordinatorLine
  | WorkerLine
  | EngineLine
  | { readonly error: { readonly code: string; readonly message: string } }

/** Returns undefined for a line that is not an event. */
export function parseProcessLine(text: string): ProcessLine | undefined {
  try {
    const value = JSON.parse(text) as unknown
    if (typeof value !== 'object' || value === null) return undefined
    return 'event' in value || 'error' in value ? (value as ProcessLine) : undefined
  } catch {
    return undefined
  }
}

export function choiceText({ engine, reason }: Prio3Choice): string {
  return `computes its proofs on the ${engine === 'gpu' ? 'GPU' : 'CPU'}: ${reason}`
}

export interface Percentiles {
  readonly p50: number
  readonly p99: number
}

/** Percentiles by nearest rank, in the unit of the samples, to three decimals. Zeros if there are no samples. */
export function percentiles(samples: readonly number[]): Percentiles {
  const sorted = [...samples].sort((a, b) => a - b)
  const rank = (share: number) => sorted[Math.max(0, Math.ceil(share * sorted.length) - 1)] ?? 0
  const round = (value: number) => Math.round(value * 1000) / 1000
  return { p50: round(rank(0.5)), p99: round(rank(0.99)) }
}

export type { RoundResult }
