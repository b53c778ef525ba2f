// The condition of the commands that change a value.

import { CliError, numberOption, type OptionSpecs } from '@myelin/command'
import type { ClusterMethods } from '../protocol.ts'

export const revisionOption = {
  if: {
    kind: 'text',
    value: 'REVISION',
    describes: 'Only if the value still has this revision; 0 if the key must not exist.',
  },
} as const satisfies OptionSpecs

export function conditionOf(options: { readonly if: string | undefined }): { if?: number } {
  const expected = numberOption('if', options.if, { min: 0, max: Number.MAX_SAFE_INTEGER })
  return expected === undefined ? {} : { if: expected }
}

/** Throws `CLI_INPUT` if the condition did not hold. */
export function requireDone(key: string, result: ClusterMethods['cluster-put']['result']): void {
  if (result.isDone) return
  const state = result.revision === 0 ? 'does not exist' : `has revision ${result.revision} by now`
  throw new CliError('CLI_INPUT', `${key} ${state}; read it again`)
}
