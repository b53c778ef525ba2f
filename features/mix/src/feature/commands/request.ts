// myelin mix request: asks an agent that does not learn who asks.

import { base64urlDecode, base64urlEncode, emptyBytes, utf8Decode } from '@myelin/base'
import { agentOptions, defineCommand, numberOption, printable, textOrInput } from '@myelin/command'
import type { MixMethods } from '../protocol.ts'

const answerBytes = { min: 0, max: 32_768 }

export const mixRequest = defineCommand({
  name: 'mix request',
  summary: 'Send a request through the mixnet, which hides the sender.',
  details: [
    'The answer comes back by reply blocks. Every agent with a mix has the service echo, and programs add others with agent.network.mix.handle.',
    'In a pipe, the answer is written as it is. With --json, it is in base64url.',
  ],
  options: {
    'answer-bytes': {
      kind: 'text',
      value: 'BYTES',
      describes: 'The longest answer, up to 32768; 1500 by default.',
    },
    ...agentOptions,
  },
  operands: {
    agent: { describes: 'Name or id of the agent.' },
    service: { describes: 'Name of the service.' },
    text: { describes: 'The payload, or - for the standard input.', optional: true },
  },
  examples: ['myelin mix request bob echo hello'],
  run: async ({ operands, options, host, output, signal }) => {
    const answerBytesMax = numberOption('answer-bytes', options['answer-bytes'], answerBytes)
    await using control = await host.openDaemon<MixMethods>(options)
    const { agent, service, text = '' } = operands
    const payload = base64urlEncode(await textOrInput(text, answerBytes.max))
    const params = {
      agent,
      service,
      payload,
      ...(answerBytesMax !== undefined && { answerBytesMax }),
    }
    const answer = await output.waiting(
      control.call('mix-request', params, signal),
      `waiting for the answer of ${printable(agent)}; press Ctrl-C to stop`,
    )
    const bytes = base64urlDecode(answer.payload) ?? emptyBytes
    const line = () => printable(utf8Decode(bytes) ?? answer.payload, bytes.length * 4)
    if (output.isJson) output.result(answer, () => [line()])
    else output.bytes(bytes, line)
    return 0
  },
})
