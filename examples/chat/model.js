// A stand-in for a language model: it has each message reviewed, and then publishes it or answers at length.

import { setTimeout } from 'node:timers/promises'
import { MockLanguageModelV4 } from 'ai/test'

const answer =
  'The reviewer has read your text on another machine, and has found nothing to change. Say "publish" with a text, and I will ask you before I publish it. That is all.'

export const model = new MockLanguageModelV4({
  doStream: async ({ prompt, abortSignal }) => {
    const [{ text }] = prompt.findLast(({ role }) => role === 'user').content
    const { toolName } = prompt.at(-1).content.at(-1)
    const say = (words, call) => ({ stream: ReadableStream.from(parts(words, call, abortSignal)) })
    if (toolName === 'review') return say(answer)
    if (toolName === 'publish') return say('That is settled.')
    if (/^publish/i.test(text)) return say('I need your approval.', ['publish', { text }])
    return say('I will ask the reviewer.', ['review', { input: text }])
  },
})

async function* parts(words, call, signal) {
  yield { type: 'text-start', id: 'text' }
  for (const delta of words.split(/(?= )/)) {
    yield { type: 'text-delta', id: 'text', delta }
    await setTimeout(150, undefined, { signal })
  }
  yield { type: 'text-end', id: 'text' }
  if (call) {
    const [toolName, input] = call
    yield {
      type: 'tool-call',
      toolCallId: crypto.randomUUID(),
      toolName,
      input: JSON.stringify(input),
    }
  }
  console.log(`the model has said: ${words.slice(0, 24)}`)
  const finishReason = { unified: call ? 'tool-calls' : 'stop' }
  yield { type: 'finish', finishReason, usage: { inputTokens: {}, outputTokens: {} } }
}
