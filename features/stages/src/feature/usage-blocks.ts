// The tables of who has used how many tokens. Pure.

import { type Cell, pageOfList, type ViewBlock, type ViewRequest } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import type { Usage } from '@myelin/shares/feature'

export function usageBlocks(usage: Usage | undefined, request: ViewRequest): ViewBlock[] {
  const { sinceMs, users = [], agents = [] } = usage ?? {}
  const table = (id: string, title: string, columns: string[], all: [string, Cell[]][]) => {
    const { items, links } = pageOfList(all, { query: request.query, key: id })
    const rows = items.map(([key, cells]) => ({ key, cells }))
    const note = sinceMs === undefined ? undefined : ['Since ', { dateMs: sinceMs }, '.']
    return rows.length === 0
      ? []
      : [{ id, title, kind: 'table', columns, rows, note, ...links } as const]
  }
  return [
    ...table(
      'users',
      'Tokens by user of the chat API',
      ['User', 'Model', 'Answers', 'Input tokens', 'Output tokens'],
      users.map(({ user, model, answers, inputTokens, outputTokens }) => [
        `${user} ${model}`,
        [user, model, answers, inputTokens, outputTokens],
      ]),
    ),
    ...table(
      'callers',
      "Tokens that this machine's stages have computed",
      ['For', 'Model', 'Tokens'],
      agents.map(({ agent, model, tokens }) => [
        `${agent} ${model}`,
        [request.nameOf(agent as AgentId), model, tokens],
      ]),
    ),
  ]
}
