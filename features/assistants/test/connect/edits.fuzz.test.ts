// Every edit of every client, on generated files. V8 and smol-toml read what was written: neither has
// a part in the editing.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { runInThisContext } from 'node:vm'
import * as fc from 'fast-check'
import { parse } from 'smol-toml'
import { codingClients } from '../../src/feature/connect/clients/index.ts'
import type { FileEdit, MyelinCommand } from '../../src/feature/connect/coding-client.ts'
import { restoredText } from '../../src/feature/connect/restored-text.ts'
import { jsonText, tomlText } from './settings-texts.ts'

const first: MyelinCommand = {
  program: '/old/node',
  words: ['/old/o\'b "é"/main.mjs'],
  environment: {},
}
const second: MyelinCommand = {
  program: '/new/run-myelin',
  words: [],
  environment: { XDG_DATA_HOME: '/my data' },
}
const editsOf = (myelin: MyelinCommand) =>
  codingClients.flatMap((client) => client.edits({ home: '/nowhere', environment: {} }, myelin))
const later = editsOf(second)
const pairs = new Map(
  editsOf(first).map((edit, i) => [edit.path, [edit, later[i] as FileEdit] as const]),
)
const pairAt = (path: string) => pairs.get(path) ?? assert.fail(path)

const formats = {
  json: {
    texts: jsonText,
    comment: '// added since\n',
    read: (text: string): unknown =>
      runInThisContext(/^(?:\s|\/\/.*)*$/.test(text) ? '({})' : `(${text}\n)`),
  },
  toml: {
    texts: tomlText,
    comment: '# added since\n',
    read: (text: string): unknown => parse(text.replace(/^\ufeff/, '')),
  },
}

/** The data without Myelin's entries, and without the empty tables and lists that they may leave. */
function foreign(value: unknown, path = ''): unknown {
  const isOwn = /^\.(?:version|mcp\w*\.myelin)$/.test(path) || value === 'mcp__myelin'
  const isHook = /^\.hooks\.\w+\.\d+$/.test(path) && /myelin|main\.mjs/.test(JSON.stringify(value))
  if (isOwn || isHook) return undefined
  if (typeof value !== 'object' || value === null || value instanceof Date) return `${value}`
  const members = Object.entries(value)
    .map(([name, inner]) => [name, foreign(inner, `${path}.${name}`)] as const)
    .filter(([, inner]) => inner !== undefined)
  if (members.length === 0) return undefined
  return Array.isArray(value) ? members.map(([, inner]) => inner) : Object.fromEntries(members)
}

for (const [name, { texts, comment, read }] of Object.entries(formats)) {
  const paths = fc.constantFrom(...[...pairs.keys()].filter((path) => path.endsWith(name)))

  test(`connecting twice and undoing gives back the same bytes of ${name}`, {
    tags: ['slow'],
  }, async () => {
    await fc.assert(
      fc.property(texts, paths, (original, path) => {
        const [edit, moved] = pairAt(path)
        const once = edit.add(original, true)
        const twice = moved.add(once, false)
        assert.equal(edit.add(once, false), once)
        assert.ok(moved.inspect(twice).isConnected && !twice.includes('/old/'))
        for (const text of [once, twice]) {
          assert.deepEqual(foreign(read(text)), foreign(read(original)))
          assert.equal(text.startsWith('\ufeff'), original.startsWith('\ufeff'))
          if (original.includes('\r\n')) assert.doesNotMatch(text, /(?<!\r)\n/)
          assert.equal(restoredText(moved, text, original), original)
        }
      }),
      { numRuns: 200 },
    )
  })

  test(`undoing keeps what was added to ${name} in between`, { tags: ['slow'] }, async () => {
    const changed = (text: string) => text.replace(/^\ufeff?/, (mark) => mark + comment)
    await fc.assert(
      fc.property(texts, paths, (original, path) => {
        const [edit, moved] = pairAt(path)
        const undone = restoredText(moved, changed(edit.add(original, true)), original) ?? ''
        assert.ok(undone.includes(comment.trim()) && !undone.includes('/old/'))
        assert.deepEqual(foreign(read(undone)), foreign(read(original)))
        // Only an entry of the user's own may come back in another spelling.
        const bare = (text: string) => text.replace(/\s+/g, '').replace(/\{\}$/, '')
        if (!/myelin/.test(original)) assert.equal(bare(undone), bare(changed(original)))
      }),
      { numRuns: 200 },
    )
  })
}
