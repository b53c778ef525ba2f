import { describeError, type Logger } from '@myelin/base'
import { ConsensusError } from '../errors.ts'

/** Logs that the disk of a replica has failed, and returns the error with which the replica stops. */
export function diskFailure(cause: unknown, logger: Logger): ConsensusError {
  return failure('the disk has failed', cause, logger)
}

/** The same for a step that has thrown, after which the state of the replica is unknown. */
export function stepFailure(cause: unknown, logger: Logger): ConsensusError {
  return failure('a step of the protocol has failed', cause, logger)
}

function failure(what: string, cause: unknown, logger: Logger): ConsensusError {
  const reason = describeError(cause)
  logger.log('error', 'replica-stopped', { reason })
  const message = `${what}, so this replica takes no further part (${reason})`
  return new ConsensusError('CONSENSUS_CLOSED', message, { cause, kind: 'fatal' })
}
