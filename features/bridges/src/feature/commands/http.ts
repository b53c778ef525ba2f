// myelin bridge http: connects peers with programs that speak HTTP.

import type { IncomingMessage } from 'node:http'
import { resolve } from 'node:path'
import { numberOption } from '@myelin/command'
import { bridgeOptions, defineBridge } from '../bridge-command.ts'
import { runningBridges } from '../running-bridges.ts'

const tokenVariable = 'BRIDGE_TOKEN'
const tokenFile = 'myelin-bridge-token'

export const bridgeHttp = defineBridge({
  name: 'bridge http',
  isService: true,
  runsAgent: true,
  summary: 'Run an agent that connects peers with programs that speak HTTP.',
  details: [
    'POST /to/PEER/TYPE sends a message, POST /ask/PEER/TYPE a request, and GET /from streams the messages of peers as server-sent events. The peers decide by the role of this agent what programs may send.',
    `Each request needs a token, as "Authorization: Bearer TOKEN". The bridge creates one at each start, in the file ${tokenFile} of its home, unless the variable ${tokenVariable} holds yours.`,
  ],
  options: {
    host: { kind: 'text', value: 'IP', describes: 'Address to listen on (default 127.0.0.1).' },
    port: { kind: 'text', value: 'PORT', describes: 'Port to listen on (default 4180).' },
    ...bridgeOptions,
  },
  examples: [
    'myelin bridge http --mesh',
    'myelin bridge http --port 4180 --home ./web --type data',
  ],
  run: async (context) => {
    const { options, environment, output } = context
    const port = numberOption('port', options.port, { min: 0, max: 65_535 }) ?? 4180
    const { host = '127.0.0.1' } = options
    const given = environment[tokenVariable] || undefined
    await context.host.runService(context, async (agent) => {
      const { httpBridge } = await import('../../http-bridge.ts')
      const { systemClock: clock } = await import('@myelin/base/system')
      const { bearerOf, generateToken, publishToken } = await import('@myelin/command/owner-token')
      const { equalConstantTime } = await import('@myelin/crypto')
      const { crossingOf } = await import('../bridge-agent.ts')
      const crossing = crossingOf(agent, options.type)
      const token = given ?? generateToken()
      const admits = (request: IncomingMessage): boolean =>
        equalConstantTime(Buffer.from(bearerOf(request.headers.authorization)), Buffer.from(token))
      const logger = await context.host.warningLogger(output)
      const bridge = await httpBridge({ crossing, clock, host, port, admits, logger }).catch(
        (error: NodeJS.ErrnoException) => {
          if (error.code === 'EADDRINUSE')
            error.message += '; stop the program that uses it, or choose another port with --port'
          throw error
        },
      )
      await using opened = new AsyncDisposableStack()
      opened.use(bridge)
      const path =
        given === undefined ? resolve(agent.configuration.home ?? '', tokenFile) : undefined
      if (path !== undefined) opened.use(await publishToken(token, path))
      runningBridges.set(agent.id, bridge)
      const lines = [...(path === undefined ? [] : [`token in ${path}`]), `bridge at ${bridge.url}`]
      output.record({ event: 'bridge', url: bridge.url, tokenFile: path }, () => lines.join('\n'))
      return opened.move()
    })
    return 0
  },
})
