// What the page shows an operator of the agent itself, and what the operator may do there.

import { plainLine } from '@myelin/assistants'
import { type HealthLine, parameterFault } from '@myelin/feature'
import { type AgentId, parseAgentId } from '@myelin/identity'

export interface ConsoleMachine {
  readonly agent: AgentId
  readonly name: string
  readonly isConnected: boolean
  /** It has a session, but does not answer. */
  readonly isSilent?: boolean | undefined
  readonly address?: string | undefined
  readonly version?: string | undefined
  /** Missing if there has been none. */
  readonly lastContactMs?: number | undefined
}

export interface ConsoleMail {
  /** Mail that its recipients have not confirmed. */
  readonly outbox: readonly {
    readonly agent: AgentId
    readonly name: string
    readonly messages: number
    readonly reason: string
  }[]
  /** The oldest ones. `agent` is the sender or the recipient. */
  readonly deadLetters: readonly {
    readonly number: number
    readonly side: 'in' | 'out'
    readonly agent: AgentId
    readonly name: string
    readonly type: string
    readonly bytes: number
    /** In words, with what the handler has said. */
    readonly reason: string
    readonly isCancelled: boolean
    /** The beginning of the payload. It is missing for the mail of a feature. */
    readonly content?: { readonly text: string; readonly isWhole: boolean }
    readonly atMs: number
  }[]
  readonly deadLetterCount: number
}

export interface ConsoleState {
  readonly self: { readonly name: string; readonly version: string }
  /** The lines of the health report. */
  readonly health: readonly (Omit<HealthLine, 'figures'> & { readonly about: string })[]
  readonly peers: readonly ConsoleMachine[]
  readonly mail: ConsoleMail
}

export interface AgentConsole {
  /** Asks no peer. */
  look(): Promise<ConsoleState>
  /** Sends or delivers a dead letter again, or deletes it. Resolves with false if there is none with this number, and rejects the retry of cancelled mail. */
  endDeadLetter(number: number, isRevived: boolean): Promise<boolean>
  /** Ends the pause before the next attempt. Returns false if no mail waits for this agent. */
  retryOutbox(agent: AgentId): boolean
  /** Answers a row in the section of a feature. Resolves with false if that takes no answers. */
  answerRow?(feature: string, question: string, text: string): Promise<boolean>
}

type Given = Readonly<Record<string, unknown>>

const calls: Readonly<Record<string, (agent: AgentConsole, given: Given) => Promise<void>>> = {
  retryDeadLetter: (agent, { number }) => endDeadLetter(agent, number, true),
  deleteDeadLetter: (agent, { number }) => endDeadLetter(agent, number, false),
  answerRow: async (agent, { feature, question, text }) => {
    if (typeof feature !== 'string' || typeof question !== 'string' || typeof text !== 'string')
      throw parameterFault('"feature", "question" and "text" must be texts')
    if (!(await agent.answerRow?.(feature, question, text)))
      throw parameterFault('this section takes no answers')
  },
  retryOutbox: async (agent, { to }) => {
    const id = parseAgentId(typeof to === 'string' ? to : '')
    if (!id.ok) throw parameterFault('"to" must be an agent id')
    if (!agent.retryOutbox(id.value)) throw parameterFault('no mail waits for this agent any more')
  },
}

/** Returns undefined if the console has no such call. The call rejects unless it has done what it is named for. */
export function consoleCall(name: string): (typeof calls)[string] | undefined {
  return Object.hasOwn(calls, name) ? calls[name] : undefined
}

/** Peers choose names, versions and reasons, so every text loses what could hide or reorder other text. */
export function plainState<Value>(value: Value): Value {
  return JSON.parse(JSON.stringify(value), (_key, one) =>
    typeof one === 'string' ? plainLine(one) : one,
  )
}

async function endDeadLetter(agent: AgentConsole, number: unknown, isRevived: boolean) {
  if (typeof number !== 'number' || !Number.isSafeInteger(number) || number < 1)
    throw parameterFault('"number" must be the number of a dead letter')
  if (!(await agent.endDeadLetter(number, isRevived)))
    throw parameterFault(
      `there is no dead letter ${number}; it may have been retried or deleted already`,
    )
}
