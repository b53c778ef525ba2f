// The rounds of every training that has a coordinator. A task knows its model, its messages and its file. The engine
// keeps the order that makes a stop at any moment safe: an attempt is paid before it begins, and a round is stored
// before it is announced.

import type { Result } from '@myelin/base'
import type { Agent } from '@myelin/fabric'
import type { SwarmEvent } from './events.ts'

export type RoundEvent = Extract<
  SwarmEvent,
  { kind: 'resumed' | 'round-repeated' | 'round-started' | 'waiting' }
>

export interface RoundAttempt {
  /** Both count from 1. */
  readonly round: number
  readonly attempt: number
  /** Call it if no result can have left a worker. The payment then covers the next attempt. */
  readonly keepPayment: () => void
}

export interface RoundTask<Report> {
  /** The finished rounds. */
  done(): number
  /** Whether the training ends before its last round. */
  isOver?(): boolean
  /** Restores the checkpoint, and resolves to whether there is one. */
  load(): Promise<boolean>
  begin(isResumed: boolean): Promise<void>
  /** Waits for the workers that an attempt needs. */
  ready?(attempt: number): Promise<unknown> | undefined
  /** Resolves to false if the privacy budget does not cover another attempt, which ends the training. */
  pay?(round: number): Promise<boolean>
  spent?(): { readonly epsilon?: number }
  /** Moves the model on by one round, or leaves it as it is. */
  train(attempt: RoundAttempt): Promise<Result<Report, string>>
  /** Returns what ends the training after a failed attempt. Without an error, the round is repeated. */
  giveUp?(attempt: RoundAttempt, fault: string): Error | undefined
  save(): Promise<void> | undefined
  announce(report: Report): Promise<void> | void
}

interface EngineParts<Report> {
  readonly rounds: number
  readonly signal: AbortSignal
  readonly tell: (event: RoundEvent) => void
  /** Called between the checkpoint of a round and its announcement. */
  readonly onStored?: (report: Report) => Promise<void>
}

export async function runRounds<Report>(
  task: RoundTask<Report>,
  { rounds, signal, tell, onStored }: EngineParts<Report>,
): Promise<void> {
  const isResumed = await task.load()
  if (isResumed) tell({ kind: 'resumed', round: task.done() })
  await task.begin(isResumed)
  let [attempt, isPaid] = [1, false]
  const keepPayment = () => {
    isPaid = true
  }
  while (task.done() < rounds && !task.isOver?.()) {
    signal.throwIfAborted()
    const round = task.done() + 1
    await task.ready?.(attempt)
    if (!isPaid && (await task.pay?.(round)) === false) return
    isPaid = false
    tell({ kind: 'round-started', round, rounds, ...task.spent?.() })
    const current = { round, attempt, keepPayment }
    const trained = await task.train(current)
    attempt = trained.ok ? 1 : attempt + 1
    if (trained.ok) {
      await task.save()
      await onStored?.(trained.value)
      await task.announce(trained.value)
    } else if (!task.isOver?.()) {
      const error = task.giveUp?.(current, trained.fault)
      if (error !== undefined) throw error
      tell({ kind: 'round-repeated', round, reason: trained.fault })
    }
  }
}

/** Each call of the result gives what the agent has sent and received since the call before. */
export function trafficMeter(agent: Agent): () => { bytes: number; messages: number } {
  let before = { bytes: 0, messages: 0 }
  return () => {
    const { bytesSent, bytesReceived, messagesSent, messagesReceived } = agent.stats().traffic
    const { bytes, messages } = before
    before = { bytes: bytesSent + bytesReceived, messages: messagesSent + messagesReceived }
    return { bytes: before.bytes - bytes, messages: before.messages - messages }
  }
}
