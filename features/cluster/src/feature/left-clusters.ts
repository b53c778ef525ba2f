// The clusters that may still count this agent, although it has left by force or was restored. With an
// empty log it could vote twice there, so it begins nothing that could be one of them.

import { readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { type Clock, concatBytes, sleep, utf8Encode } from '@myelin/base'
import { writeFileAtomic } from '@myelin/base/system'
import { faultyMax } from '@myelin/consensus'
import type { ClusterKind } from '@myelin/engines/replicas'
import { NodeError } from '@myelin/feature'
import { clusterFault } from '../call-errors.ts'
import { ClusterFrames, type ClusterFramesParts } from '../cluster-frames.ts'
import { encodeHead, readHead } from '../identity-frames.ts'
import { answersMs, rememberedMax } from '../limits.ts'
import { decodeRoll, encodeRoll, type RollAnswer } from '../roll-frames.ts'
import { leftFile } from './names.ts'

export interface LeftCluster {
  readonly lineage: string
  /** Those that have not said yet that they do not count this agent. It may be among them. */
  readonly members: readonly string[]
  /** How many of them may lie. */
  readonly faulty: number
  readonly committed: number
}

type AskingParts = ClusterFramesParts & { readonly clock: Clock }

export function leftClusterOf(kind: ClusterKind, committed = 0): LeftCluster {
  const { lineage = '', lastMembers: members = kind.members, tolerates } = kind
  const faulty = tolerates === 'lies' ? faultyMax(members.length) : 0
  return { lineage, members, faulty, committed }
}

export class LeftClusters {
  readonly #path: string | undefined
  #inMemory: readonly LeftCluster[] = []

  constructor(home: string | undefined) {
    this.#path = home === undefined ? undefined : join(home, leftFile)
  }

  async add(left: LeftCluster): Promise<void> {
    await this.#write([...(await this.#read()), left].slice(-rememberedMax))
  }

  /**
   * Throws `NODE_CLUSTER` if what the agent is about to found or join could be a cluster that it has
   * left. Resolves to whether one with this lineage may still be there.
   */
  async check(wanted: ClusterKind, parts: AskingParts): Promise<boolean> {
    const { id } = parts.agent
    const { lineage = '', members, from = [] } = wanted
    const named = [...members, ...from].filter((one) => one !== id)
    // One that waits for Raft takes the lineage of the cluster that adds it.
    const isJoining = members.length === 0
    const mayBeMeant = (left: LeftCluster) => isJoining || left.lineage === lineage
    const before = await this.#read()
    if (!before.some(mayBeMeant)) return false
    const all: LeftCluster[] = []
    for (const left of before)
      all.push(...(mayBeMeant(left) ? await settle(left, from, parts) : [left]))
    await this.#write(all)
    const open = all.filter(mayBeMeant)
    const remove = `run "myelin cluster remove ${id}" there first, and keep its members running`
    const says = 'a cluster that this agent has left may still count it, and it could vote twice'
    if (open.some((left) => named.some((one) => left.members.includes(one)))) {
      const other = isJoining ? '' : '; or found another one, with --name NAME at each founder'
      throw clusterFault(`${says}; ${remove}${other}`)
    }
    if (open.length > 0 && isJoining && named.length === 0)
      throw clusterFault(`${says}; name a member of another cluster with --from, or ${remove}`)
    return open.length > 0
  }

  async #read(): Promise<readonly LeftCluster[]> {
    if (this.#path === undefined) return this.#inMemory
    try {
      const { version, clusters } = JSON.parse(await readFile(this.#path, 'utf8'))
      if (version !== 1 || !Array.isArray(clusters)) throw new TypeError('its format is not known')
      return clusters
    } catch (cause) {
      if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return []
      throw new NodeError('NODE_CLUSTER', `${this.#path} cannot be read; restore it`, { cause })
    }
  }

  async #write(clusters: readonly LeftCluster[]): Promise<void> {
    if (this.#path === undefined) this.#inMemory = clusters
    else if (clusters.length === 0) await rm(this.#path, { force: true })
    else await writeFileAtomic(this.#path, utf8Encode(JSON.stringify({ version: 1, clusters })))
  }
}

/** Returns what is left of the doubt when the members have answered. `further` may have been added since. */
async function settle(
  left: LeftCluster,
  further: readonly string[],
  parts: AskingParts,
): Promise<readonly LeftCluster[]> {
  const asked = [...new Set([...left.members, ...further])].filter((one) => one !== parts.agent.id)
  const standings = await ask(asked, left, parts)
  const isKnown = (one: string) => left.members.includes(one)
  const removals = asked.filter((one) => isKnown(one) && standings.get(one) === 'removed')
  if (removals.length > left.faulty) return []
  const members = asked.filter((one) =>
    standings.has(one) ? standings.get(one) === 'member' : isKnown(one),
  )
  return members.length === 0 ? [] : [{ ...left, members }]
}

async function ask(
  members: readonly string[],
  { lineage, committed }: LeftCluster,
  parts: AskingParts,
): Promise<ReadonlyMap<string, RollAnswer['standing']>> {
  const standings = new Map<string, RollAnswer['standing']>()
  const frames = new ClusterFrames(parts)
  using _listening = frames.listen({
    isMember: () => false,
    take: (from, frame) => {
      const roll = decodeRoll(readHead(frame)[1])
      if (roll?.kind === 'answer' && members.includes(from)) standings.set(from, roll.standing)
      return undefined
    },
  })
  // Without a head, the members would take this agent for what it has last said that it is.
  const head = encodeHead({ isWitness: false })
  const question = concatBytes(head, encodeRoll({ kind: 'question', lineage, committed }))
  for (let tries = 0; tries < 20 && standings.size < members.length; tries += 1) {
    for (const member of members) if (!standings.has(member)) frames.send(member, question)
    await sleep(parts.clock, answersMs / 20)
  }
  return standings
}
