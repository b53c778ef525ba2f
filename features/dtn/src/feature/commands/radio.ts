// myelin bundle radio: lists the agents that are heard by radio.

import { agentNaming, agentOptions, defineCommand } from '@myelin/command'
import type { BundleMethods } from '../protocol.ts'

export const bundleRadio = defineCommand({
  name: 'bundle radio',
  summary: 'List the agents that this agent reaches by Bluetooth mesh.',
  details: [
    'Start the agent with "myelin up --bitchat RADIO" first. Agents that trust each other then exchange mail and bundles by radio, over up to seven hops. The exit code is 1 if the agent has no radio.',
  ],
  options: agentOptions,
  examples: ['myelin bundle radio', 'myelin bundle radio --json'],
  run: async ({ options, host, output, signal }) => {
    await using control = await host.openDaemon<BundleMethods>(options)
    const { radio } = await control.call('bundles', {}, signal).catch((error) => {
      if (error?.code === 'NODE_BUNDLES') return { radio: undefined }
      throw error
    })
    if (radio === undefined) {
      output.result({ heard: [], counts: {} }, () => [noRadio])
      return 1
    }
    const nameOf = await agentNaming(control, output)
    const { heard, counts } = radio
    output.result(radio, function* () {
      yield `frames: ${counts.heard} heard, ${counts.sent} sent, ${counts.repeated} of them for others`
      if (heard.length === 0) return yield 'no agent is in range'
      const rows = heard.map(({ agent, hops, isAdmitted, sleeps }) => [
        isAdmitted ? nameOf(agent) : agent,
        String(hops),
        `${isAdmitted ? 'trusted' : 'not trusted'}${sleeps ? ', sleeps' : ''}`,
      ])
      yield* output.table([['AGENT', 'HOPS', 'STATE'], ...rows], { whole: 'AGENT' })
      if (heard.some(({ isAdmitted }) => !isAdmitted))
        yield 'to exchange mail with an agent, run on both sides: myelin trust add AGENT'
    })
    return 0
  },
})

const noRadio = 'this agent has no radio; start it with: myelin up --bitchat lan'
