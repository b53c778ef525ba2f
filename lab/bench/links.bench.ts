// Agents in two network namespaces, with default settings and the calls of the guides: beside NATS over a far link, requests over
// a wide-area link (R058) and an edge link (R059), and small messages over one TCP connection (R060).

import { setTimeout as sleep } from 'node:timers/promises'
import { agentContests } from './agents/contests.ts'
import { farRows } from './agents/rows.ts'
import { openTeam } from './agents/team.ts'
import { type Bench, type BenchOptions, type Contest, costOf, defineBench } from './harness.ts'
import { replaceWire, run } from './links/slow-wire.ts'
import type { LinkQuality } from './lossy/carry.ts'
import type { Host, Hosts } from './peers/host.ts'
import { temporaryFolder } from './peers/temporary.ts'

interface Scene {
  readonly title: string
  readonly hosts: Hosts
  readonly turnMs: number
  readonly opened: AsyncDisposableStack
}

const wideArea: LinkQuality = { bytesPerMs: 12_500, delayMs: 20, queueMs: 100, loss: 0 }
const edge: LinkQuality = { ...wideArea, bytesPerMs: 1_250, delayMs: 15 }
const far: LinkQuality = { ...wideArea, delayMs: 75, queueMs: 250 }
const smallBytes = 64

const rows: Readonly<Record<string, (scene: Scene) => Promise<Contest>>> = {
  'wide-area link, request of 1 KiB, p50 above the delay': (scene) =>
    requests(scene, wideArea, { lessMs: 2 * wideArea.delayMs, atMost: 10 }),
  'edge link, request of 1 KiB, p50': (scene) => requests(scene, edge, { lessMs: 0, atMost: 50 }),
  'one TCP connection, sendMany, 64 of 64 B': messages,
}

export const bench: Bench = defineBench({
  name: 'links',
  summary: 'Agents over delayed links and over one TCP connection; it needs Linux and root.',
  open: async (options) => ({ contests: contests(options), [Symbol.asyncDispose]: async () => {} }),
})

async function* contests(options: BenchOptions): AsyncGenerator<Contest> {
  const { only = '', isQuick } = options
  // Loading this tries to make a namespace, which a list of the benches should not do.
  const { twoHosts } = await import('./agents/two-namespaces.ts')
  if (farRows.some(({ title }) => title.includes(only))) {
    await using opened = new AsyncDisposableStack()
    const hosts = opened.use(await twoHosts())
    await replaceWire(hosts, far, opened)
    yield* agentContests(hosts, options, farRows)
  }
  for (const [title, open] of Object.entries(rows)) {
    if (!title.includes(only)) continue
    await using opened = new AsyncDisposableStack()
    const hosts = opened.use(await twoHosts())
    yield await open({ title, hosts, turnMs: isQuick ? 50 : 1_000, opened })
  }
}

async function requests(
  scene: Scene,
  link: LinkQuality,
  { lessMs, atMost }: { readonly lessMs: number; readonly atMost: number },
): Promise<Contest> {
  const { title, hosts, turnMs, opened } = scene
  await replaceWire(hosts, link, opened)
  const traffic = { call: 'request', size: 1024 } as const
  const stage = { hosts, folder: temporaryFolder(), traffic }
  const team = opened.use(await openTeam({ product: 'myelin' }, stage))
  // The bench hears of the join at once, while the sender hears of it through the link.
  await sleep(20 * link.delayMs)
  const sample = async () => {
    const callMs = (await team.turn(turnMs)).callUs / 1_000
    if (callMs < 2 * link.delayMs) throw new Error('the requests have not crossed the delayed link')
    return [callMs - lessMs]
  }
  const metrics = [{ metric: title, unit: 'ms', goals: [{ atMost }] }]
  return { title, metrics, contenders: [{ name: 'myelin', sample }] }
}

async function messages({ title, hosts, turnMs, opened }: Scene): Promise<Contest> {
  const traffic = { call: 'sendMany', size: smallBytes } as const
  const stage = { hosts, folder: temporaryFolder(), traffic }
  const team = opened.use(await openTeam({ product: 'myelin' }, stage))
  const sample = async () => {
    const beforeBytes = receivedBytes(hosts.far)
    const { perSecond, processorUs } = await team.turn(turnMs)
    if (receivedBytes(hosts.far) - beforeBytes < (perSecond * smallBytes * turnMs) / 1_000)
      throw new Error('the TCP connection has not carried all messages')
    return [perSecond, processorUs]
  }
  const rate = { metric: title, unit: 'messages/s', goals: [{ atLeast: 1_000_000 }] }
  return { title, metrics: [rate, costOf(title)], contenders: [{ name: 'myelin', sample }] }
}

/** What the kernel has counted for the host's TCP connection. Throws unless there is exactly one. */
function receivedBytes(host: Host): number {
  const listed = run(host, 'ss', '--tcp --info --numeric state established')
  const counts = listed.match(/(?<=bytes_received:)\d+/g) ?? []
  if (counts.length !== 1) throw new Error(`the agents have ${counts.length} TCP connections`)
  return Number(counts[0])
}
