// Two commands do the same to one agent at the same time: a token is good for one, a mail is one mail and is read once, a vote is
// one vote.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import {
  type RunningMyelin,
  type RunResult,
  runMyelin,
  startMyelin,
} from '@myelin/fixtures/command/run-myelin'

const folder = mkdtempSync(join(tmpdir(), 'myelin-commands-'))
const homeOf = (name: string) => [
  '--home',
  join(folder, name),
  '--config',
  join(folder, `${name}.toml`),
]
const running: RunningMyelin[] = []

before(async () => {
  await Promise.all(
    ['alice', 'bob', 'carol'].map(async (name) => {
      const listen = ['--listen', '/ip4/127.0.0.1/tcp/0']
      await runMyelin(['init', '--name', name, ...listen, ...homeOf(name)])
      const agent = startMyelin(['up', ...homeOf(name)])
      running.push(agent)
      await agent.line(/^address/)
    }),
  )
})

after(async () => {
  for (const agent of running) await agent[Symbol.asyncDispose]()
  rmSync(folder, { recursive: true })
})

const myelin = (name: string, ...words: string[]) => runMyelin([...words, ...homeOf(name)])
const outcomes = (results: readonly RunResult[]) => results.map(({ code }) => code).toSorted()

test('of two agents that use one token one gets in, and invitations made at once are all good', async () => {
  const tokens = await Promise.all(['alice', 'alice'].map((name) => myelin(name, 'invite')))
  const [first = '', second = ''] = tokens.map(({ stdout }) => stdout.trim())
  assert.notEqual(first, second)
  const joined = await Promise.all(['bob', 'carol'].map((name) => myelin(name, 'join', first)))
  assert.deepEqual(outcomes(joined), [0, 1])
  const late = joined[0]?.code === 0 ? 'carol' : 'bob'
  assert.match(joined.map(({ stderr }) => stderr).join(), /unknown or has been used/)
  assert.equal((await myelin(late, 'join', second)).code, 0)
  const { stdout } = await myelin('alice', 'trust', 'list')
  assert.match(stdout, /bob[\s\S]*carol|carol[\s\S]*bob/)
})

test('a mail that is sent twice under one key is there once, and two readers share what there is', async () => {
  const send = (text: string, ...rest: string[]) =>
    myelin('alice', 'send', 'bob', 'data', text, '--receipt', 'stored', ...rest)
  const sent = await Promise.all([0, 1].map(() => send('mail 0', '--key', 'order 7')))
  assert.deepEqual(outcomes(sent), [0, 0])
  for (const text of ['mail 1', 'mail 2', 'mail 3']) assert.equal((await send(text)).code, 0)
  const read = await Promise.all([0, 1].map(() => myelin('bob', 'inbox', '--read', '--limit', '2')))
  const texts = read.flatMap(({ stdout }) => stdout.match(/mail \d/g) ?? [])
  assert.deepEqual(texts.toSorted(), ['mail 0', 'mail 1', 'mail 2', 'mail 3'])
})
