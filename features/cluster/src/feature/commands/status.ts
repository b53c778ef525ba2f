// myelin cluster status: the members, and who leads.

import { base64urlDecode, emptyBytes, shellWord } from '@myelin/base'
import {
  agentOptions,
  defineCommand,
  payloadLine,
  printable,
  showValue,
  storedLine,
} from '@myelin/command'
import { removedText, supersededText } from '../../cluster-members.ts'
import type { ClusterMethods, ControlClusterMember } from '../protocol.ts'

export const clusterStatus = defineCommand({
  name: 'cluster status',
  summary: 'Show the members of the cluster, its leader, and open decisions.',
  options: { ...agentOptions },
  examples: ['myelin cluster status'],
  run: async ({ options, host, output, signal }) => {
    await using control = await host.openAgent<ClusterMethods>(options)
    const status = await control.call('cluster-status', {}, signal)
    output.result(status, function* () {
      const { at, role, term, committed, members, decisions, isRecovering } = status
      if (role === 'none') yield 'in no cluster'
      else if (status.isRemoved === true) yield `${removedText.says}; run: ${removedText.mend}`
      else if (status.supersededBy !== undefined)
        yield* Object.values(supersededText(status.supersededBy))
      else {
        const hasLeader = members.some(({ isLeader }) => isLeader)
        const next =
          status.tolerates === 'lies'
            ? 'the next write needs a quorum to choose one'
            : 'nothing is decided'
        const leaders = hasLeader ? '' : `; no leader, so ${next}`
        yield at === undefined
          ? `term ${term}, ${committed} entries${leaders}`
          : `${at}, revision ${committed}`
        if (status.id !== undefined) yield `cluster ${status.id}`
        if (isRecovering)
          yield 'the log of this agent was damaged or restored; it votes again when it has caught up with a majority of the others'
        if (status.checksAuthors === false)
          yield 'votes and locks can be forged until more members run this version of Myelin'
        const rows = members.map(({ name, agent, isLeader, isVoter, lag, ...standing }) => [
          printable(name),
          agent,
          isLeader ? 'leader' : isVoter ? 'voter' : 'learner',
          lag === undefined ? '' : String(lag),
          remarkOn(standing),
        ])
        yield* output.table([['NAME', 'AGENT', 'ROLE', 'LAG', ''], ...rows])
      }
      for (const { id, topic, value } of decisions) {
        const shown = storedLine(
          output,
          payloadLine(showValue(base64urlDecode(value) ?? emptyBytes)),
        )
        // The proposer chooses the id, and the reader pastes this line into a shell.
        const command = `myelin cluster vote ${shellWord(printable(id))} yes|no`
        yield `vote on ${printable(topic)} ${shown} with: ${command}`
      }
    })
    return 0
  },
})

function remarkOn({ hasLied, isForeign, isReachable }: Partial<ControlClusterMember>): string {
  if (hasLied === true) return 'has lied'
  if (isForeign === true) return 'in another cluster'
  return isReachable === false ? 'unreachable' : ''
}
