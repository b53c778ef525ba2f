// Opens the connection to which a session moves. One over TCP takes any such address of its peer, or a
// tunnel if these stay silent. One through a hole goes back to a tunnel or relay.

import { type Clock, sleep } from '@myelin/base'
import type { Guard } from '@myelin/guard'
import type { AgentId } from '@myelin/identity'
import {
  type ByteStream,
  parseAddress,
  type StreamTransport,
  tunnelTarget,
} from '@myelin/transport'
import { dialError, type Failure } from './dial-error.ts'
import { firstAnswer } from './first-answer.ts'
import { needsRoaming } from './fixed-connections.ts'
import { directHeadStartMs } from './limits.ts'

interface Destination {
  readonly agent: AgentId
  /** The address at which the session began; undefined for a hole. */
  readonly first: string | undefined
  readonly known: readonly string[]
}

interface RedialParts {
  readonly clock: Clock
  readonly transport: Pick<StreamTransport, 'dial'>
  readonly signal: AbortSignal
  readonly guard: Pick<Guard, 'admitsAddress'>
}

export async function redial(
  { agent, first, known }: Destination,
  parts: RedialParts,
): Promise<ByteStream> {
  const detours = known.filter((one) => tunnelTarget(one).ok || one.includes('/p2p-circuit'))
  if (first === undefined) return await dialAny(agent, detours, parts)
  const stop = new AbortController()
  const racing = { ...parts, signal: AbortSignal.any([parts.signal, stop.signal]) }
  const direct = dialAny(agent, [...new Set([first, ...known.filter(isFarTcp)])], racing)
  // A refusal ends the race, since the peer has most likely stopped.
  const detour = sleep(parts.clock, directHeadStartMs, racing.signal)
    .then(() => dialAny(agent, detours, racing))
    .catch(() => direct)
  const stream = await Promise.race([direct, detour]).finally(() => stop.abort())
  for (const attempt of [direct, detour])
    attempt.then(
      (other) => other !== stream && other.destroy(),
      () => {},
    )
  return stream
}

async function dialAny(
  agent: AgentId,
  addresses: readonly string[],
  { clock, transport, signal, guard }: RedialParts,
): Promise<ByteStream> {
  const failures: Failure[] = []
  const answer = await firstAnswer(addresses, {
    clock,
    signal,
    dial: async (address, use) => {
      const stream = await transport.dial(address, use)
      if (guard.admitsAddress(stream.remoteAddress)) return stream
      stream.destroy()
      throw new Error('access.allow or access.deny excludes it')
    },
    failed: (address, error) => failures.push({ address, error }),
  })
  if (answer === undefined) throw dialError(agent, addresses, failures)
  return answer.stream
}

function isFarTcp(address: string): boolean {
  const parsed = parseAddress(address)
  return (
    parsed.ok &&
    needsRoaming({ transport: parsed.value.kind, remoteAddress: address }) &&
    /^\/(?:ip|dns)/.test(address)
  )
}
