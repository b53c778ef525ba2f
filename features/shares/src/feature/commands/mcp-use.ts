// myelin mcp use: the tool server of a peer, on the standard input and output.

import { redactAddresses, shellWord } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import { agentOptions, printableReason } from '@myelin/command'
import { ShareError } from '../../errors.ts'
import { broken, type Link, pipeLink } from '../../link.ts'
import { RemoteServer } from '../../mcp/remote-server.ts'
import type { Remote } from '../control-calls.ts'
import type { ShareMethods } from '../methods.ts'
import {
  asCaller,
  define,
  isAgentGone,
  type ShareAgent,
  type SharesCommandHost,
  watchForDaemon,
} from './agent-calls.ts'
import { remoteOf } from './sharing.ts'

type Connected = ShareMethods['share-connect']['result']

export const mcpUse = define({
  name: 'mcp use',
  summary: 'Use the MCP server that a peer shares, as a local one.',
  details: [
    'Give this command to any MCP client as a stdio server. Clients pass few variables and choose their own folder, so name the agent of a folder with --home and an absolute path.',
    'After a disconnect, open calls fail and are not repeated. The next call connects again, and waits up to 10 s for an agent or a share that is away.',
  ],
  options: agentOptions,
  operands: { share: { describes: 'PEER/NAME, as "myelin offers PEER" lists it.' } },
  examples: ['myelin mcp use alice/notes'],
  run: async ({ host, operands, options, output, signal }) => {
    let remote = remoteOf(operands.share)
    const choice = asCaller(options)
    const home = await host.homeOf(choice)
    using _tuned = await host.tuneProcess(choice)
    let own: Promise<ShareAgent> | undefined
    let watch: Disposable | undefined
    let [hasDaemon, hasConnected] = [false, false]
    const closeOwn = async () => {
      watch?.[Symbol.dispose]()
      await (await own?.catch(() => undefined))?.[Symbol.asyncDispose]()
    }
    const connectOwn = async (signal: AbortSignal) => {
      const up = `myelin up${options.home === undefined ? '' : ` --home ${shellWord(options.home)}`}`
      const absent = new ShareError('SHARE_BROKEN', `your agent is not running; run: ${up}`)
      // An agent that is restarting must find its home free.
      if (hasDaemon) throw absent
      own ??= host.openAgent<ShareMethods>(choice)
      const agent = await own.catch((error: unknown) => {
        own = undefined
        throw error
      })
      if (agent.isDaemon) throw broken()
      watch ??= watchForDaemon(host.homeSocket(home), () => {
        hasDaemon = true
        if (server.disconnectIfIdle('your agent has started, and carries the next calls'))
          closeOwn().catch(() => {})
      })
      return await agent.call('share-connect', remote, signal)
    }
    const open = async (signal: AbortSignal) => {
      const byDaemon = await connectByDaemon(host, home, { params: remote, signal })
      hasDaemon ||= byDaemon !== undefined
      const { peer, link } = byDaemon ?? (await connectOwn(signal))
      remote = { ...remote, peer }
      hasConnected = true
      return link as Link
    }
    const server: RemoteServer = new RemoteServer({
      // The address of a private onion service contains a key.
      title: redactAddresses(operands.share),
      client: pipeLink(process.stdin, process.stdout),
      clock: systemClock,
      open,
      note: (text) => output.note(printableReason(text)),
    })
    try {
      await server.serve(signal)
    } finally {
      process.stdin.destroy()
      await closeOwn()
    }
    return hasConnected ? 0 : 1
  },
})

/**
 * Undefined if no agent is running. Unlike the bridge of `myelin mcp`, it tries once and repeats
 * nothing, because a peer's server would run a repeated call twice.
 */
async function connectByDaemon(
  host: SharesCommandHost,
  home: string,
  call: { readonly params: Remote; readonly signal: AbortSignal },
): Promise<Connected | undefined> {
  try {
    const { result, socket } = await host.openCall(home, { ...call, method: 'share-connect' })
    return { ...(result as Connected), link: pipeLink(socket, socket) }
  } catch (error) {
    if (Object(error).code === 'NODE_DAEMON_ABSENT') return undefined
    throw isAgentGone(error) ? broken() : error
  }
}
