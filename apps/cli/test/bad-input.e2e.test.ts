// Every command of the table gets bad input, and has to end by itself with an error and a code that is not 0. Its
// standard input stays open, as that of a terminal does. Commands that leave nothing behind share a process, as
// repeated-main.ts describes.

import assert from 'node:assert/strict'
import { type ChildProcessWithoutNullStreams as Child, spawn } from 'node:child_process'
import { on, once } from 'node:events'
import { mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import type { Readable, Writable } from 'node:stream'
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
const repeatedMain = join(import.meta.dirname, 'repeated-main.ts')
/** How that program sends an exit code. */
const mark = /\0(\d+)\0$/
/** No output, an error without a code, or a stack trace. */
const unclear = /^\s*$|\berror: (?:INTERNAL|UNKNOWN):|\n +at .*:\d+\)?\n/
/** Another form of the command, such as an executable, has no module to import. */
const canShare = process.env.MYELIN_COMMAND === undefined

interface Ending {
  /** Null if the command had to be killed. */
  readonly code: number | null
  readonly output: string
}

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
  const { PATH, NODE_COMPILE_CACHE: emptyCache } = installation.environment
  const env = { PATH, NODE_COMPILE_CACHE: process.env.NODE_COMPILE_CACHE ?? emptyCache, HOME: cwd }
  const startProgram = (words: readonly string[]) => {
    const [program = '', ...rest] = installation.inNetwork([
      ...ownProcesses,
      commandProgram,
      ...words,
    ])
    const child = spawn(program, rest, { cwd, env, stdio: ['pipe', 'pipe', 'pipe', 'pipe'] })
    t.after(() => void child.kill('SIGKILL'))
    for (const stream of child.stdio) stream?.on('error', () => {})
    for (const stream of [child.stdout, child.stderr]) stream.setEncoding('utf8').resume()
    return child
  }
  const start = (words: readonly string[]) => startProgram([...commandWords, ...words])
  const runAlone = (words: readonly string[]) => {
    const child = start(words)
    if (words.includes('-')) child.stdin.end(oversized)
    return endingOf(child)
  }
  const run = async (...words: string[]) => (await runAlone(words)).code
  const refuses = async (chosen: typeof table) => {
    const faults: string[] = []
    await using shared = sharedProcess(() =>
      startProgram(commandWords.toSpliced(-1, 0, repeatedMain)),
    )
    for (const words of chosen.flatMap(badLines)) {
      const isShared = canShare && !words.includes('-')
      const { code, output } = await (isShared ? shared.run(words) : runAlone(words))
      const line = words.join(' ').replaceAll(bad, 'BAD')
      if (!code) faults.push(`${line}: ${code ?? 'did not end'}`)
      else if (unclear.test(output)) faults.push(`${line}: printed "${output.slice(0, 300)}"`)
    }
    assert.deepEqual(faults, [])
  }
  return { start, run, refuses }
}

/** Runs lines in repeated-main.ts, and starts it again after it has exited. */
function sharedProcess(start: () => Child) {
  let child: Child | undefined
  const linesOf = ({ stdio }: Child) => stdio[3] as Writable
  return {
    run(words: readonly string[]): Promise<Ending> {
      if (child === undefined || hasExited(child)) child = start()
      linesOf(child).write(`${JSON.stringify(words)}\n`)
      return endingOf(child)
    },
    // A process that is killed does not fill the compile cache.
    async [Symbol.asyncDispose]() {
      if (child === undefined || hasExited(child)) return
      linesOf(child).end()
      assert.equal((await endingOf(child)).code, 0, 'the shared process ends by itself')
    },
  }
}

function hasExited({ exitCode, signalCode }: Child): boolean {
  return exitCode !== null || signalCode !== null
}

/** Waits until the process exits, or until repeated-main.ts sends a code. */
async function endingOf(child: Child): Promise<Ending> {
  const timer = setTimeout(() => child.kill('SIGKILL'), patientMs(30_000))
  const texts = await Promise.all([child.stdout, child.stderr].map(readToMark))
  const sent = texts.map((text) => mark.exec(text)?.[1])
  const isSent = !sent.includes(undefined)
  if (!isSent && !hasExited(child)) await once(child, 'exit')
  clearTimeout(timer)
  const output = texts.map((text) => text.replace(mark, '')).join('')
  return { code: isSent ? Number(sent[0]) : child.exitCode, output }
}

async function readToMark(stream: Readable): Promise<string> {
  let text = ''
  for await (const [chunk] of on(stream, 'data', { close: ['close'] })) {
    text += chunk
    if (mark.test(text)) break
  }
  return text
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
    const agent = start(['up'])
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
