// What all commands that claim something have in common.

import { durationOption, timeoutMsMax } from '@myelin/command'

export const claimOptions = {
  for: {
    kind: 'text',
    value: 'TIME',
    describes: 'How long to wait for the other members: 30s, 5m (default 10s).',
  },
} as const

/** Reads the option as the control methods take it. */
export function waitOf(options: { readonly for?: string | undefined }): {
  readonly forMs?: number
} {
  const forMs = durationOption('for', options.for, timeoutMsMax)
  return forMs === undefined ? {} : { forMs }
}
