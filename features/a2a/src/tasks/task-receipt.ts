// An extension of A2A: signed receipts. A receipt proves which agent gave which result to which
// client, and can be checked later without the agent.

import { createHash } from 'node:crypto'
import {
  type AgentExtension,
  Artifact,
  Message,
  Role,
  type Task,
  taskStateToJSON,
} from '@a2a-js/sdk'
import { canonicalJson } from '@myelin/wire'
import { type CardKey, type PublicCardKey, readClaims } from '../card-key.ts'
import { isTerminal } from './task-events.ts'

export const receiptExtensionUri = 'urn:myelin:a2a:receipt:1'

export const receiptExtension: AgentExtension = {
  uri: receiptExtensionUri,
  description: 'A task that has ended carries a signed receipt in its metadata.',
  required: false,
  params: undefined,
}

/** What a receipt states. The digests are SHA-256 of canonical JSON (RFC 8785), in base64url. */
export interface ReceiptClaims {
  /** The name of the agent. */
  readonly iss: string
  /** The client that had access. */
  readonly sub: string
  readonly task: string
  readonly state: string
  /** When the task ended. */
  readonly endedAt: string
  /** The messages of the client. */
  readonly messages: string
  readonly artifacts: string
}

/** Adds a receipt to a task that has ended. */
export function withReceipt(
  task: Task,
  {
    key,
    agent,
    caller,
  }: { readonly key: CardKey; readonly agent: string; readonly caller: string },
): Task {
  if (!isTerminal(task.status?.state)) return task
  const claims: ReceiptClaims = { iss: agent, sub: caller, ...claimsOf(task) }
  const metadata = { ...task.metadata, [receiptExtensionUri]: key.signClaims(claims) }
  return { ...task, metadata }
}

/** Returns what the receipt of a task states, or undefined if it does not belong to this task. */
export function checkReceipt(task: Task, jwk: PublicCardKey): ReceiptClaims | undefined {
  const jws: unknown = task.metadata?.[receiptExtensionUri]
  const claims = typeof jws === 'string' ? (readClaims(jws, jwk) as ReceiptClaims) : undefined
  const expected = Object.entries(claimsOf(task))
  const isSame = expected.every(([name, value]) => claims?.[name as keyof ReceiptClaims] === value)
  return isSame ? claims : undefined
}

function claimsOf({ id, status, history, artifacts }: Task): Omit<ReceiptClaims, 'iss' | 'sub'> {
  const messages = history.filter(({ role }) => role === Role.ROLE_USER)
  return {
    task: id,
    state: taskStateToJSON(status?.state ?? 0),
    endedAt: status?.timestamp ?? '',
    messages: digestOf(messages.map((message) => Message.toJSON(message))),
    artifacts: digestOf(artifacts.map((artifact) => Artifact.toJSON(artifact))),
  }
}

function digestOf(value: unknown): string {
  // The encoders of the SDK leave out undefined members only when written as JSON.
  const json = JSON.parse(JSON.stringify(value))
  return createHash('sha256').update(canonicalJson(json)).digest('base64url')
}
