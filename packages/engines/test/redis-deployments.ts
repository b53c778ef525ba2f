// Redis with a replica, in the forms in which it is operated: behind one address, with Sentinel, and as a cluster.

import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { type AddressInfo, connect, createServer } from 'node:net'
import { join } from 'node:path'
import { eventually, freePort, runTool } from '@myelin/testkit'
import { redisServer, type Server, server, synced } from './servers.ts'

export interface Deployment extends AsyncDisposable {
  readonly url: string
  readonly primary: Server
  readonly replica: Server
  /** The sentinels, or the other shards. */
  readonly others: readonly Server[]
  /** Resolves when the replica has taken over from a primary that has failed. */
  takeOver(): Promise<unknown>
  /** A planned failover, with both servers alive. */
  handOver(): Promise<unknown>
}

const promptly = ['--repl-diskless-sync-delay', '0']
const downAfterMs = 2000

export const portOf = ({ url }: Pick<Server, 'url'>): string => new URL(url).port
const hostsOf = (servers: readonly Server[]): string =>
  servers.map(({ url }) => new URL(url).host).join()

export async function redisCli(at: Pick<Server, 'url'>, ...words: string[]): Promise<string> {
  return (await runTool('redis-cli', ['-p', portOf(at), ...words])).stdout.trim()
}

/** As with a name in DNS, new connections go to the new primary, and open ones stay. */
export async function behindOneAddress(settings: readonly string[] = synced): Promise<Deployment> {
  const stack = new AsyncDisposableStack()
  const { primary, replica } = await pair(stack, settings)
  let target = primary
  const front = createServer({ noDelay: true }, (near) => {
    const far = connect({ port: Number(portOf(target)), host: '127.0.0.1', noDelay: true })
    near.on('close', () => far.destroy())
    far.on('close', () => near.destroy())
    for (const socket of [near, far]) socket.on('error', () => {})
    near.pipe(far).pipe(near)
  }).listen(0, '127.0.0.1')
  await once(front, 'listening')
  stack.defer(() => void front.close())
  const follow = async (): Promise<void> => {
    await promoted(replica)
    target = replica
  }
  return {
    ...{ primary, replica, others: [] },
    url: `redis://127.0.0.1:${(front.address() as AddressInfo).port}`,
    takeOver: () => redisCli(replica, 'REPLICAOF', 'NO', 'ONE').then(follow),
    handOver: () => redisCli(primary, 'FAILOVER').then(follow),
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  }
}

export async function withSentinels(): Promise<Deployment> {
  const stack = new AsyncDisposableStack()
  const { primary, replica } = await pair(stack, synced)
  const start = async (): Promise<Server> => stack.use(await sentinelOf(portOf(primary)))
  const others = [await start(), await start(), await start()] as const
  for (const one of others)
    await shows(one, /num-slaves\n1\nnum-other-sentinels\n2/, 'SENTINEL', 'MASTER', 'main')
  return {
    ...{ primary, replica, others, url: `redis://${hostsOf(others)}?sentinel=main` },
    takeOver: () => promoted(replica),
    handOver: () =>
      shows(others[2], /OK/, 'SENTINEL', 'FAILOVER', 'main').then(() => promoted(replica)),
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  }
}

export function sentinelOf(primaryPort: string, more: readonly string[] = []): Promise<Server> {
  return server('redis-server', 'redis', (folder, port) => {
    const file = join(folder, 'sentinel.conf')
    const lines = [
      `sentinel monitor main 127.0.0.1 ${primaryPort} 2`,
      `sentinel down-after-milliseconds main ${downAfterMs}`,
      `sentinel failover-timeout main ${2 * downAfterMs}`,
    ]
    writeFileSync(file, `${lines.join('\n')}\n`)
    return [file, '--port', `${port}`, '--bind', '127.0.0.1', ...more, '--sentinel']
  })
}

/** Three shards, of which the first has a replica and all slots but two. */
export async function asCluster(): Promise<Deployment> {
  const stack = new AsyncDisposableStack()
  const enabled = ['--cluster-enabled', 'yes', '--cluster-node-timeout', `${downAfterMs}`]
  const start = async (busPort: number): Promise<Server> =>
    stack.use(
      await redisServer([...synced, ...promptly, ...enabled, '--cluster-port', `${busPort}`]),
    )
  const busPort = await freePort()
  const [primary, replica] = [await start(busPort), await start(await freePort())]
  const others = [await start(await freePort()), await start(await freePort())]
  await redisCli(primary, 'CLUSTER', 'ADDSLOTSRANGE', '2', '16383')
  for (const [slot, one] of others.entries()) await redisCli(one, 'CLUSTER', 'ADDSLOTS', `${slot}`)
  for (const one of [replica, ...others])
    await redisCli(one, 'CLUSTER', 'MEET', '127.0.0.1', portOf(primary), `${busPort}`)
  await shows(replica, /OK/, 'CLUSTER', 'REPLICATE', await redisCli(primary, 'CLUSTER', 'MYID'))
  for (const one of [primary, replica, ...others]) {
    await shows(one, /cluster_state:ok/, 'CLUSTER', 'INFO')
    await shows(one, /slave/, 'CLUSTER', 'NODES')
  }
  await replicated(primary, replica)
  return {
    ...{ primary, replica, others, url: `redis://${hostsOf([primary, ...others])}?cluster=true` },
    takeOver: () => promoted(replica),
    handOver: () => redisCli(replica, 'CLUSTER', 'FAILOVER').then(() => promoted(replica)),
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  }
}

async function pair(
  stack: AsyncDisposableStack,
  settings: readonly string[],
): Promise<Pick<Deployment, 'primary' | 'replica'>> {
  const primary = stack.use(await redisServer([...settings, ...promptly]))
  const following = ['--replicaof', '127.0.0.1', portOf(primary)]
  const replica = stack.use(await redisServer([...settings, ...promptly, ...following]))
  await replicated(primary, replica)
  return { primary, replica }
}

async function replicated(primary: Server, replica: Server): Promise<void> {
  await shows(primary, /state=online/, 'INFO', 'replication')
  await shows(replica, /master_link_status:up/, 'INFO', 'replication')
}

function promoted(replica: Server): Promise<unknown> {
  return shows(replica, /role:master/, 'INFO', 'replication')
}

function shows(at: Server, pattern: RegExp, ...words: string[]): Promise<unknown> {
  const terms = { what: `${words.join(' ')} to show ${pattern}`, everyMs: 100 }
  return eventually(async () => pattern.test(await redisCli(at, ...words)), terms)
}
