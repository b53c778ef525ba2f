// Every command of the table gets bad input, and has to end by itself with a code that is not 0. Its standard input stays
// open, as that of a terminal does.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import type { Command } from '@myelin/command'
import { commandProgram, commandWords } from '@myelin/fixtures/command/command-words'
import { Installation, skipWithoutOwnNetwork as skip } from '@myelin/fixtures/samples/installation'
import { patientMs } from '@myelin/testkit'
import { commands } from '../src/commands.ts'

/** The parser takes it, and it is no name, number, address or path. */
const bad = `/dev/null/\u0001 ${'x'.repeat(5000)}`
const oversized = new Uint8Array(80_000_000)
const table = await Promise.all(commands.map((entry) => entry.load()))
/** These do not refuse that word at their start. */
const otherLines: Readonly<Record<string, readonly string[]>> = {
  // A column may have any name.
  'learn start': ['--agents', bad],
  // It must not block a commit if it cannot ask an agent.
  'lease check': [],
  // It keeps running, and reports faults to its client.
  mcp: ['--no-such-option'],
}
/** An agent that a command starts in the background ends with that command. */
const ownProcesses: readonly string[] = [
  'unshare',
  '--user',
  '--map-current-user',
  '--pid',
  '--kill-child',
]

/** One line for each command, and more for those that read a payload or open a port. */
function badLines({ name, operands, options }: Command<never>): string[][] {
  const filled = (word: (operand: string) => string) => Object.keys(operands).map(word)
  const usual = filled((operand) => ({ payload: '-', type: 'data' })[operand] ?? 'bob')
  const option = Object.keys(options).find((one) => options[one]?.kind === 'text')
  const general = usual.length > 0 ? filled(() => bad) : [`--${option ?? 'no-such-option'}`, bad]
  const lines = [otherLines[name] ?? general]
  if ('payload' in operands) lines.push(usual)
  if ('mesh' in options && 'listen' in options)
    lines.push([...usual, '--mesh', '--listen', '/unix/%2Fdev%2Fnull%2Fsocket'])
  return lines.map((words) => [...name.split(' '), ...words])
}

/** A user with an empty folder, in a network of their own. */
async function newUser(t: TestContext) {
  const installation = await Installation.open({ hasOptional: false })
  t.after(() => installation[Symbol.asyncDispose]())
  const cwd = mkdtempSync(join(installation.folder, 'user-'))
  const { PATH, NODE_COMPILE_CACHE } = installation.environment
  const options = {
    cwd,
    env: { PATH, NODE_COMPILE_CACHE, HOME: cwd },
    killSignal: 'SIGKILL',
  } as const
  const start = (words: readonly string[], timeout: number) => {
    const [program = '', ...rest] = installation.inNetwork([
      ...ownProcesses,
      commandProgram,
      ...commandWords,
      ...words,
    ])
    const child = spawn(program, rest, { ...options, timeout })
    child.stdin.on('error', () => {})
    if (words.includes('-')) child.stdin.end(oversized)
    for (const stream of [child.stdout, child.stderr]) stream.resume()
    return child
  }
  const run = async (...words: string[]) => (await once(start(words, patientMs(30_000)), 'exit'))[0]
  const refuses = async (chosen: typeof table) => {
    const faults: string[] = []
    const lines = chosen.flatMap(badLines).values()
    const work = async () => {
      for (const words of lines) {
        const code = await run(...words)
        if (!code)
          faults.push(`${words.join(' ').replaceAll(bad, 'BAD')}: ${code ?? 'did not end'}`)
      }
    }
    await Promise.all([work(), work()])
    assert.deepEqual(faults, [])
  }
  return { start, run, refuses }
}

const partLength = 50
for (let from = 0; from < table.length; from += partLength) {
  const part = table.slice(from, from + partLength)
  const which = `the commands from "${part[0]?.name}" to "${part.at(-1)?.name}"`

  test(`without a running agent, ${which} fail and end`, { skip, tags: ['slow'] }, async (t) => {
    const { run, refuses } = await newUser(t)
    // With a mesh key and no home, some commands claim a home before they read their input.
    assert.equal(await run('mesh', 'key'), 0)
    await refuses(part.filter(({ operands }) => 'payload' in operands))
    assert.equal(await run('init'), 0)
    await refuses(part)
  })

  test(`with a running agent, ${which} fail and end`, { skip, tags: ['slow'] }, async (t) => {
    const { start, run, refuses } = await newUser(t)
    assert.equal(await run('init'), 0)
    const agent = start(['up'], patientMs(300_000))
    const ended = once(agent, 'exit')
    try {
      await once(agent.stdout, 'data')
      await refuses(part)
      assert.equal(agent.exitCode, null, 'the agent still runs')
    } finally {
      agent.kill('SIGKILL')
      await ended
    }
  })
}
