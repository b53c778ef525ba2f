// A training in which browser tabs and this process are the workers.

import { readFileSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { createAgent } from 'myelin'
import { silentLogger } from 'myelin/base'
import { memoryStore, systemClock, systemRandom } from 'myelin/base/system'
import {
  defaultPlan,
  runSwarmCoordinator,
  runSwarmWorker,
  type SwarmEvent,
  type SwarmOutcome,
  type SwarmPlan,
  testDigits,
} from 'myelin/learning'
import { rolldown } from 'rolldown'

export interface TabSwarmOptions {
  readonly tabs: number
  readonly port: number
  readonly plan?: Partial<SwarmPlan>
  readonly signal: AbortSignal
  /** Gets a link for each tab. */
  onLinks(links: readonly string[]): void
  onEvent(event: SwarmEvent): void
}

/** The tabs are opened by hand, so the first round waits for them, in ms. */
const gatherMs = 10 * 60_000

/** Trains with one worker here and one in each tab. Resolves when the training has ended. */
export async function trainWithTabs(options: TabSwarmOptions): Promise<SwarmOutcome> {
  const { tabs, port, signal, onLinks, onEvent } = options
  await using ended = new AsyncDisposableStack()
  const server = await servePage(port)
  ended.defer(() => {
    server.closeAllConnections()
    server.close()
  })
  const origin = `http://localhost:${(server.address() as AddressInfo).port}`
  const coordinator = ended.use(
    await createAgent({
      name: 'coordinator',
      listen: ['/ip4/127.0.0.1/tcp/0', '/ip4/127.0.0.1/tcp/0/ws'],
      // Only pages from here may connect, whatever other sites know of this port.
      websocket: { origins: [origin] },
    }),
  )
  const invite = () => coordinator.invite({ roles: ['worker'] })
  const tokens = await Promise.all(Array.from({ length: tabs }, invite))
  onLinks(tokens.map((token) => `${origin}/#${token}`))

  const worker = ended.use(await createAgent({ name: 'local-worker' }))
  await worker.join(await invite())
  const common = { clock: systemClock, random: systemRandom, logger: silentLogger }
  const over = new AbortController()
  const stopped = AbortSignal.any([signal, over.signal])
  const work = runSwarmWorker({
    ...common,
    agent: worker,
    coordinator: coordinator.id,
    signal: stopped,
  })
  const plan = { ...defaultPlan, ...options.plan, workers: tabs + 1 }
  try {
    return await runSwarmCoordinator({
      ...common,
      agent: coordinator,
      store: memoryStore(),
      plan,
      test: testDigits(plan),
      gatherMs,
      signal,
      onEvent,
    })
  } finally {
    over.abort()
    await work
  }
}

async function servePage(port: number): Promise<Server> {
  const folder = import.meta.dirname
  const html = readFileSync(join(folder, 'index.html'))
  const code = await bundle(join(folder, 'worker.js'))
  const server = createServer(({ url }, response) => {
    const isWorker = url === '/worker.mjs'
    response
      .setHeader('content-type', isWorker ? 'text/javascript' : 'text/html; charset=utf-8')
      .end(isWorker ? code : html)
  })
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject).listen(port, 'localhost', resolve)
  })
  return server
}

/** Joins a program for pages into one module. Any bundler can do that. */
async function bundle(input: string): Promise<string> {
  await using build = await rolldown({
    input,
    platform: 'browser',
    // The second condition finds the sources in a clone of Myelin.
    resolve: { conditionNames: ['browser', '@myelin/source', 'import'] },
    transform: { target: 'es2023' },
    // myelin/learning also has functions for Node.js, which the worker does not use.
    external: /^node:/,
    treeshake: { moduleSideEffects: 'no-external' },
  })
  const { output } = await build.generate({ codeSplitting: false })
  return output[0].code
}
