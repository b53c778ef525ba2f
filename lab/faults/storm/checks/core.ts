// What must hold of mail, certificates, audit logs and memory after a storm. Each check says what does not.

import { judgeOnce } from '../../outage/outage.ts'
import { linesOf } from '../../outage/scene.ts'
import type { Myelin } from '../authority.ts'
import type { Guest } from '../guests.ts'
import { itemOf, Ledger } from '../ledger.ts'
import { recipientOf, type StormScene } from '../scene.ts'

/**
 * How long an agent may take to hear of a revocation: the authority may be away just then, and is asked again after up to twice the
 * time that it was.
 */
const newsMsMax = 45_000
/** By how much the heap of the last third of a storm may exceed that of the second. */
const growthMax = 0.1

/** Of a guest, what the checks look at. */
type Known = Pick<Guest, 'name' | 'revokedMs'> & { readonly agent: Pick<Guest['agent'], 'id'> }

interface Read {
  readonly from: string
  readonly text: string
}

function readBy(folder: string, name: string): Read[] {
  return linesOf(folder, `${name}-read`).lines.map((line) => {
    const [, from = '', ...words] = line.split(' ')
    return { from, text: words.join(' ') }
  })
}

/**
 * Every mail was confirmed, and what was confirmed was read once. Not in the order of its numbers: what a full disk refuses is sent
 * again behind others.
 */
export function checkMail(folder: string, scene: StormScene): string[] {
  const due = scene.mailsDue
  const stranded = new Ledger(folder).rows('stranded').filter(({ kind }) => kind === 'mail')
  const names = scene.agents.map(({ name }) => name)
  const stored = new Map(
    names.map((name) => [
      name,
      linesOf(folder, `${name}-stored`).lines.map((line) => Number.parseInt(line, 10)),
    ]),
  )
  const unconfirmed = names.flatMap((name) => {
    const missing = due - new Set(stored.get(name)).size
    return missing > 0 ? [`${name}: ${missing} mails were never confirmed`] : []
  })
  const misread = names.flatMap((to) => {
    const read = readBy(folder, to)
    return names.flatMap((from) => {
      if (from === to) return []
      const handled = read.filter((one) => one.from === from).map(({ text }) => Number(text))
      const sent = stored.get(from)?.filter((one) => recipientOf(scene, from, one).name === to)
      const unread = new Set(stranded.flatMap(({ at, item }) => (at === to ? item : [])))
      const owed = sent?.filter((number) => !unread.has(itemOf(from, number)))
      return judgeOnce(`${from} to ${to}`, handled, owed ?? [])
    })
  })
  return [...unconfirmed, ...misread]
}

/** How many mails went by which way. */
export function waysOf(folder: string, { agents }: StormScene): Record<string, number> {
  const ways: Record<string, number> = {}
  for (const { name } of agents)
    for (const line of linesOf(folder, `${name}-stored`).lines) {
      const way = line.split(' ')[1] ?? ''
      ways[way] = (ways[way] ?? 0) + 1
    }
  return ways
}

/** Whose words each agent has read, of those that began after it should have known of the revocation. */
export function checkRevoked(
  folder: string,
  { agents }: StormScene,
  guests: readonly Known[],
): string[] {
  return agents.flatMap(({ name }) => {
    const read = readBy(folder, name)
    return guests.flatMap((guest) => {
      const sentMs = read
        .filter(({ from }) => from === guest.agent.id)
        .map(({ text }) => Number(text.split(' ')[1]))
      const { revokedMs } = guest
      if (revokedMs === undefined)
        return sentMs.length === 0 ? [`${name} has not heard ${guest.name}, who is welcome`] : []
      const late = sentMs.filter((ms) => ms > revokedMs + newsMsMax)
      const lastMs = Math.max(...late) - revokedMs
      return late.length === 0
        ? []
        : [`${name} has heard ${guest.name} ${lastMs} ms after its certificate was revoked`]
    })
  })
}

/** Nobody who was revoked has a session. */
export async function checkPeers(
  myelin: Myelin,
  { agents }: StormScene,
  guests: readonly Known[],
): Promise<string[]> {
  const revoked = new Map(
    guests.flatMap(({ name, agent, revokedMs }) =>
      revokedMs === undefined ? [] : [[agent.id as string, name]],
    ),
  )
  const faults = agents.map(async ({ name, home }) => {
    const { peers } = JSON.parse(await myelin('peers', '--json', '--home', home)) as {
      peers: readonly { agent: string }[]
    }
    const inside = peers.flatMap(({ agent }) => revoked.get(agent) ?? [])
    return inside.map((guest) => `${guest} is revoked, and connected with ${name}`)
  })
  return (await Promise.all(faults)).flat()
}

/** Every audit log verifies whole, that of the authority too. */
export async function checkAudit(
  myelin: Myelin,
  { agents, relay }: StormScene,
  authority: string,
): Promise<string[]> {
  const logs = [
    ...[...agents, relay].map(({ name, home }) => ({ name, words: ['--home', home] })),
    { name: 'authority', words: ['--log', authority] },
  ]
  const faults = logs.map(({ name, words }) =>
    myelin('audit', 'verify', ...words).then(
      () => [],
      (error: Error) => [`the audit log of ${name}: ${error.message}`],
    ),
  )
  return (await Promise.all(faults)).flat()
}

/** What the agent that lived through it held after each collection does not grow. */
export function checkMemory(folder: string, name: string): string[] {
  const [, second, last] = heldBy(folder, name)
  if (second === undefined || last === undefined) return [`${name} has not measured its memory`]
  const growth = last / second - 1
  if (growth <= growthMax) return []
  return [`${name} holds ${(growth * 100).toFixed(1)} % more in the last third than in the second`]
}

/** The median of each third of the storm, in bytes. */
export function heldBy(folder: string, name: string): number[] {
  const held = linesOf(folder, `${name}-memory`).lines.map(Number)
  const thirds = Map.groupBy(held, (_, index) => Math.floor((index * 3) / held.length))
  return [...thirds.values()].map((some) => some.sort((a, b) => a - b)[some.length >> 1] ?? 0)
}
