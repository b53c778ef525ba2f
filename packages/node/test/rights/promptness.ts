// How soon a change of rights is felt: many peers with open sessions speak without a pause, some of them by way of others too, and
// the last word that is heard after the change tells.

import { setTimeout as sleep } from 'node:timers/promises'
import { utf8Encode } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { eventually } from '@myelin/testkit'
import { enter, type Player, type Say, sayings } from './histories.ts'
import { openScene, type Scene, trust } from './scene.ts'

export interface Promptness {
  readonly peers: number
  readonly changes: readonly {
    readonly change: string
    /** From the change to the last message that was heard, in ms. */
    readonly longestMs: number
  }[]
}

interface Change {
  readonly name: string
  /** What others do first, such as the authority that makes the list. */
  prepare?(scene: Scene, players: readonly Player[]): Promise<void>
  take(scene: Scene, players: readonly Player[]): Promise<void>
}

/** Each for a third of the peers, so that nobody has lost its rights before. */
const changes: readonly Change[] = [
  {
    name: 'a role that is taken away',
    take: async ({ alice }, players) => {
      await Promise.all(players.map(({ agent }) => trust(alice.agent, agent.id, ['guest'])))
    },
  },
  {
    name: 'a removal',
    take: async ({ alice }, players) => {
      await Promise.all(players.map(({ agent }) => alice.agent.trust.remove(agent.id)))
    },
  },
  {
    name: 'a revocation',
    prepare: async ({ swarm }, players) => {
      for (const { certified } of players.slice(1)) await swarm.revoke(certified)
    },
    take: async ({ swarm, alice }, players) => {
      const last = players[0]?.certified
      if (last !== undefined) await swarm.revoke(last, alice.agent.certificates.verifier as never)
    },
  },
]

const pauseMs = 100
/** Long enough that silence is silence, in ms. */
const listeningMs = 3_000

export async function measureChanges(peers: number): Promise<Promptness> {
  await using scene = await openScene()
  const players: Player[] = []
  for (let i = 0; i < peers; i += 1)
    players.push(await enter(scene, `peer-${i}`, wayOf(i) !== sayings['a broadcast']))
  const { alice } = scene
  await Promise.all(players.map(({ agent }) => trust(alice.agent, agent.id)))
  const lastMs = new Map<AgentId, number>()
  const heard = alice.heard.set.bind(alice.heard)
  alice.heard.set = (word, from) => {
    if (from !== 'a member') lastMs.set(from, performance.now())
    return heard(word, from)
  }
  const stop = new AbortController()
  const speaking = players.map((player, i) => speak(scene, player, i, stop.signal))
  await eventually(() => lastMs.size === players.length, {
    what: 'everybody to be heard',
    withinMs: 60_000,
  })
  const found: { change: string; longestMs: number }[] = []
  const share = Math.ceil(players.length / changes.length)
  for (const [i, { name, prepare, take }] of changes.entries()) {
    const affected = players.slice(i * share, (i + 1) * share)
    await prepare?.(scene, affected)
    const startMs = performance.now()
    await take(scene, affected)
    await sleep(listeningMs)
    const late = affected.map(({ agent }) => (lastMs.get(agent.id) ?? 0) - startMs)
    found.push({ change: name, longestMs: Math.max(0, ...late) })
  }
  stop.abort()
  await Promise.all(speaking)
  return { peers: players.length, changes: found }
}

async function speak(
  scene: Scene,
  player: Player,
  index: number,
  signal: AbortSignal,
): Promise<void> {
  const { agent } = player
  const byOthers = wayOf(index)
  const play = { scene, player, lender: player.certified }
  for (let count = 0; !signal.aborted; count += 1) {
    const word = `${index} ${count}`
    await agent.send(scene.alice.agent.id, 'data', utf8Encode(word)).catch(() => {})
    await byOthers?.(play, `${word} by others`).catch(() => {})
    await sleep(pauseMs)
  }
}

/** Some speak by way of others, too, which costs much more. */
function wayOf(index: number): Say | undefined {
  return [sayings['sealed mail'], sayings['a broadcast']][index % 16]
}
