// myelin repair: saves all that is readable from the damaged databases of a home.

import type { RepairedFile } from '@myelin/agent/stores'
import { agentOptions, defineCommand, printable } from '@myelin/command'
import { loadAgentSettings } from '../agent/agent-home.ts'

/** A line has a path, or all that the owner has to do. */
const lineLengthMax = 1000

export const repair = defineCommand({
  name: 'repair',
  summary: 'Save what is readable from the damaged files of an agent.',
  details: [
    'Reads every database of the home, and replaces each damaged one with a new one that has all readable rows. The damaged file stays beside it, with the ending -damaged. The agent must be stopped.',
    'If something cannot be saved, the command says what, and leaves that file as it is until you add --yes. A backup may have more.',
  ],
  options: {
    yes: { kind: 'flag', describes: 'Give up what cannot be saved.' },
    ...agentOptions,
  },
  examples: ['myelin repair', 'myelin repair --yes'],
  run: async ({ options, environment, output }) => {
    const { filesInUse } = await import('@myelin/node')
    const { repairHome } = await import('@myelin/agent/stores')
    const { configuration, home } = await loadAgentSettings({
      options,
      environment,
      mustBeSure: true,
    })
    const { elsewhere } = await filesInUse(home, { configuration, files: [] })
    const files = await repairHome({ folder: home, elsewhere, acceptsLosses: options.yes === true })
    output.result({ home, files }, () =>
      files.length === 0
        ? [`no file in ${home} is damaged`]
        : files.flatMap(linesOf).map((line) => printable(line, lineLengthMax)),
    )
    return files.every(({ isRepaired }) => isRepaired) ? 0 : 1
  },
})

function linesOf({
  path,
  reason,
  isRepairable,
  advice,
  losses,
  isRepaired,
  original,
  todo,
}: RepairedFile): string[] {
  const found = `${path} is damaged: ${reason}`
  if (!isRepairable) return [found, `  ${advice}`]
  if (!isRepaired)
    return [
      found,
      `  a repair would lose ${losses.join(', and ')}`,
      '  restore a backup, or accept that with: myelin repair --yes',
    ]
  return [
    `repaired ${path}`,
    `  lost: ${losses.join(', and ') || 'nothing'}`,
    ...(original === undefined
      ? []
      : [`  the damaged file is ${original}; delete it when you need it no more`]),
    ...(todo === undefined ? [] : [`  ${todo}`]),
  ]
}
