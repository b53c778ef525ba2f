// myelin peers: lists connected peers and other agents that are known.

import { agentOptions, defineCommand, usageError } from '@myelin/command'
import { answerMs } from '@myelin/feature'
import type { ControlMethods } from '@myelin/node'
import type { AgentControl } from '../agent/command-calls.ts'
import { pingPeer } from '../agent/peer-hearing.ts'
import { type ListedPeer, peerTable } from '../agent/peer-table.ts'
import { watchPeers } from '../agent/peer-watch.ts'

/** The time limit of --ping, which allows for slow connections. */
const timeoutMs = 5000

export const peers = defineCommand({
  name: 'peers',
  summary: 'List connected peers, and other agents that are known.',
  details: [
    'Agents without a session follow with their state. The mesh reports them as alive, suspect or failed; "found" means that discovery has seen them.',
    'In a terminal, the column HEARD shows whether a peer answers, because a machine that loses its network counts as connected for up to two minutes.',
  ],
  options: {
    ping: { kind: 'flag', describes: 'Measure the round-trip time to each peer.' },
    watch: {
      kind: 'flag',
      short: 'w',
      describes: 'Keep running and show changes: as a table in a terminal, otherwise as lines.',
    },
    ...agentOptions,
  },
  examples: ['myelin peers', 'myelin peers --watch', 'myelin peers --ping --json'],
  run: async ({ options, host, output, signal }) => {
    if (options.ping && options.watch)
      throw usageError('--ping and --watch cannot be combined; give one of them')
    await using control = await host.openDaemon<ControlMethods>(options)
    if (options.watch) {
      await watchPeers({ control, output, signal })
      return 0
    }
    const { peers: connected, others, pool } = await control.call('peers', {}, signal)
    const listed = options.ping ? await ping(control, connected, { timeoutMs, signal }) : connected
    const isAsked = output.isTerminal && !output.isJson && !options.ping
    const silent = isAsked ? await silentOnes(control, connected, signal) : undefined
    const lastHeard = silent && ((agent: string) => (silent.has(agent) ? 'no answer' : 'now'))
    output.result({ peers: listed, others, pool }, function* () {
      yield* peerTable({ peers: listed, others }, output, lastHeard)
      const { dialled, idle, created, evicted } = pool
      const ended = Object.values(evicted).reduce((sum, count) => sum + count, 0)
      if (listed.length > 0)
        yield `pool: ${dialled} sessions opened by this agent, ${idle} idle; in total ${created} opened, ${ended} closed or replaced`
    })
    return 0
  },
})

async function ping(
  control: AgentControl,
  connected: readonly ListedPeer[],
  options: { readonly timeoutMs: number; readonly signal: AbortSignal },
): Promise<ListedPeer[]> {
  return await Promise.all(
    connected.map(async (peer) => {
      return { ...peer, roundTripMs: await pingPeer(control, peer.agent, options) }
    }),
  )
}

/** Returns peers that have a session but do not answer, perhaps because their machine has lost its network. */
async function silentOnes(
  control: AgentControl,
  connected: readonly ListedPeer[],
  signal: AbortSignal,
): Promise<ReadonlySet<string>> {
  const pinged = await ping(control, connected, { timeoutMs: answerMs, signal })
  return new Set(pinged.flatMap((peer) => (peer.roundTripMs === null ? [peer.agent] : [])))
}
