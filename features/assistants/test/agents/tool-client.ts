// A client of the MCP server of one assistant, in memory.

import type { TestContext } from 'node:test'
import type { Assistant } from '@myelin/assistants'
import { type NetworkView, serveAssistantLines } from '@myelin/assistants/mcp'
import { silentLogger, utf8Encode } from '@myelin/base'
import { systemClock } from '@myelin/base/system'

interface Result {
  readonly content: readonly { readonly text: string }[]
  readonly isError?: boolean
}

export async function openClient(t: TestContext, assistant: Assistant) {
  const waiting = new Map<number, (result: Result) => void>()
  const server = serveAssistantLines({
    version: '1',
    hasChannel: false,
    assistant,
    network: {} as NetworkView,
    clock: systemClock,
    logger: silentLogger,
    signal: t.signal,
    write: (line) => {
      const { id, result } = JSON.parse(line)
      waiting.get(id)?.(result)
      waiting.delete(id)
    },
  })
  t.after(() => server.close())
  let id = 0
  const say = (message: object) =>
    server.take(utf8Encode(JSON.stringify({ jsonrpc: '2.0', ...message })))
  const ask = (method: string, params: object) =>
    new Promise<Result>((resolve) => {
      id += 1
      waiting.set(id, resolve)
      say({ id, method, params })
    })
  const clientInfo = { name: 'test', version: '1' }
  await ask('initialize', { protocolVersion: '2025-11-25', capabilities: {}, clientInfo })
  say({ method: 'notifications/initialized' })

  /** The text of an answer that is flagged as an error begins with `!`. */
  async function tool(name: string, given: object = {}): Promise<string> {
    const { content, isError } = await ask('tools/call', { name, arguments: given })
    return `${isError ? '!' : ''}${content[0]?.text}`
  }

  /** The answers of `read` for all parts of a letter, as a model follows them. */
  async function readParts(letter: string): Promise<string[]> {
    const answers = [await tool('read', { ids: [letter] })]
    for (;;) {
      const [, part] = /\nEnd of part [^\n]* with part: (\d+)$/.exec(answers.at(-1) ?? '') ?? []
      if (part === undefined) return answers
      answers.push(await tool('read', { ids: [letter], part: Number(part) }))
    }
  }

  const cancelLast = () => say({ method: 'notifications/cancelled', params: { requestId: id } })
  return { tool, readParts, cancelLast }
}

/** The text in the frames of the parts of a letter. */
export function joinParts(answers: readonly string[]): string {
  const texts = answers.map((answer, index) => {
    const lines = answer.split('\n')
    const text = lines.flatMap((line) => (line.startsWith('| ') ? [line.slice(2)] : [])).join('\n')
    const isEnd = index === answers.length - 1 || lines.at(-1)?.includes('line goes on')
    return isEnd ? text : `${text}\n`
  })
  return texts.join('')
}

export function letterIdOf(answer: string): string {
  return /\b[0-9a-f]{8}\b/.exec(answer)?.[0] ?? ''
}
