// Opens the assistants of an agent: their keys, their database and their traces.

import { join } from 'node:path'
import { describeError, type Logger, type Tracer } from '@myelin/base'
import { type AllDuties, type FeatureHost, NodeError } from '@myelin/feature'
import type { AgentId, MeshKey } from '@myelin/identity'
import type { Assistant, LeaseOutcome, Newcomer } from '../../assistant.ts'
import type { MachineOwner } from '../../machine-owner.ts'
import type { MachineTeam } from '../../machine-team.ts'
import type { LeaseCluster } from '../leases/cluster-leases.ts'
import { MachineDatabase } from '../storage/machine-database.ts'
import { openMachineKeys } from '../storage/machine-keys.ts'
import { Ownership } from '../team/ownership.ts'
import { Team } from '../team/team.ts'
import type { TeamLinks } from '../team/team-links.ts'
import type { TeamCore } from '../team/team-parts.ts'
import { TeamRegistry } from '../team/team-registry.ts'
import { LocalMachine } from './local-machine.ts'
import { machineLines } from './machine-health.ts'

/** AI assistants, such as coding agents, that take part through this agent (docs/guides/coding-agents.md). */
export interface AgentAssistants {
  /** Gives an assistant its place. Dispose it when the assistant's program ends; its letters stay. */
  join(newcomer: Newcomer): Promise<Assistant>
  /** What the person who owns this machine sees and decides. */
  human(): Promise<MachineOwner>
  /** The colleagues of that person, and invitations for them. */
  team(): Promise<MachineTeam>
}

export interface RunningAssistants extends AgentAssistants, Pick<TeamLinks, 'route'> {
  /** The leases of a project, as its keepers tell them now. */
  leasesOf(project: string): Promise<LeaseOutcome>
}

export interface AssistantsCore extends TeamCore {
  /** All machines with this key have one owner. */
  readonly meshKey: MeshKey | undefined
  readonly mesh:
    | {
        members(): readonly { readonly agent: AgentId; readonly state: string }[]
        announce(): void
      }
    | undefined
  /** Throws `NODE_CONFIGURATION` if the settings name a collector whose packages are missing. */
  openTracer(): Promise<{ readonly tracer: Tracer } & AsyncDisposable>
}

type Host = FeatureHost<object, AssistantsCore>

/** Without a folder as home, letters live as long as the process. */
export async function openAssistants(
  host: Host,
  {
    databaseName,
    cluster,
  }: { readonly databaseName: string; readonly cluster?: LeaseCluster | undefined },
): Promise<RunningAssistants & AllDuties> {
  const { fabric: agent, home, core, judge, guard, clock, random, logger } = host
  const { store, passphrase, path } = home
  const { meshKey } = core
  const isOwnerOutdated = (): boolean => core.meshKey !== meshKey
  const keys = await openMachineKeys({ store, passphrase, random, meshKey })
  await using opened = new AsyncDisposableStack()
  const { tracer } = opened.use(await core.openTracer())
  const registry = await TeamRegistry.open(store, logger)
  const chosen = registry.state.name?.text
  const ownership = await Ownership.open({ agent, key: keys.owner, clock, random }, chosen)
  const shared = { agent, ownership, signer: home.keys, clock, random, logger }
  const team = new Team({
    ...shared,
    registry,
    core,
    judge,
    guard,
    trust: home.trust,
    isOwnerOutdated,
  })
  const database = openDatabase(path && join(path, databaseName), logger)
  const machine = opened.use(
    await LocalMachine.open({
      ...shared,
      keys,
      tracer,
      team,
      database,
      cluster,
      access: { judge, guard },
      isPresent: (peer) => isPresent(host, peer),
      announce: () => core.mesh?.announce(),
    }),
  )
  await opened.use(team).open(machine.owner.desk())
  const running = opened.move()
  return {
    join: (newcomer) => machine.join(newcomer),
    human: async () => machine.owner,
    team: async () => team,
    leasesOf: (project) => machine.leases.look(project),
    route: (to, from, refusers) => team.links.route(to, from, refusers),
    health: () => [...machineLines(database, clock.wallMs()), ...team.health()],
    forgetPeer: async (peer, options) => {
      if (team.removals.isForgetting(peer)) return { remaining: [], unchecked: [] }
      const note = machine.forget(peer, options)
      const ended = note === undefined ? [] : [{ kind: 'work of assistants', note }]
      const { remaining, ...inTeam } = await team.forget(peer)
      return { ended: [...ended, ...inTeam.ended], remaining, unchecked: [] }
    },
    end: async () => {
      await machine.end()
      await team.end()
    },
    close: () => running.disposeAsync(),
  }
}

function openDatabase(path: string | undefined, logger: Logger): MachineDatabase {
  try {
    return new MachineDatabase(path, logger)
  } catch (cause) {
    if (cause instanceof NodeError) throw cause
    throw new NodeError('NODE_FEATURE', `cannot open ${path}: ${describeError(cause)}`, { cause })
  }
}

/** Whether a peer is connected, or alive in the mesh. */
function isPresent({ fabric, core }: Host, peer: AgentId): boolean {
  if (fabric.peers().some(({ agent }) => agent === peer)) return true
  return core.mesh?.members().some((one) => one.agent === peer && one.state === 'alive') ?? false
}
