// How commands say that a copy lacks something.

import { printable } from '@myelin/command'
import { lackMend, lackTexts } from '../../replica/lacks.ts'
import type { ControlVault } from '../protocol.ts'

/** Undefined if it lacks nothing. */
export function lackLine(name: string, { lack }: Pick<ControlVault, 'lack'>): string | undefined {
  return lack && `the copy of ${printable(name)} ${lackTexts[lack]}; ${lackMend}`
}
