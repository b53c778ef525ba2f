// A model in three stages with its callers, and the local model, each in a process with one thread. This program runs in a
// network of its own. It answers each line with one of JSON.
//
//   scene.ts PYTHON MODEL DELAY_MS CALLERS [SPARES]

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { proxyTo } from '../../networks/wire.ts'
import { LineProgram } from '../peers/line-program.ts'
import { perToken, question } from './usage.ts'

const [python = '', model = '', ...numbers] = process.argv.slice(2)
const [delayMs = 0, callerCount = 1, spareCount = 0] = numbers.map(Number)
const layersEach = 10

execFileSync('ip', ['link', 'set', 'lo', 'up'])
await using opened = new AsyncDisposableStack()

function start(role: string, ...words: number[]) {
  const script = join(import.meta.dirname, 'party.py')
  const program = opened.use(new LineProgram(python, [script, role, model, ...words.map(String)]))
  const ask = async <Answer>(...call: unknown[]): Promise<Answer> =>
    JSON.parse(await program.ask(JSON.stringify(call)))
  return { ask, pid: program.pid }
}

const thirds = [0, 1, 2, ...Array<number>(spareCount).fill(1)]
const stages = thirds.map((at) => start('stage', at * layersEach, (at + 1) * layersEach))
const callers = Array.from({ length: callerCount }, () => start('caller'))
const local = start('local')
const agents = [...stages, ...callers]
const addresses = await Promise.all(
  agents.map(async ({ ask }) => {
    const address = await ask<string>('address')
    if (delayMs === 0) return address
    const { port } = opened.use(await proxyTo(Number(address.split('/')[4]), { delayMs }))
    return address.replace(/tcp\/\d+/, `tcp/${port}`)
  }),
)
for (const [at, { ask }] of agents.entries())
  for (const address of addresses.toSpliced(at, 1)) await ask('trust', address)
const [route = []] = await Promise.all(callers.map(({ ask }) => ask<string[]>('load')))

const expected = new Map<number, number[]>()

/** The figures for one token. It fails unless the tokens are those of the local model. */
async function measure(
  users: typeof callers,
  all: typeof callers,
  tokens: number,
  killed?: number[],
) {
  if (!expected.has(tokens)) expected.set(tokens, await local.ask('generate', question, tokens))
  const pids = all.map(({ pid }) => pid)
  return perToken(pids, async () => {
    const texts = await Promise.all(
      users.map(({ ask }) => ask('generate', question, tokens, killed)),
    )
    for (const text of texts) assert.deepEqual(text, expected.get(tokens))
    return tokens * users.length
  })
}

const commands: Record<string, (tokens: number, more: number) => Promise<unknown>> = {
  local: (tokens) => measure([local], [local], tokens),
  split: (tokens, count) => measure(callers.slice(0, count), agents, tokens),
  memory: async () => (await stages[1]?.ask('memory')) ?? [],
  kill: (tokens, at) => {
    const used = stages[addresses.findIndex((address) => address.endsWith(`/${route[1]}`))]
    return measure(callers, [], tokens, [used?.pid as number, at])
  },
}
for await (const line of createInterface({ input: process.stdin })) {
  const [name = '', tokens, more] = line.split(' ')
  console.log(JSON.stringify(await commands[name]?.(Number(tokens), Number(more))))
}
