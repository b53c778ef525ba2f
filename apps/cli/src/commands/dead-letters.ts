// myelin dead-letters: lists mail that failed for good, and why.

import {
  agentNaming,
  agentOptions,
  defineCommand,
  numberOption,
  printableReason,
  usageError,
} from '@myelin/command'
import type { ControlDeadLetter } from '@myelin/node'
import { openAgentControl } from '../agent/agent-control.ts'
import { loadAgentSettings } from '../agent/agent-home.ts'

const numberMax = 999_999_999_999

export const deadLetters = defineCommand({
  name: 'dead-letters',
  summary: 'List mail that did not arrive or was not handled, and why.',
  options: {
    retry: {
      kind: 'text',
      value: 'NUMBER',
      describes: 'Try the mail with this number again, or all that is not cancelled.',
    },
    remove: {
      kind: 'text',
      value: 'NUMBER',
      describes: 'Delete the mail with this number, or all.',
    },
    after: { kind: 'text', value: 'NUMBER', describes: 'Only mail with a higher number.' },
    limit: { kind: 'text', value: 'NUMBER', describes: 'Show at most this many (default 100).' },
    ...agentOptions,
  },
  examples: [
    'myelin dead-letters',
    'myelin dead-letters --retry 7',
    'myelin dead-letters --retry all',
  ],
  run: async ({ options, environment, output, signal }) => {
    const retry = numberOrAll('retry', options.retry)
    const remove = numberOrAll('remove', options.remove)
    const after = numberOption('after', options.after, { min: 0, max: numberMax }) ?? 0
    const limit = numberOption('limit', options.limit, { min: 1, max: 1000 }) ?? 100
    if (retry !== undefined && remove !== undefined)
      throw usageError('--retry and --remove exclude each other; give one of them')
    const settings = await loadAgentSettings({ options, environment })
    await using control = await openAgentControl(settings)
    const number = retry ?? remove
    const isRevived = retry !== undefined
    if (number === 'all') {
      // Mail that fails again gets a new number, so the list is made first.
      const all: ControlDeadLetter[] = []
      for (let count = -1; count < all.length; ) {
        count = all.length
        const from = { after: all.at(-1)?.number ?? after }
        all.push(...(await control.call('dead-letters', from, signal)).letters)
      }
      const chosen = all.filter(({ isCancelled }) => !(isRevived && isCancelled))
      for (const one of chosen)
        await control.call('dead-letter-end', { number: one.number, isRevived }, signal)
      const count = chosen.length
      output.result({ count }, () => [`${isRevived ? 'tried again' : 'deleted'}: ${count}`])
      if (count < all.length) output.note(`cancelled, and so not sent again: ${all.length - count}`)
      return 0
    }
    if (number !== undefined) {
      const { isFound } = await control.call('dead-letter-end', { number, isRevived }, signal)
      const done = isRevived ? 'will be tried again' : 'is deleted'
      output.result({ number, isFound }, () => [
        isFound
          ? `dead letter ${number} ${done}`
          : `there is no dead letter ${number}; list them with "myelin dead-letters"`,
      ])
      return isFound ? 0 : 1
    }
    const { letters, count } = await control.call('dead-letters', { after, limit }, signal)
    const nameOf = await agentNaming(control, output)
    output.result({ letters, count }, function* () {
      if (letters.length > 0) {
        const rows = letters.map(({ number: n, atMs, side, peer, type, bytes, reason, detail }) => [
          String(n),
          new Date(atMs).toISOString(),
          side === 'in' ? 'from' : 'to',
          nameOf(peer),
          type,
          String(bytes),
          printableReason(detail === undefined ? reason : `${reason}: ${detail}`),
        ])
        yield* output.table(
          [['NUMBER', 'TIME', 'DIRECTION', 'AGENT', 'TYPE', 'BYTES', 'REASON'], ...rows],
          { spare: ['BYTES'], wrap: 'REASON' },
        )
      }
      yield `dead letters: ${count}`
    })
    return 0
  },
})

function numberOrAll(name: string, text: string | undefined): number | 'all' | undefined {
  return text === 'all' ? text : numberOption(name, text, { min: 1, max: numberMax })
}
