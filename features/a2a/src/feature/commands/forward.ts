// myelin a2a forward: makes an A2A agent elsewhere a peer.

import { printable, usageError } from '@myelin/command'
import { defineA2a } from '../a2a-command.ts'
import { runningForwarders } from '../running-forwarders.ts'
import { withSdk } from '../with-sdk.ts'

const tokenVariable = 'A2A_TOKEN'

export const a2aForward = defineA2a({
  name: 'a2a forward',
  isService: true,
  runsAgent: true,
  summary: 'Run an agent that passes requests on to an A2A agent elsewhere.',
  details: [
    'To your agents, the A2A agent is then a peer with the name of this one: they send it requests of the type data, whose payload is text, and get its answer. Who may do that depends on the roles that this agent has given them.',
    `URL is the address of the A2A agent, without the path of its card. If it asks for a token, set the variable ${tokenVariable}.`,
  ],
  operands: { url: { describes: 'Address of the A2A agent.' } },
  examples: ['myelin a2a forward https://weather.example --mesh --name weather'],
  run: async (context) => {
    const { environment, operands, output, signal } = context
    const url = URL.parse(operands.url)
    if (url === null || !['http:', 'https:'].includes(url.protocol))
      throw usageError('URL must begin with https:// or http://')
    await context.host.runService(context, async (agent) => {
      const { RemoteAgent } = await withSdk()
      const { forwardRequests } = await import('../../forward-requests.ts')
      const { systemClock: clock } = await import('@myelin/base/system')
      const token = environment[tokenVariable] || undefined
      const logger = await context.host.warningLogger(output)
      const { HttpClient } = await import('@myelin/transport/http')
      const { fetchWith } = await import('../../client-fetch.ts')
      const rules = await context.host.agentHttpRules(agent)
      const fetch = fetchWith(new HttpClient({ rules, followsFetch: true }))
      const remote = await RemoteAgent.open({ url: operands.url, token, clock, logger, fetch })
      const forwarding = forwardRequests(agent, remote, signal)
      const ending = new AbortController()
      const watching = remote.watch(ending.signal)
      runningForwarders.set(agent.id, remote)
      const { name, description } = remote.card
      output.record(
        { event: 'forward', agent: name, description },
        () => `requests go to ${printable(name)}`,
      )
      return {
        [Symbol.asyncDispose]: async () => {
          forwarding[Symbol.dispose]()
          runningForwarders.delete(agent.id)
          ending.abort()
          await watching
        },
      }
    })
    return 0
  },
})
