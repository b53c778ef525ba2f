// Whether a start of `myelin learn start` is one of several coordinators. The first start decides that for good.

import { createInterface } from 'node:readline'
import { usageError } from '@myelin/command'
import { type StandbyRole, standbyRoleOf } from '../swarm/coordinators.ts'
import { isOwnModel } from './learn-options.ts'
import type { TrainingRecord } from './training-record.ts'

interface RoleOptions {
  readonly standbys: string | undefined
  readonly join: string | undefined
  readonly attached: boolean
}

/** What the options ask for. Call it before anything else reads the standard input. */
export async function givenRole(options: RoleOptions): Promise<StandbyRole | undefined> {
  // A program keeps the input open, so its token is the first line.
  const isLine = options.attached && options.join === '-'
  return standbyRoleOf(isLine ? { ...options, join: await firstLine() } : options)
}

/** `stored` is the record in the folder, and `training` has the options of the one that is to run. */
export function lastingRole(
  given: StandbyRole | undefined,
  stored: TrainingRecord | undefined,
  training: { readonly options: TrainingRecord['options']; readonly hasSites: boolean },
): StandbyRole | undefined {
  const standbys = given?.standbys ?? stored?.standbys
  if (standbys === undefined) return undefined
  if (stored !== undefined && stored.standbys === undefined)
    throw usageError(
      'this training has begun without standbys; leave out --standbys and --join, or name another folder with --home',
    )
  if (training.hasSites)
    throw usageError('standing sites know only one coordinator; leave out --standbys and --join')
  const { target, data, model } = training.options
  if (target !== undefined && data !== undefined)
    throw usageError(
      'a site needs a token of each coordinator; leave out --data, and run "myelin learn join" for this table',
    )
  if (target === undefined && !isOwnModel(model))
    throw usageError('for digits, give --standbys and --join to "myelin swarm coordinate"')
  return { ...given, standbys, isNew: stored === undefined }
}

async function firstLine(): Promise<string> {
  const reader = createInterface({ input: process.stdin })
  const { value = '' } = await reader[Symbol.asyncIterator]().next()
  reader.close()
  return value
}
