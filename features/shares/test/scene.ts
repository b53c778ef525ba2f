// Ann shares. Bob is her worker, and Eva a member.

import { mkdtempSync, realpathSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { silentLogger } from '@myelin/base'
import { systemClock as clock } from '@myelin/base/system'
import { LineClient, type Loose, puppetCommand } from '@myelin/fixtures/shares/line-client'
import { createAgent, localControl, type NodeAgent } from '@myelin/node'
import { pipeLink } from '../src/link.ts'
import { RemoteServer } from '../src/mcp/remote-server.ts'

export async function shareScene({ hasHome = false, ...settings }: Loose = {}) {
  const opened = new AsyncDisposableStack()
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'myelin-shares-')))
  opened.defer(() => rmSync(root, { recursive: true, force: true }))
  const agent = async (name: string, more = {}) => {
    const home = hasHome ? { home: join(root, name, 'home') } : {}
    return opened.use(await createAgent({ name, logger: silentLogger, ...home, ...more }))
  }
  const ann = await agent('ann', { listen: ['/ip4/127.0.0.1/tcp/0'], ...settings })
  const [bob, eva] = [await agent('bob'), await agent('eva')]
  await bob.join(await ann.invite({ roles: ['worker'] }))
  await eva.join(await ann.invite({ roles: ['member'] }), { roles: ['member'] })
  await eva.sessions.ping('ann')
  const at = (agent: NodeAgent) => opened.use(localControl({ agent, clock }))

  /** Resolves after the first event. */
  async function follow(agent: NodeAgent, method: Loose, params: object) {
    const control = at(agent)
    const flow = await control.follow(method, params)
    const events: Loose[] = [(await flow.next()).value]
    const collect = async () => {
      for await (const event of flow) events.push(event)
    }
    collect().catch(() => {})
    return { events, stop: () => control[Symbol.asyncDispose]() }
  }
  const share = (method: string, params: object) =>
    follow(ann, method, { name: 'it', peers: ['bob'], roles: [], ...params })

  /** Unless `unsentMs` says otherwise, a call fails at the first refusal. */
  function use(agent: NodeAgent = bob, unsentMs = 0) {
    const [input, output, stop] = [new PassThrough(), new PassThrough(), new AbortController()]
    const open = async (signal: AbortSignal) =>
      (await at(agent).call('share-connect', { peer: 'ann', name: 'it' }, { signal })).link!
    const parts = { title: 'ann/it', client: pipeLink(input, output), clock, open, note() {} }
    const ended = new RemoteServer({ ...parts, unsentMs }).serve(stop.signal)
    opened.defer(() => stop.abort())
    return Object.assign(new LineClient(output, input), { ended })
  }

  return {
    root,
    opened,
    ann,
    bob,
    eva,
    at,
    follow,
    share,
    use,
    sharePuppet: (params: object = {}) =>
      share('share-command', { command: puppetCommand, environment: {}, folder: root, ...params }),
    [Symbol.asyncDispose]: () => opened.disposeAsync(),
  }
}

export type Scene = Awaited<ReturnType<typeof shareScene>>
