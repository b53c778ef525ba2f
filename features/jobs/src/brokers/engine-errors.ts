// Says in the errors of jobs what has failed at a broker.

import { MyelinError } from '@myelin/base'
import type { Subscription } from '@myelin/engines/brokers'
import { type JobErrorCode, jobError } from '../errors.ts'
import type { Listening } from './broker.ts'

const codes: Readonly<Record<string, JobErrorCode>> = {
  ENGINE_FULL: 'JOB_FULL',
  ENGINE_NOT_DURABLE: 'JOB_STORE',
  ENGINE_OPTION: 'JOB_INPUT',
  ENGINE_PACKAGE: 'JOB_INPUT',
  ENGINE_REFUSED: 'JOB_FORBIDDEN',
  ENGINE_UNREACHABLE: 'JOB_UNREACHABLE',
}

export function asJobError(error: unknown): never {
  const code = error instanceof MyelinError ? codes[error.code] : undefined
  throw code === undefined ? error : jobError(code, (error as Error).message)
}

export function listeningTo(subscription: Subscription): Listening {
  return {
    get ready() {
      return subscription.ready().catch(asJobError)
    },
    [Symbol.dispose]: () => subscription[Symbol.dispose](),
  }
}
