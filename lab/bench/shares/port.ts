// A burst of HTTP requests through a forwarded port, each on a connection of its own.

import { once } from 'node:events'
import { createServer, get, type IncomingMessage } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import type { Contest } from '../harness.ts'
import { Daemons, timeMs } from './daemons.ts'

const requests = 1000
const bursts = 5
/** The server takes this long for an answer, so that the connections overlap. */
const answerMs = 100
const patienceMs = 60_000

export async function* portContests(): AsyncGenerator<Contest> {
  await using daemons = new Daemons()
  const server = createServer(({ url }, response) => setTimeout(() => response.end(url), answerMs))
  await once(server.listen({ port: 0, host: '127.0.0.1', backlog: requests }), 'listening')
  daemons.defer(() => server.close().closeAllConnections())
  await daemons.join('127.0.0.1')
  const { port } = server.address() as AddressInfo
  await daemons.start(daemons.myelin('ann', `port share web ${port} --to bob`), /sharing/)
  const listening = /listening on (\S+:\d+)\s/
  const { said } = await daemons.start(daemons.myelin('bob', 'port use ann/web'), listening)
  const address = listening.exec(said)?.[1] ?? ''
  const burst = async (): Promise<boolean[]> => {
    const isAnswered = async (_: unknown, number: number): Promise<boolean> =>
      (await answerTo(`http://${address}/${number}`).catch(() => '')) === `/${number}`
    return await Promise.all(Array.from({ length: requests }, isAnswered))
  }
  /** One turn has all bursts, since a median would hide one with failures. */
  const sample = async (): Promise<number[]> => {
    let fewest = requests
    const ms = await timeMs(async () => {
      for (let left = bursts; left > 0; left -= 1)
        fewest = Math.min(fewest, (await burst()).filter(Boolean).length)
    })
    return [fewest, ms / bursts]
  }
  const metric = `${requests.toLocaleString('en')} parallel requests through a port`
  yield {
    title: 'port, burst',
    roundsMax: 1,
    isCold: true,
    metrics: [
      { metric: `${metric}, answered`, unit: 'requests', goals: [{ atLeast: requests }] },
      { metric: `${metric}, time for all`, unit: 'ms' },
    ],
    contenders: [{ name: 'myelin', sample }],
  }
}

async function answerTo(url: string): Promise<string> {
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    get(url, { agent: false, signal: AbortSignal.timeout(patienceMs) }, resolve).on('error', reject)
  })
  return await text(response)
}
