// How a client reaches its server, and how long it goes on trying.

import { type Clock, MyelinError, sleep } from '@myelin/base'
import type { Agent, PeerTarget } from '@myelin/fabric'
import { registerBytes } from '@myelin/feature'
import { InferenceError } from './errors.ts'
import { patienceMs, retryMs } from './limits.ts'
import { decodeAnswer, encodeRequest, inferenceType, type Request } from './protocol.ts'

/** Sends one request of the type `encrypted-inference` to the server, and resolves with the payload of its answer. */
export type InferenceCaller = (
  payload: Uint8Array,
  options: {
    readonly timeoutMs: number
    /** Set if the program has given no limit. It then replaces `timeoutMs`, where the caller can count progress. */
    readonly stallMs?: number | undefined
    readonly signal?: AbortSignal | undefined
  },
) => Promise<Uint8Array>

/** Calls a peer as this agent. */
export function callerOf(
  agent: Pick<Agent, 'request' | 'types'>,
  peer: PeerTarget,
): InferenceCaller {
  registerBytes(agent, inferenceType)
  return async (request, options) =>
    bytesOf(await agent.request(peer, inferenceType, request, requestLimits(options)))
}

export function requestLimits({
  timeoutMs,
  stallMs,
  signal,
}: Parameters<InferenceCaller>[1]): Partial<Parameters<InferenceCaller>[1]> {
  return stallMs === undefined ? { timeoutMs, signal } : { stallMs, signal }
}

/** Throws if the answer has a type whose payload is no bytes. */
export function bytesOf({ payload }: { readonly payload: unknown }): Uint8Array {
  if (payload instanceof Uint8Array) return payload
  throw invalidAnswer('it has another message type')
}

export interface Calling {
  readonly caller: InferenceCaller
  readonly clock: Clock
  readonly timeoutMs: number | undefined
  readonly signal: AbortSignal | undefined
}

/**
 * Returns the body of the answer, or undefined if the server does not have the client's keys. It waits for a server that is busy,
 * and for one that is away if it has answered before.
 */
export async function call(calling: Calling, request: Request): Promise<Uint8Array | undefined> {
  const { caller, clock, timeoutMs = patienceMs, signal } = calling
  const payload = encodeRequest(request)
  const endMs = clock.monotonicMs() + timeoutMs
  for (let waitMs = retryMs; ; waitMs = Math.min(2 * waitMs, 8 * retryMs)) {
    let trouble: unknown
    try {
      const leftMs = Math.max(1, Math.ceil(endMs - clock.monotonicMs()))
      const limits = {
        timeoutMs: leftMs,
        ...(calling.timeoutMs === undefined && { stallMs: leftMs }),
      }
      const { status, body } = decodeAnswer(await caller(payload, { ...limits, signal }))
      if (status === 'ok') return body
      if (status === 'forgotten') return undefined
      if (status === 'other model') throw unavailable('the peer has changed its model; ask again')
      if (status !== 'busy')
        throw invalidAnswer('it refuses the request; update Myelin on both sides')
      trouble = unavailable('the peer has too many callers; ask again later')
    } catch (error) {
      if (!(error instanceof MyelinError) || error instanceof InferenceError) throw error
      const isUnserved = ['FABRIC_NO_HANDLER', 'FABRIC_TYPE_UNKNOWN'].includes(error.code)
      const mend = 'the peer serves no model; run "myelin model serve FILE --encrypted" there'
      trouble = isUnserved ? unavailable(mend, error) : error
      if (request.kind === 'describe' || !(isUnserved || isPassing(error))) throw trouble
    }
    if (clock.monotonicMs() + waitMs >= endMs) throw trouble
    await sleep(clock, waitMs, signal)
  }
}

export function invalidAnswer(why: string): InferenceError {
  const message = `the answer of the peer cannot be used: ${why}`
  return new InferenceError('INFERENCE_ANSWER_INVALID', message, { kind: 'protocol' })
}

export function unavailable(message: string, cause?: unknown): InferenceError {
  return new InferenceError('INFERENCE_UNAVAILABLE', message, { kind: 'recoverable', cause })
}

/** A refusal by the peer's rules does not pass by itself. */
function isPassing({ kind, code }: MyelinError): boolean {
  return kind === 'recoverable' && !/^FABRIC_(?:FORBIDDEN|INCAPABLE|CLOSED)$/.test(code)
}
