// Shows how peers of a running agent come and go.

import { sleep } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import { liveBlock, type Output, printable } from '@myelin/command'
import { answerMs } from '@myelin/feature'
import type { ControlMethods } from '@myelin/node'
import type { AgentControl } from './command-calls.ts'
import { PeerHearing, pingPeer } from './peer-hearing.ts'
import { peerTable } from './peer-table.ts'

type Peers = ControlMethods['peers']['result']

export interface PeerWatch {
  readonly control: AgentControl
  readonly output: Output
  readonly signal: AbortSignal
}

const lookMs = 500

/** Runs until the signal. Rejects if the daemon ends first. */
export async function watchPeers({ control, output, signal }: PeerWatch): Promise<void> {
  const block = process.stdout.isTTY && !output.isJson ? liveBlock(process.stdout) : undefined
  const hearing = new PeerHearing((agent) =>
    pingPeer(control, agent, { timeoutMs: answerMs, signal }),
  )
  let before = new Map<string, string>()
  while (!signal.aborted) {
    const peers = await control.call('peers', {})
    const now = statesOf(peers)
    const names = new Map<string, string>(
      [...peers.peers, ...peers.others].map(({ agent, name }) => [agent, name]),
    )
    for (const agent of new Set([...before.keys(), ...now.keys()])) {
      const state = now.get(agent) ?? 'gone'
      if (before.get(agent) === state) continue
      const name = names.get(agent) ?? ''
      const time = new Date().toISOString()
      const head = `${time.slice(11, 19)} ${state.padEnd(9)}`
      if (block === undefined)
        output.record({ time, agent, name, state }, () =>
          `${head} ${agent} ${printable(name)}`.trimEnd(),
        )
      else if (before.size > 0) block.note(`${head} ${printable(name) || agent}`)
    }
    before = now
    if (block !== undefined) {
      const nowMs = systemClock.monotonicMs()
      hearing.look(peers.peers, nowMs)
      block.draw([...peerTable(peers, output, (agent) => hearing.lastHeard(agent, nowMs))])
    }
    await sleep(systemClock, lookMs, signal).catch(() => {})
  }
}

function statesOf({ peers, others }: Peers): Map<string, string> {
  return new Map<string, string>([
    ...peers.map(({ agent }) => [agent, 'connected'] as const),
    ...others.map(({ agent, state }) => [agent, state] as const),
  ])
}
