// The control methods that ask one peer, or one worker of a pool: for one value, or for all that its handler yields.

import { emptyBytes } from '@myelin/base'
import { requireMesh } from '@myelin/door'
import type { Received } from '@myelin/fabric'
import { commandMembers } from '../programs/command-programs.ts'
import { isFixedLimit, within } from './control-deadline.ts'
import type { CallParts } from './control-parts.ts'
import type { ControlMethods } from './control-protocol.ts'
import { connectBy, payloadOf } from './control-send.ts'
import { awaitTarget, commandProgram } from './control-targets.ts'

type Params = ControlMethods['request']['params']
type Answer = ControlMethods['request']['result']

export async function request({ pool, ...message }: Params, parts: CallParts): Promise<Answer> {
  if (pool !== undefined) {
    const { agent, sender = commandMembers(agent), signal } = parts
    const { to, type, timeoutMs } = message
    const { value } = payloadOf(agent, message)
    const answer = requireMesh(sender).anycast(to, type, value, { ...pool, timeoutMs, signal })
    return describeAnswer(await answer, parts)
  }
  const local = localRequest(message, parts)
  const answer = local
    ? local.program.request(...local.asked)
    : parts.agent.request(...(await prepare(message, parts)))
  return describeAnswer(await answer, parts)
}

export async function* requestStream(message: Params, parts: CallParts): AsyncGenerator<Answer> {
  const local = localRequest(message, parts)
  const asked = local?.asked ?? (await prepare(message, parts))
  for await (const value of (local?.program ?? parts.agent).requestStream(...asked))
    yield describeAnswer(value, parts)
}

function describeAnswer(
  { from, type, payload }: Received,
  { agent }: Pick<CallParts, 'agent'>,
): Answer {
  const bytes = agent.types.get(type)?.encode(payload) ?? emptyBytes
  return { from, type, payload: bytes }
}

/** Undefined unless the request is for a program of this agent. */
function localRequest(message: Params, { agent, signal }: CallParts) {
  const { to, type, timeoutMs } = message
  const program = commandProgram(agent, to)
  if (program?.reaches(type) !== true) return undefined
  const { value } = payloadOf(agent, message)
  const asked: Awaited<ReturnType<typeof prepare>> = [
    agent.id,
    type,
    value,
    { ...(timeoutMs && { timeoutMs }), path: undefined, signal },
  ]
  return { program, asked }
}

/** Connects, and returns the arguments of the request with the time that is left. */
async function prepare(message: Params, parts: CallParts) {
  const { agent, clock, signal } = parts
  const { type, path, timeoutMs = agent.configuration.request.timeoutMs } = message
  const { value } = payloadOf(agent, message)
  const startMs = clock.monotonicMs()
  const target = await awaitTarget(agent, message.to, {
    signal,
    path,
    timeoutMs: message.timeoutMs,
  })
  await within(parts, { timeoutMs, what: `the connection to ${target}` }, (signal) =>
    connectBy(agent, target, { path, signal }),
  )
  const leftMs = Math.max(1, Math.ceil(timeoutMs - (clock.monotonicMs() - startMs)))
  const limit = isFixedLimit(agent, message.timeoutMs) ? { timeoutMs: leftMs } : {}
  return [target, type, value, { ...limit, path, signal }] as const
}
