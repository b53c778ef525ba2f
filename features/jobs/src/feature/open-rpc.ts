// Opens a stream to the keeper of a queue, and says in the errors of jobs why that fails.

import { describeError, MyelinError } from '@myelin/base'
import { failureOfNumber } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import { hasCode, jobError } from '../errors.ts'
import { missingRight, type Right } from '../keeper/caller.ts'
import { RpcStream } from '../rpc/rpc-stream.ts'
import type { PeerHost } from './peer-host.ts'

const forbidding = /^FABRIC_(?:FORBIDDEN|INCAPABLE|CERTIFICATE_EXPIRED)$/

/** The stream is not started. Rejects with `JOB_UNREACHABLE` or `JOB_FORBIDDEN`. */
export async function openRpc(host: PeerHost, keeper: AgentId, type: string): Promise<RpcStream> {
  const { fabric, clock } = host
  try {
    // Unlike a stream, this also tries a peer whose circuit is open.
    if (!fabric.isConnected(keeper)) await fabric.connect(keeper)
    return new RpcStream(await fabric.stream(keeper, type), clock, `the keeper ${keeper}`)
  } catch (cause) {
    const isForbidden = cause instanceof MyelinError && forbidding.test(cause.code)
    const message = `the keeper ${keeper} cannot be reached: ${describeError(cause)}`
    throw jobError(isForbidden ? 'JOB_FORBIDDEN' : 'JOB_UNREACHABLE', message, cause)
  }
}

/** The error of a stream that its peer has refused to open. Any other error stays as it is. */
export function explained(error: unknown, keeper: AgentId, wanted: Right): unknown {
  if (!hasCode(error, 'JOB_UNREACHABLE')) return error
  const { remoteCode = 0 } = (error.cause ?? {}) as { readonly remoteCode?: number }
  const refusal = failureOfNumber(remoteCode)
  if (forbidding.test(refusal)) return missingRight(wanted)
  if (refusal !== 'FABRIC_NO_HANDLER') return error
  return jobError('JOB_PROTOCOL', `${keeper} cannot keep jobs; it needs Myelin on Node.js`)
}
