// myelin ca members: shows the authority of which this agent is a member, and what waits for approval.

import { agentOptions, alignColumns, defineCommand, printable } from '@myelin/command'
import { quorumAdvice } from '../../refusal.ts'
import type { MemberStatus, ThresholdMethods } from '../control.ts'
import { requestLines } from './request-lines.ts'

export const caMembers = defineCommand({
  name: 'ca members',
  summary: 'Show who shares the keys of an authority, and what waits for approval.',
  details: [
    "It asks the other members, and learns the founder's revocations, or after a restore those of all. The agent has to run.",
  ],
  options: {
    resume: {
      kind: 'flag',
      describes: 'After a restore, sign again although too few members answer.',
    },
    ...agentOptions,
  },
  examples: ['myelin ca members'],
  run: async ({ options, host, output, signal }) => {
    await using control = await host.openDaemon<ThresholdMethods>(options)
    const status = await control.call('threshold-status', { resume: options.resume }, signal)
    output.result(status, () => [
      ...authorityLines(status),
      ...status.approved.flatMap((one) => ['', `approved: ${one.id}`, ...requestLines(one)]),
      ...status.waiting.flatMap((one) => [
        '',
        `waits for: myelin ca approve ${one.id}`,
        ...requestLines(one),
      ]),
    ])
    return 0
  },
})

function authorityLines({ authority }: MemberStatus): string[] {
  if (authority === undefined) return ['this agent is no member of an authority']
  const { id, threshold, members, keys, revocations, isRestored, isChanging } = authority
  const held = 'signs nothing until more members answer, or you add --resume'
  const lacksQuorum = members.filter(({ answers }) => answers).length < threshold
  const absence = lacksQuorum
    ? ['too few answer', `nothing can be signed; ${quorumAdvice}`]
    : ['if one is lost', 'name all other members from now on: myelin ca reshare --members NAMES']
  const renew =
    'run "myelin ca reshare --members NAMES" at a member with current ones; one that has left runs "myelin end threshold"'
  return alignColumns([
    ['authority', `${id}, in which ${threshold} of ${members.length} sign together`],
    ...members.map(({ name, answers, isOutdated }, at) => [
      at === 0 ? 'founder' : 'member',
      `${printable(name)}${answers ? '' : ' (does not answer)'}${isOutdated ? ' (has no current shares)' : ''}`,
    ]),
    ['shares of', keys.join(', ') || 'no key yet'],
    ['revocations', String(revocations)],
    ...(isRestored ? [['restored', held]] : []),
    ...(isChanging
      ? [['unfinished', 'a change of the members; run "myelin ca reshare --members NAMES" again']]
      : []),
    ...(members.some(({ answers }) => !answers) ? [absence] : []),
    ...(members.some(({ isOutdated }) => isOutdated) ? [['for new shares', renew]] : []),
  ])
}
