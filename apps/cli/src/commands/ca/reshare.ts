// myelin ca reshare: replaces, adds or removes members of an authority, and gives all of them new shares.

import { resolve } from 'node:path'
import { agentOptions, defineCommand, numberOption, printable, usageError } from '@myelin/command'
import { loadAgentSettings } from '../../agent/agent-home.ts'
import { authorityHomeByDefault, authorityOptions } from '../../authority/authority-home.ts'
import { linkTo, membersNamed, readPlace, writePlace } from '../../authority/authority-members.ts'

export const caReshare = defineCommand({
  name: 'ca reshare',
  summary: 'Replace, add or remove members of an authority, or refresh their shares.',
  details: [
    'Run it at a member that stays. All future members have to run and to approve, and so does a threshold of the present ones. Keys and certificates stay the same, and no old share works together with a new one.',
    'If it is interrupted, run it again. The approvals are kept.',
  ],
  options: {
    members: {
      kind: 'text',
      value: 'NAMES',
      describes: 'All members from now on beside this agent, such as bob,dia.',
    },
    threshold: {
      kind: 'text',
      value: 'NUMBER',
      describes: 'How many members sign together (default: as before).',
    },
    founder: {
      kind: 'text',
      value: 'NAME',
      describes: 'The member that runs the authority (default: as before, or else this one).',
    },
    ...agentOptions,
    ...authorityOptions,
  },
  examples: [
    'myelin ca reshare --members bob,dia',
    'myelin ca reshare --members bob,cem,dia --threshold 3',
  ],
  run: async ({ options, environment, output, signal }) => {
    if (options.members === undefined)
      throw usageError('name all other members from now on, such as --members bob,dia')
    const { awaitApproval, MembersError } = await import('@myelin/authority/members')
    const { systemClock } = await import('@myelin/base/system')
    const { connectControl } = await import('@myelin/daemon/control')
    const folder = options.ca ?? authorityHomeByDefault
    const before = await readPlace(folder)
    const home = resolve((await loadAgentSettings({ options, environment })).home)
    await using control = await connectControl(home)
    const members = await membersNamed(control, options.members)
    const named = options.founder === undefined ? undefined : { names: [options.founder] }
    const founder = named && (await control.call('threshold-agents', named)).agents.at(-1)
    if (founder !== undefined && !members.includes(founder))
      throw usageError('--founder has to be this agent, or one of --members')
    const threshold = numberOption('threshold', options.threshold, { min: 2, max: members.length })
    const plan = await control.call('threshold-plan', { members, threshold, founder }, { signal })
    if ('fault' in plan) throw new MembersError(plan)
    const { change } = plan
    if (change.threshold > members.length)
      throw usageError(
        `${change.threshold} members sign together; name more, or give a lower --threshold`,
      )
    const place = { authority: change.before.id, home }
    const isFounder = change.members[0] === members[0]
    const hasFolder = before?.authority === place.authority
    if (isFounder && !hasFolder && change.before.charter.members[0] !== members[0])
      throw usageError(
        `a new founder needs the folder of the authority, which is not in ${folder}; restore it from a backup, or name it with --ca`,
      )
    if (!plan.isDone) await awaitApproval(linkTo(place, { output, signal }), change, systemClock)
    // This comes first, so that the folder is right however the change comes to its end.
    if (isFounder && hasFolder && before.home !== home) await writePlace(folder, place)
    const request = JSON.stringify(change)
    const done = plan.isDone
      ? { left: [] }
      : await control.call('threshold-reshare', { request }, { signal })
    if ('fault' in done) throw new MembersError(done)
    const { authority } = place
    const { left } = done
    output.result({ authority, members: change.members, threshold: change.threshold, left }, () => [
      `${members.length} members have new shares, and ${change.threshold} of them sign together`,
      ...left.map(
        (name) =>
          `${printable(name)} has left; if it still exists, run "myelin end threshold" there`,
      ),
      'Back up each member again, and delete its older backups: old shares still work with each other.',
    ])
    return 0
  },
})
