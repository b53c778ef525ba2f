// How commands say that a copy lacks something.

import { printable } from '@myelin/command'
import { lackMend, lackTexts } from '../../replica/lacks.ts'
import type { ControlVault } from '../door-protocol.ts'

/** Undefined if it lacks nothing. A daemon of an earlier version reports only `isAwaitingContent`. */
export function lackLine(
  name: string,
  { lack, isAwaitingContent }: Pick<ControlVault, 'lack' | 'isAwaitingContent'>,
): string | undefined {
  const found = lack ?? (isAwaitingContent ? 'content' : undefined)
  return found && `the copy of ${printable(name)} ${lackTexts[found]}; ${lackMend}`
}
