// myelin subscribe: prints what peers publish, and runs the agent if it is not running.

import { agentOptions, defineCommand, showValue } from '@myelin/command'
import type { Publication } from '@myelin/fabric'
import { knownName } from '@myelin/node'
import { daemonOptions } from '../agent/agent-daemon.ts'
import { runListener } from '../messages/agent-listener.ts'
import { printGap, printPublication } from '../messages/heard-message.ts'

export const subscribe = defineCommand({
  name: 'subscribe',
  summary: 'Print what peers publish on a topic.',
  details: [
    'Starts the agent if it is not running yet.',
    'TOPIC is one topic (news/ai), all topics below a prefix (news/*) or all topics (*, in quotes). Prints one line for each publication to the standard output. With --json, that is an object with topic, from, type, timestamp, number, payload and encoding, and with gap if publications before it are missing. Gaps and the log go to the standard error.',
  ],
  options: {
    count: { kind: 'text', value: 'N', describes: 'Stop after this many publications.' },
    ...daemonOptions,
    ...agentOptions,
  },
  operands: { topic: { describes: 'A topic, or a prefix that ends in /*.' } },
  examples: ['myelin subscribe news/ai', "myelin subscribe 'news/*' --count 1 --json"],
  run: async (context) => {
    const { operands, output, signal } = context
    const { topic } = operands
    await runListener(context, {
      next: async (control, waitMs) => {
        const next = await control.call('hear', { topic, waitMs, gaps: true }, signal)
        for (const gap of next.gaps ?? []) printGap(output, gap)
        return next
      },
      print: (message) => printPublication(output, message),
      prepare: (agent, wanted) => {
        const print = (publication: Publication) => {
          if (!wanted.take()) return
          const { from, payload } = publication
          const name = knownName(agent, from)
          printPublication(output, { ...publication, name, shown: showValue(payload) })
          if (wanted.isMet) wanted.end()
        }
        agent.topics.subscribe(topic, print, { onGap: (gap) => printGap(output, gap) })
      },
    })
    return 0
  },
})
