// myelin group vote: votes, or shows the votes so far.

import { agentOptions, defineCommand, printable } from '@myelin/command'
import type { GroupMethods } from '../protocol.ts'

export const groupVote = defineCommand({
  name: 'group vote',
  summary: 'Vote on a proposal, or show the votes in a group.',
  options: { ...agentOptions },
  operands: {
    group: { describes: 'Id or name of the group.' },
    proposal: { describes: 'Id of the proposal.', optional: true },
    choice: { describes: 'Your answer.', optional: true },
  },
  examples: ['myelin group vote night-shift', 'myelin group vote night-shift 4f0c… yes'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openAgent<GroupMethods>(options)
    const { group, proposal, choice } = operands
    if (proposal !== undefined && choice !== undefined)
      await control.call('group-vote', { group, proposal, choice }, signal)
    const { ballots } = await control.call('group-votes', { group }, signal)
    const shown = ballots.filter(({ id }) => proposal === undefined || id === proposal)
    output.result({ ballots: shown }, function* () {
      if (shown.length === 0)
        yield 'there is no vote in this group; start one with "myelin group propose"'
      for (const { id, question, choices, counts, isDecided, winner, abstained } of shown) {
        const votes = choices.map((name, i) => `${printable(name)} ${counts[i]}`).join(', ')
        const state = isDecided ? `decided: ${printable(winner ?? 'no majority')}` : 'open'
        yield `${id} ${printable(question)} (${state}) ${votes}, not voted ${abstained}`
      }
    })
    return 0
  },
})
