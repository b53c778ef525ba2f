// myelin stage key and myelin stage usage: who may use the chat API, and who has used how much.

import { agentOptions, printable } from '@myelin/command'
import type { ShareMethods } from '../methods.ts'
import { asCaller, define } from './agent-calls.ts'

export const stageKey = define({
  name: 'stage key',
  summary: 'Create a key for a user of "myelin stage chat".',
  details: [
    'Prints the key once; the home keeps only its digest. An earlier key of the user becomes invalid at once, also in the middle of an answer.',
  ],
  options: {
    revoke: { kind: 'flag', describes: 'Delete the key of this user instead.' },
    ...agentOptions,
  },
  operands: { user: { describes: 'The name under which its tokens are counted.' } },
  examples: ['myelin stage key ann', 'myelin stage key ann --revoke'],
  run: async ({ host, options, operands: { user }, output }) => {
    await using agent = await host.openAgent<ShareMethods>(asCaller(options))
    const { key } = await agent.call('share-chat-key', { user, revoke: options.revoke })
    if (key === undefined)
      output.result({ user, isRevoked: true }, () => [`${user} has no access any more`])
    else output.result({ user, key }, () => [key])
    return 0
  },
})

export const stageUsage = define({
  name: 'stage usage',
  summary: "Show who has used how many tokens at this agent's chat API and stages.",
  details: [
    'An answer counts also if it was cancelled or has failed. A stage counts each token that it has computed for an agent, so not those in a cache.',
    'With --json, the result has sinceMs, keys (the users who have one), users (user, model, answers, inputTokens, outputTokens) and agents (agent, name, model, tokens).',
  ],
  options: agentOptions,
  examples: ['myelin stage usage'],
  run: async ({ host, options, output }) => {
    await using agent = await host.openAgent<ShareMethods>(asCaller(options))
    const usage = await agent.call('share-usage', {})
    const { sinceMs, keys, users, agents } = usage
    const table = (head: readonly string[], rows: readonly (readonly (string | number)[])[]) =>
      rows.length === 0
        ? []
        : ['', ...output.table([head, ...rows.map((row) => row.map((one) => printable(`${one}`)))])]
    output.result(usage, () => [
      sinceMs === undefined ? 'no tokens were used' : `since ${new Date(sinceMs).toISOString()}`,
      `users with a key: ${keys.join(', ') || 'none'}`,
      ...table(
        ['USER', 'MODEL', 'ANSWERS', 'INPUT TOKENS', 'OUTPUT TOKENS'],
        users.map((one) => [one.user, one.model, one.answers, one.inputTokens, one.outputTokens]),
      ),
      ...table(
        ['CALLER OF A STAGE', 'MODEL', 'TOKENS'],
        agents.map((one) => [one.name || one.agent, one.model, one.tokens]),
      ),
    ])
    return 0
  },
})
