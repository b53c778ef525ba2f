// Errors between tabs. A structured clone would lose the class and the code, by which both sides decide.

import { isError, MyelinError } from '@myelin/base'
import { FabricError, Refusal } from '@myelin/fabric'
import { SessionError } from '@myelin/session'
import { BrowserError } from '../errors.ts'

/** Each class stands before the one that it extends. */
const classes = [Refusal, FabricError, SessionError, BrowserError, MyelinError, Error] as const
/** A chain of causes may be a circle. */
const causesMax = 8

export interface CopiedError {
  readonly classIndex: number
  readonly fields: object
  readonly cause: CopiedError | undefined
}

export function copyError(error: Error, causes: number = causesMax): CopiedError {
  const { name, message, stack, cause } = error
  const own = Object.entries(error).filter(
    ([field, value]) =>
      Object(value) !== value || (field === 'data' && error instanceof MyelinError),
  )
  return {
    classIndex: classes.findIndex((one) => error instanceof one),
    fields: { ...Object.fromEntries(own), name, message, stack },
    cause: causes > 0 && isError(cause) ? copyError(cause, causes - 1) : undefined,
  }
}

export function restoreError({ classIndex, fields, cause }: CopiedError): Error {
  const details = cause && { cause: restoreError(cause) }
  return Object.assign(
    Reflect.construct(Error, ['', details], classes[classIndex] ?? Error),
    fields,
  )
}
