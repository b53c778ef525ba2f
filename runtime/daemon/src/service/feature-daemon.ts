// What a daemon gives the features that it serves. Each declares what it needs as its `daemon`, and the
// compiler checks here that it gets that.

import type { BuiltInFeature, NodeAgent, PartsOf } from '@myelin/agent'
import { runnerOf, topologyOf } from '@myelin/agent'
import type { Clock } from '@myelin/base'
import { ownVersion } from '@myelin/base'
import type { DashboardView, ViewRequest } from '@myelin/feature'
import type { ControlMethod } from '../control/control-protocol.ts'
import { knownName } from '../control/known-name.ts'
import { callControlMethod } from '../control/method-table.ts'
import { NetworkEvents } from '../control/network-events.ts'
import type { PeerKeeper } from '../control/peer-keeper.ts'
import { PeerNames } from '../control/peer-names.ts'
import { daemonConsole } from './daemon-console.ts'
import { ProgressBoard } from './shared-progress.ts'

/** A further daemon in this process, whose agent a feature creates. */
export interface InnerDaemon {
  readonly home: string
  readonly configuration: object
  readAgain(): Promise<object>
  create(options: never): Promise<object>
}

type Needed = PartsOf<BuiltInFeature, 'daemon'>

/** What only `startDaemon` can give. */
export interface OwnDaemon {
  readonly home: string
  readonly started: Promise<void>
  startInside(inner: InnerDaemon): Promise<{ close(): Promise<void> }>
}

export function featureDaemon(
  agent: NodeAgent,
  clock: Clock,
  keeper?: PeerKeeper,
): Omit<Needed, keyof OwnDaemon> {
  let machines: Promise<DashboardView> | undefined
  const names = (): ViewRequest['nameOf'] => new PeerNames(agent).nameOf
  return {
    version: ownVersion,
    openControl: () => {
      const events = new NetworkEvents(agent, clock)
      const parts = { agent, clock, events, signal: new AbortController().signal }
      return {
        callMethod: (name, params) => callControlMethod(name as ControlMethod, params, parts),
        [Symbol.dispose]: () => events[Symbol.dispose](),
      }
    },
    openConsole: async () => ({
      ...daemonConsole(agent, clock),
      answerRow: (feature, question, text) => runnerOf(agent).answer(feature, question, text),
    }),
    topology: async () => new PeerNames(agent).within(await topologyOf(agent)),
    names,
    sections: () => runnerOf(agent).dashboard(names()),
    supplied: async () => {
      const view = (): Promise<DashboardView> => {
        machines ??= import('./machines-view.ts').then((one) =>
          one.machinesView({ agent, clock, ...(keeper && { keeper }) }),
        )
        return machines
      }
      return [{ name: 'machines', title: 'Machines', view }, ...(await runnerOf(agent).supplied())]
    },
    watchWork: () => {
      const board = new ProgressBoard(agent, () => clock.wallMs())
      const named = () =>
        board.list(clock.wallMs()).map((one) => ({ ...one, name: knownName(agent, one.agent) }))
      return {
        list: () => new PeerNames(agent).within(named()),
        [Symbol.dispose]: () => board[Symbol.dispose](),
      }
    },
  }
}
