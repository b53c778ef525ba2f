// The error of an attempt in which no address has led to a session. It names each with its cause.

import { describeError, MyelinError } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { FabricError } from './errors.ts'
import { isNearAddress } from './near-address.ts'

export interface Failure {
  readonly address: string
  readonly error: unknown
}

/** `refusal` is the first failure of a handshake, which says more than an address that does not answer. */
export function dialError(
  agent: AgentId,
  known: readonly string[],
  failures: readonly Failure[],
  refusal?: Failure,
): Error {
  const orderOf = ({ address }: Failure) => rankOf(address) * known.length + known.indexOf(address)
  // An address is also known without its path, for earlier releases. A web server has no page there.
  const hasPathTwin = ({ address }: Failure): boolean =>
    failures.some((other) => other.address.startsWith(`${address}/http-path/`))
  const sorted = failures
    .filter((one) => !hasPathTwin(one))
    .sort((one, other) => orderOf(one) - orderOf(other))
  if (refusal?.error instanceof MyelinError) {
    // The peer's loopback address may have led to another agent, on this machine.
    const far = sorted.filter(({ address }) => rankOf(address) === 0)
    if (isNearAddress(refusal.address) && far.length > 0)
      refusal.error.message += ` (at ${refusal.address}) | ${listOf(far)}`
    return refusal.error
  }
  const cause = sorted[0]?.error
  if (cause instanceof MyelinError && known.length === 1) return cause
  const message = `none of the ${known.length} known addresses of ${agent} answers: ${listOf(sorted)}`
  return new FabricError('FABRIC_UNREACHABLE', message, { cause, kind: 'recoverable' })
}

/** That the peer is not on this machine, or that no tunnel leads there, says the least. */
function rankOf(address: string): number {
  return address.startsWith('/tunnel/') ? 2 : Number(isNearAddress(address))
}

function listOf(failures: readonly Failure[]): string {
  const texts = failures.map(({ address, error }) => {
    const text = describeError(error)
    return text.includes(address) ? text : `${address}: ${text}`
  })
  return texts.join(' | ')
}
