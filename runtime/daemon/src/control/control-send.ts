// Sends one message that a person has written to a peer. Such a message never disappears: if no
// program handles it there, it waits in the peer's inbox. This costs programs that send at most
// once nothing, because only commands ask what happened.

import type { NodeAgent } from '@myelin/agent'
import { describeError, MyelinError, ok, sleep, withDeadline } from '@myelin/base'
import { describeReceipt } from '@myelin/door'
import type { PeerInfo } from '@myelin/fabric'
import { parameterFault, registerBytes } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { featureTypeProblem, isFeatureType } from '@myelin/wire'
import { commandMembers } from '../programs/command-programs.ts'
import { queueProgress, within } from './control-deadline.ts'
import type { CallParts } from './control-parts.ts'
import type { ControlMessage, ControlMethods } from './control-protocol.ts'
import { awaitTarget, commandProgram } from './control-targets.ts'
import { knownName } from './known-name.ts'
import { handlerPatienceMs } from './limits.ts'

export interface Payload {
  readonly bytes: Uint8Array
  readonly value: unknown
}

export async function send(
  { delivery, receipt: wanted, ...message }: ControlMethods['send']['params'],
  parts: CallParts,
): Promise<ControlMethods['send']['result']> {
  const { agent } = parts
  const { type, path, timeoutMs } = message
  const payload = payloadOf(agent, message)
  const wait = { signal: parts.signal, timeoutMs, path, isDurable: wanted !== undefined }
  const program = commandProgram(agent, message.to)
  const isMail = wanted !== undefined || path === 'mix'
  const local = (isMail ? program?.takesMail(type) : program?.reaches(type)) ? program : undefined
  const target = local ? agent.id : await awaitTarget(agent, message.to, wait)
  const sender = local ? commandMembers(agent) : agent
  const progress = queueProgress(agent, target)
  // Mixes carry only mail.
  const receipt = wanted ?? (path === 'mix' ? 'stored' : undefined)
  if (receipt !== undefined) {
    const { priority, ttlMs, idempotencyKey } = message
    const name = knownName(agent, target)
    const sent: ControlMethods['send']['result'] = {
      agent: target,
      name,
      bytes: payload.bytes.length,
    }
    const options = { receipt, priority, path, ttlMs, idempotencyKey }
    const limit = { timeoutMs: timeoutMs ?? ttlMs, progress, what: `the receipt of ${target}` }
    // A caller that stops waiting has still sent the mail.
    const answer = await within(parts, limit, () =>
      sender.send(target, type, payload.value, options),
    ).catch(explainLateReceipt)
    return answer === undefined ? sent : { ...sent, receipt: describeReceipt(answer) }
  }
  const isMailPath = !['auto', 'direct', 'circuit'].includes(path ?? 'auto')
  if (isMailPath || message.idempotencyKey !== undefined)
    throw parameterFault(
      `${isMailPath ? `the path ${path}` : 'idempotencyKey'} is for mail; add a receipt`,
    )
  const limit = { timeoutMs, progress, what: `the connection to ${target}` }
  return await within(parts, limit, async (signal) => {
    if (local !== undefined) {
      const handled = local.send(target, type, payload.value, {
        delivery: 'at-least-once',
        ttlMs: message.ttlMs,
      })
      // As between agents, only `at-least-once` waits for a slow handler.
      const waits =
        delivery === 'at-least-once' ? [] : [sleep(parts.clock, handlerPatienceMs, signal)]
      await Promise.race([handled, ...waits])
      return { agent: target, name: agent.name, bytes: payload.bytes.length }
    }
    const { name } = await connectBy(agent, target, { path, signal })
    const sent = { agent: target, name, bytes: payload.bytes.length }
    if (delivery === undefined) {
      const isTaken = await hand({ ...parts, signal }, target, type, payload.value)
      if (isTaken) return sent
      await agent.send(target, type, payload.value, { receipt: 'stored' })
      return { ...sent, isInInbox: true }
    }
    const terms =
      delivery === 'at-least-once' ? { ttlMs: message.ttlMs } : { priority: message.priority }
    await agent.send(target, type, payload.value, { ...terms, signal, delivery })
    if (delivery === 'at-most-once')
      await agent.sessions.flush(target, { priority: message.priority })
    return sent
  })
}

/** Without this hint, a timeout reads as if the mail had to be sent again. */
function explainLateReceipt(error: unknown): never {
  if (error instanceof MyelinError && error.code === 'BASE_DEADLINE')
    error.message += '; the mail is not withdrawn, and can still arrive'
  throw error
}

/** With the path `circuit`, everything that follows takes an onion route. */
export async function connectBy(
  agent: NodeAgent,
  target: AgentId,
  { path, signal }: { readonly path: string | undefined; readonly signal: AbortSignal },
): Promise<PeerInfo> {
  // An empty list only opens the route.
  if (path === 'circuit') await agent.sendMany(target, 'data', [], { path, signal })
  return await agent.connect(target, { signal })
}

/** Returns false if no program handles the message there. A slow handler counts as handling it. */
async function hand(
  { agent, clock, signal }: CallParts,
  target: AgentId,
  type: string,
  value: unknown,
): Promise<boolean> {
  // The message is not cancelled when the caller continues, because it may still wait in a queue.
  const failed = new AbortController()
  const options = { delivery: 'at-least-once', signal: failed.signal } as const
  const handled = agent.send(target, type, value, options)
  const arrived = agent.sessions.flush(target).then(() => sleep(clock, handlerPatienceMs, signal))
  try {
    await Promise.race([handled, arrived])
    return true
  } catch (error) {
    failed.abort(error)
    if (isUnhandled(error)) return false
    throw error
  }
}

/** The answer of the peer. If the own agent does not know the type, that is an error of kind usage instead. */
function isUnhandled(error: unknown): boolean {
  if (!(error instanceof MyelinError) || error.kind !== 'recoverable') return false
  return error.code === 'FABRIC_NO_HANDLER' || error.code === 'FABRIC_TYPE_UNKNOWN'
}

export function payloadOf(
  agent: NodeAgent,
  { type, payload: bytes, isCustom = false }: Omit<ControlMessage, 'to'>,
): Payload {
  if (isFeatureType(agent.types, type)) throw parameterFault(featureTypeProblem(type))
  if (isCustom) registerBytes(agent, type)
  // The agent itself refuses an unregistered type, with a message that says how to add one.
  const decoded = agent.types.get(type)?.decode(bytes) ?? ok(bytes)
  if (decoded.ok) return { bytes, value: decoded.value }
  throw parameterFault(`the payload does not fit the type "${type}": ${decoded.fault}`)
}

type Published = ControlMethods['publish']['result']

/** How long a subscriber may be silent before it counts as not having the publication. It covers an outage. */
const arrivalStallMs = 25_000

/** The caller reports who has received the publication, so each subscriber has to confirm it. */
export async function publishAndFlush(
  { agent, clock }: CallParts,
  publish: () => Promise<Published>,
): Promise<Published> {
  const before = new Map(agent.peers().map((one) => [one.agent, one.stats.messagesSent]))
  const faults = new Map<AgentId, Promise<string | undefined>>()
  const confirm = (): void => {
    for (const { agent: id, stats } of agent.peers()) {
      if (stats.messagesSent === before.get(id) || faults.has(id)) continue
      const limit = { clock, timeoutMs: arrivalStallMs, progress: queueProgress(agent, id) }
      const arrived = withDeadline(agent.sessions.flush(id), { ...limit, what: 'the publication' })
      faults.set(
        id,
        arrived.then(() => undefined, describeError),
      )
    }
  }
  const publishing = publish()
  // In one record with the publication, the ping is answered even by a subscriber that then ends.
  confirm()
  const outcome = await publishing
  confirm()
  const failed = [...outcome.failed]
  for (const [id, fault] of faults) {
    const reason = failed.some((one) => one.agent === id) ? undefined : await fault
    if (reason !== undefined) failed.push({ agent: id, reason })
  }
  const delivered = Math.max(0, outcome.delivered - (failed.length - outcome.failed.length))
  return { ...outcome, delivered, failed }
}
