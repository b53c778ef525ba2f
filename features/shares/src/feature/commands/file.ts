// myelin file receive.

import { resolve } from 'node:path'
import { readSize } from '@myelin/base'
import { linkedPath, usageError } from '@myelin/command'
import { define, lifetime } from './agent-calls.ts'
import { keepSharing, offeredOf, peerOption, sharingOptions } from './sharing.ts'

export const nameByDefault = 'inbox'

export const fileReceive = define({
  name: 'file receive',
  isService: true,
  runsAgent: true,
  summary: 'Let peers send files into a folder.',
  details: [
    'Each transfer appears in a new folder of its own, when it is complete and verified. The quota counts the transfers that are still there, and the unfinished ones.',
    lifetime,
  ],
  options: {
    from: peerOption,
    quota: { kind: 'text', value: 'SIZE', describes: 'Such as 20GB. This is required.' },
    as: {
      kind: 'text',
      value: 'NAME',
      describes: `The name by which peers know it (default: ${nameByDefault}).`,
    },
    ...sharingOptions('files'),
  },
  operands: { dir: { describes: 'The folder. It is made if it is missing.' } },
  examples: ['myelin file receive incoming --from bob --quota 20GB'],
  run: (context) => {
    const { operands, options } = context
    const quotaBytes = Math.floor(readSize(options.quota ?? '') ?? 0)
    if (!(quotaBytes > 0 && Number.isSafeInteger(quotaBytes)))
      throw usageError('say how much peers may store, such as --quota 20GB')
    const offered = offeredOf(options.as ?? nameByDefault, { ...options, to: options.from })
    const folder = linkedPath(pathOf(operands.dir), options.store ? context.environment : {})
    return keepSharing(context, 'share-folder', { ...offered, folder, quotaBytes })
  },
})

/** An unset variable of a script must not stand for the current folder. */
export function pathOf(written: string): string {
  if (written === '') throw usageError('the path is empty; write . for the current folder')
  return resolve(written)
}
