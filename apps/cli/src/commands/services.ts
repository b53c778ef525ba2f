// myelin services: lists which agents serve which topics and handle which message types.

import { agentOptions, defineCommand, printable, timeoutOf, timeoutOption } from '@myelin/command'
import type { ControlMethods, Services } from '@myelin/node'

export const services = defineCommand({
  name: 'services',
  summary: 'List which agents serve which topics and message types.',
  details: [
    'Your running agent asks its peers and the members of its mesh. Each names only the types that your agent may send it. Call a topic with "myelin anycast", and a type with "myelin request".',
    'Agents that do not answer within 3 seconds, or within --timeout-ms, are named on the standard error. With --json, the result has agents (agent, name, types, topics) and unanswered (agent, name, reason).',
  ],
  options: {
    type: {
      kind: 'text',
      short: 't',
      value: 'TYPE',
      describes: 'Only agents that handle this type.',
    },
    topic: { kind: 'text', value: 'TOPIC', describes: 'Only agents that serve this topic.' },
    'timeout-ms': {
      ...timeoutOption['timeout-ms'],
      describes: 'How long each agent has to answer.',
    },
    ...agentOptions,
  },
  examples: ['myelin services', 'myelin services --topic workers --json'],
  run: async ({ options, host, output, signal }) => {
    const { type, topic } = options
    const params = { type, topic, timeoutMs: timeoutOf(options) }
    await using control = await host.openDaemon<ControlMethods>(options)
    const found = await output.waiting(
      control.call('services', params, signal),
      'asking the agents',
    )
    output.result(found, () => {
      const rows = [...rowsOf(found, 'topic', topic), ...rowsOf(found, 'type', type)]
      if (rows.length === 0) return ['no agent serves anything that this one may call']
      return output.table([['KIND', 'NAME', 'COUNT', 'AGENTS'], ...rows])
    })
    if (found.isPartial && !output.isJson)
      output.note('this agent has a bounded view, so the mesh may have further agents that serve')
    if (!output.isJson)
      for (const one of found.unanswered)
        output.note(`${nameOf(one)} did not answer: ${one.reason}`)
    return 0
  },
})

function rowsOf(
  { agents }: Services,
  kind: 'topic' | 'type',
  only: string | undefined,
): string[][] {
  const offers = agents.flatMap((agent) => agent[`${kind}s`].map((name) => ({ name, agent })))
  return [...Map.groupBy(offers, ({ name }) => name)]
    .filter(([name]) => only === undefined || name === only)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, all]) => [
      kind,
      name,
      String(all.length),
      all.map(({ agent }) => nameOf(agent)).join(', '),
    ])
}

function nameOf({ agent, name }: { readonly agent: string; readonly name: string }): string {
  return printable(name) || agent
}
