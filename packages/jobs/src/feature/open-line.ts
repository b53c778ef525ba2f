// Opens a line to the keeper of a queue, and says in the errors of jobs why that fails.

import { describeError, MyelinError } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { hasCode, type JobError, jobError } from '../errors.ts'
import { Line } from '../line/line.ts'
import type { JobsHost } from './host.ts'

/** What the reset of a refused stream says, by the numbers of `failureNumbers`. */
const refusals: Readonly<Record<string, 'unknown' | 'forbidden'>> = {
  2: 'unknown',
  3: 'forbidden',
  8: 'forbidden',
  9: 'forbidden',
}

/** The line is not started. Rejects with `JOB_UNREACHABLE` or `JOB_FORBIDDEN`. */
export async function openLine(host: JobsHost, keeper: AgentId, type: string): Promise<Line> {
  const { fabric, clock } = host
  try {
    // Unlike a stream, this also tries a peer whose circuit is open.
    if (!fabric.isConnected(keeper)) await fabric.connect(keeper)
    return new Line(await fabric.stream(keeper, type), clock, `the keeper ${keeper}`)
  } catch (cause) {
    const isForbidden =
      cause instanceof MyelinError && /^FABRIC_(?:FORBIDDEN|INCAPABLE)$/.test(cause.code)
    const message = `the keeper ${keeper} cannot be reached: ${describeError(cause)}`
    throw jobError(isForbidden ? 'JOB_FORBIDDEN' : 'JOB_UNREACHABLE', message, cause)
  }
}

/** The error of a line that its peer has refused to open. Any other error stays as it is. */
export function explained(error: unknown, keeper: AgentId, type: string): unknown {
  if (!hasCode(error, 'JOB_UNREACHABLE')) return error
  const [, code = ''] = /reset the stream with code (\d+)/.exec(describeError(error.cause)) ?? []
  const refusal = refusals[code]
  return refusal === undefined ? error : refused(refusal, keeper, type)
}

function refused(refusal: 'unknown' | 'forbidden', keeper: AgentId, type: string): JobError {
  return refusal === 'forbidden'
    ? jobError('JOB_FORBIDDEN', `no role of this agent at ${keeper} allows "${type}"`)
    : jobError('JOB_PROTOCOL', `${keeper} cannot keep jobs; it needs Myelin 0.2 on Node.js`)
}
