// Daemons that form a cluster and are killed again and again while clients use it. What the clients were told has to be
// linearizable, and what was confirmed once has to be there in the end.

import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Networks, skipWithoutNamespaces } from '@myelin/fixtures/networks/namespaces'
import { freePort } from '@myelin/testkit'
import { Clients } from './clients.ts'
import { addressOf, type FaultKind, Faults } from './faults.ts'
import { ClusterMember } from './member.ts'

const clientCount = 6
const keysPerRound = 3
/** Values of earlier rounds that are read after each one. After the last round, all are. */
const oldKeysRead = 5
/**
 * How long a cluster whose members are all there may take to answer. With PBFT, it doubles its patience with each primary that
 * has failed.
 */
const recoveryMs = 120_000
const port = 4001

export interface ClusterCrashOptions {
  readonly rounds: number
  /** Five members with Raft, or four with PBFT. */
  readonly tolerates?: 'crashes' | 'lies'
  readonly onRound?: (round: number, clients: Clients) => void
  /** Ends the test early, and the daemons with it. */
  readonly signal?: AbortSignal
}

export interface ClusterCrashReport {
  readonly calls: number
  readonly unanswered: number
  readonly counts: Readonly<Record<FaultKind, number>>
  readonly faults: readonly string[]
  /** It stays if there are faults. */
  readonly folder: string
}

export async function clusterRounds({
  rounds,
  tolerates = 'crashes',
  onRound,
  signal,
}: ClusterCrashOptions): Promise<ClusterCrashReport> {
  const folder = await mkdtemp(join(tmpdir(), 'myelin-crash-cluster-'))
  await using open = new AsyncDisposableStack()
  const networks = skipWithoutNamespaces === false ? open.use(new Networks('lan')) : undefined
  const names = ['a', 'b', 'c', 'd', 'e'].slice(0, tolerates === 'lies' ? 4 : 5)
  const members: ClusterMember[] = []
  for (const [i, name] of names.entries()) {
    const machine = networks?.machine(name, { lan: addressOf(i) })
    const at = machine === undefined ? ['127.0.0.1', await freePort()] : [addressOf(i), port]
    members.push(
      new ClusterMember({ name, folder, machine, address: `/ip4/${at[0]}/tcp/${at[1]}` }),
    )
  }
  open.defer(async () => void (await Promise.all(members.map((member) => member.kill()))))
  await found(members, tolerates)
  const clients = new Clients(members)
  const struck = new Faults(members)
  const faults: string[] = []
  const scene = { members, clients, signal }
  for (let round = 1; round <= rounds && faults.length === 0; round += 1) {
    if (signal?.aborted) break
    faults.push(...(await live(round, { ...scene, struck })))
    onRound?.(round, clients)
  }
  if (faults.length === 0) faults.push(...(await settled([...clients.history.keys()], scene)))
  const { calls, unanswered } = clients
  if (faults.length === 0) open.defer(() => rm(folder, { recursive: true }))
  return { calls, unanswered, counts: struck.counts, faults, folder }
}

/** Makes the members, which trust each other then, and starts their cluster. */
export async function found(
  members: readonly ClusterMember[],
  tolerates: 'crashes' | 'lies' = 'crashes',
): Promise<void> {
  await Promise.all(members.map((member) => member.create()))
  await Promise.all(members.map((member) => member.start()))
  for (const [i, member] of members.entries())
    for (const other of members.slice(0, i)) {
      const invited = await other.control?.call('invite', { roles: ['member'] })
      await member.control?.call('join', { token: invited?.token ?? '', roles: ['member'] })
    }
  const all = members.map(({ name }) => name)
  await Promise.all(
    members.map((member) =>
      member.control?.call('cluster-start', { members: all, isNew: true, tolerates }),
    ),
  )
}

interface Scene {
  readonly members: readonly ClusterMember[]
  readonly clients: Clients
  readonly signal: AbortSignal | undefined
}

/** One round. Returns what does not hold after it. */
async function live(
  round: number,
  { struck, ...scene }: Scene & { readonly struck: Faults },
): Promise<readonly string[]> {
  const { members, clients } = scene
  const keys = Array.from({ length: keysPerRound }, (_, i) => `${round}-${i}`)
  const old = [...clients.history.keys()].toSorted(() => Math.random() - 0.5).slice(0, oldKeysRead)
  const over = new AbortController()
  const working = Array.from({ length: clientCount }, (_, i) =>
    clients.work(`${i}`, keys, over.signal),
  )
  await struck.strike(await leaderOf(members))
  await sleep(300)
  over.abort()
  await Promise.all(working)
  return await settled([...keys, ...old], scene)
}

/** Reads the values through two members, and judges all that clients have heard of them. */
async function settled(
  keys: readonly string[],
  { members, clients, signal }: Scene,
): Promise<readonly string[]> {
  const endMs = performance.now() + recoveryMs
  for (const key of keys)
    for (const member of members.toSorted(() => Math.random() - 0.5).slice(0, 2))
      while ((await clients.get('judge', member, key)) === undefined) {
        // Ctrl+C has reached the members, too.
        if (signal?.aborted) return []
        if (performance.now() > endMs)
          return [`${member.name} does not answer, though all are there`]
        await sleep(50)
      }
  return keys.flatMap((key) => clients.faultsOf(key))
}

async function leaderOf(members: readonly ClusterMember[]): Promise<string | undefined> {
  const status = await members[0]?.control?.call('cluster-status', {}).catch(() => undefined)
  return status?.members.find(({ isLeader }) => isLeader)?.name
}
