// What a user of the installed package reads: its manual, and what an editor shows on hover.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { existsSync, globSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { eventually } from '@myelin/testkit'
import { headingsOf } from '../../../scripts/docs/headings.ts'

const compiler = resolve(import.meta.dirname, '../../../node_modules/typescript/bin/tsc')

/** The last name of each line is hovered over. */
const hovered: Readonly<Record<string, RegExp>> = {
  'myelin.createAgent()': /@stable.*It keeps working/s,
  'myelin.startDaemon': /@experimental.*is not settled/s,
  'agent.network.onion': /node_modules\/myelin\/docs\/guides\/[\w/-]+\.md.*@experimental/s,
  'agent.request': /^(?!.*@experimental).*request/s,
  'tables.openTable': /@experimental/,
}

/** The links of every page, and the pages that comments cite, lead to a file and a heading in the package. */
export function checkInstalledLinks(folder: string): void {
  const installed = join(folder, 'node_modules/myelin')
  const leadsSomewhere = (from: string, path: string, heading: string | undefined): void => {
    assert.ok(existsSync(path), `${from} names ${path}`)
    assert.ok(!heading || headingsOf(path).has(heading), `${from} names ${path}#${heading}`)
  }
  const filesOf = (pattern: string) =>
    globSync(pattern, { cwd: installed, exclude: ['node_modules/**'] }).map((path) =>
      join(installed, path),
    )
  const counts = { links: 0, citations: 0 }
  for (const page of filesOf('**/*.md')) {
    const text = readFileSync(page, 'utf8').replace(/^ *```[\s\S]*?^ *```/gm, '')
    for (const [, target, heading] of text.matchAll(
      /\]\((?!https?:)([^)#\s]*)(?:#([^)\s]+))?\)/g,
    )) {
      leadsSomewhere(page, target ? join(dirname(page), target) : page, heading)
      counts.links += 1
    }
  }
  for (const types of filesOf('**/*.d.ts')) {
    const comments = readFileSync(types, 'utf8').match(/\/\*\*[\s\S]*?\*\//g) ?? []
    for (const [, path = '', heading] of comments
      .join()
      .matchAll(/([\w/-]*docs\/[\w/-]+\.md)(?:#([\w-]+))?/g)) {
      leadsSomewhere(types, join(folder, path), heading)
      counts.citations += 1
    }
  }
  assert.ok(counts.links > 500 && counts.citations > 20, JSON.stringify(counts))
}

/** Asks the language server of TypeScript, as an editor does. */
export async function checkHovers(folder: string): Promise<void> {
  const head = [
    "import * as myelin from 'myelin'",
    "import * as tables from 'myelin/tables'",
    'declare const agent: myelin.NodeAgent',
  ]
  const lines = [...head, ...Object.keys(hovered)]
  const [path, text] = [join(folder, 'hover.ts'), lines.join('\n')]
  writeFileSync(path, text)
  const textDocument = { uri: pathToFileURL(path).href, languageId: 'typescript', version: 1, text }
  using server = languageServer(folder)
  await server.ask('initialize', { processId: process.pid, rootUri: null, capabilities: {} })
  server.tell({ method: 'initialized', params: {} })
  server.tell({ method: 'textDocument/didOpen', params: { textDocument } })
  for (const [code, expected] of Object.entries(hovered)) {
    const position = { line: lines.indexOf(code), character: code.lastIndexOf('.') + 1 }
    const answer = await server.ask('textDocument/hover', { textDocument, position })
    assert.match(JSON.stringify(answer), expected, code)
  }
}

function languageServer(cwd: string) {
  const child = spawn(process.execPath, [compiler, '--lsp', '--stdio'], {
    cwd,
    stdio: ['pipe', 'pipe', 'ignore'],
  })
  const answers = new Map<number, unknown>()
  const tell = (message: object): void => {
    const body = JSON.stringify({ jsonrpc: '2.0', ...message })
    child.stdin.write(`Content-Length: ${Buffer.byteLength(body)}\r\n\r\n${body}`)
  }
  let [unread, asked] = ['', 0]
  // In Latin-1, a length in bytes is one in characters.
  child.stdout.setEncoding('latin1').on('data', (piece: string) => {
    unread += piece
    for (;;) {
      const [header, length] = /^Content-Length: (\d+)\r\n\r\n/.exec(unread) ?? []
      const end = (header?.length ?? 0) + Number(length)
      if (header === undefined || unread.length < end) return
      const { id, method, result, error } = JSON.parse(unread.slice(header.length, end))
      unread = unread.slice(end)
      if (method === undefined) answers.set(id, error ?? result)
      else if (id !== undefined) tell({ id, result: null })
    }
  })
  const ask = async (method: string, params: object): Promise<unknown> => {
    asked += 1
    tell({ id: asked, method, params })
    await eventually(() => answers.has(asked))
    return answers.get(asked)
  }
  // The server ends with its input.
  return { tell, ask, [Symbol.dispose]: () => void child.stdin.end() }
}
