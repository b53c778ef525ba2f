// The page about the agent's API names all of it and nothing else.
// inputs: *.md docs design

import assert from 'node:assert/strict'
import { existsSync, globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { createAgent } from '@myelin/node'
import { verifies } from '@myelin/testkit'

const root = join(import.meta.dirname, '../../../..')
const text = (path: string) => readFileSync(join(root, path), 'utf8')

/** The part of the page below a heading, up to the next one. */
function section(heading: string): string {
  const [, found] = text('docs/reference/api.md').split(`\n${heading}\n`)
  assert.ok(found !== undefined, `the page has no "${heading}"`)
  return found.split(/^##/m, 1)[0] ?? ''
}

/** Members in the first column of the tables: `send(to, type)`, `trust`. */
function namesIn(part: string): string[] {
  const cells = part.match(/^\| \[?`[^|]*\|/gm) ?? []
  return cells.flatMap((cell) => [...cell.matchAll(/`(\w+)/g)].map(([, name = '']) => name)).sort()
}

/** What the interfaces of the agent and its features declare, by their sources: types are gone when a program runs. */
function declared(file: string): Map<string, string> {
  const paths = globSync(
    [
      `runtime/agent/src/**/${file}`,
      '{packages,features,integrations,runtime}/*/src/feature/index.ts',
    ],
    {
      cwd: root,
    },
  )
  const pattern = /^export interface (?:\w*Members|NodeAgent)\b[^\n]*\{\n([\s\S]*?)^\}/gm
  const body = paths
    .flatMap((path) => [...text(path).matchAll(pattern)].map(([, one]) => one))
    .join('')
  const members = body.matchAll(/^(?: {2}\/\*\* (.*) \*\/\n)? {2}(?:readonly )?(\w+)[<(:]/gm)
  return new Map([...members].map(([, comment = '', member = '']) => [member, comment]))
}

test('the reference lists each member of an agent, and each that it lists exists', async () => {
  verifies('R167', 'R288')
  const members = declared('node-agent.ts')
  assert.ok(members.size > 20 && members.size <= 41)
  assert.deepEqual(namesIn(section('## Members')), [...members.keys()].sort())
  await using agent = await createAgent()
  for (const name of members.keys()) assert.ok(name in agent, name)
  for (const name of ['mail', 'topics', 'udp', 'sessions', 'network', 'security'] as const)
    assert.deepEqual(namesIn(section(`### \`${name}\``)), Object.keys(agent[name]).sort(), name)
})

test('the guides are there: architecture, performance, security, threats, and examples that run', () => {
  verifies('R167', 'R288')
  for (const page of ['ARCHITECTURE', 'SECURITY', 'THREAT_MODEL', 'design/evidence/performance'])
    assert.ok(text(`${page}.md`).length > 1_000, page)
  for (const name of ['configurations.e2e', 'own-transport', 'phones.sim'])
    assert.ok(existsSync(join(root, `lab/examples/test/${name}.test.ts`)), name)
})
