// Each kind of call in each way to use Myelin, small and large, so that no path is slow only because nobody has timed it.
// All ways use one agent of the built package with its defaults, and so meet the same peer and the same stores.

import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'
import { type Bench, type Contest, defineBench, median } from './harness.ts'
import { temporaryFolder } from './peers/temporary.ts'
import { transcriptOf } from './width/transcript.ts'

/** Repeats a call with the value in a file for a time, and gives how long each took. */
type Way = (call: string, file: string, forMs: number) => Promise<readonly number[]>
/** Runs `myelin` with the value as its standard input, and gives its output. */
type Command = (...words: string[]) => Promise<string>

const root = resolve(import.meta.dirname, '../..')
const program = join(import.meta.dirname, 'width', 'program.mjs')
const main = join(root, 'dist', 'package', 'main.mjs')
const turnMs = 400
const bulkBytes = 32_000_000
const sizes = { '100 B': 100, '500 kB': 500_000, '1 MB': 1_000_000 } as const
const calls = ['request', 'tokens', 'mail', 'topic', 'job', 'step', 'vault', 'cluster'] as const

/** Each gives back the value, or else checks what it gets. No command runs a step. */
const commands: Readonly<Record<string, (myelin: Command, bytes: number) => Promise<unknown>>> = {
  request: async (myelin) => JSON.parse(await myelin('request', 'peer', 'json', '-')),
  tokens: async (myelin, bytes) => {
    const tokens = Math.round(bytes / 100)
    const output = await myelin('request', 'peer', 'json', JSON.stringify({ tokens }))
    assert.equal(output.match(/completion-/g)?.length, tokens)
  },
  mail: async (myelin) =>
    assert.match(await myelin('send', 'peer', 'json', '-', '--receipt', 'stored'), /stored/),
  topic: async (myelin) =>
    assert.match(await myelin('publish', 'news/command', '-', '-t', 'json', '--json'), /cursor/),
  job: async (myelin) =>
    JSON.parse(await myelin('job', 'submit', 'echo', '-', '--as', 'json', '--wait')),
  vault: async (myelin) => {
    await myelin('vault', 'set', 'notes', 'command', '-')
    return JSON.parse(await myelin('vault', 'get', 'notes', 'command'))
  },
  cluster: async (myelin) => {
    await myelin('cluster', 'put', 'command', '-')
    return JSON.parse(await myelin('cluster', 'get', 'command', '--raw'))
  },
}

export const bench: Bench = defineBench({
  name: 'width',
  summary: 'Eight calls with 100 B and 1 MB: own agent, attached, Python and the command.',
  open: async ({ isQuick = false }) => {
    await using open = new AsyncDisposableStack()
    await promisify(execFile)(process.execPath, [join(root, 'scripts', 'package.ts')])
    const cwd = temporaryFolder()
    for (const [file, bytes] of Object.entries(sizes))
      writeFileSync(join(cwd, file), JSON.stringify(transcriptOf(bytes)))
    const node = (...words: string[]) => start(open, cwd, process.execPath, program, ...words)
    const peer = await node('peer', '/ip4/127.0.0.1/tcp/0')
    const quic = await node('quic', '/ip4/127.0.0.1/udp/0/quic-v1')
    const own = await node('own', peer.first, quic.first)
    const python = join(import.meta.dirname, 'width', 'program.py')
    const ways: Readonly<Record<string, Way>> = {
      'own agent': own.way,
      Attached: (await node('attached')).way,
      Python: (await start(open, cwd, 'python3', python)).way,
      Command: commandWay(cwd),
    }
    const forMs = isQuick ? 0 : turnMs
    const cells = calls.flatMap((call) =>
      // A value in a vault has at most 512 KiB.
      ['100 B', call === 'vault' ? '500 kB' : '1 MB'].map(
        (file): Contest => ({
          title: `${call}, ${file}`,
          metrics: [{ metric: `${call}, ${file}`, unit: 'ms' }],
          contenders: Object.entries(ways).map(([name, way]) => ({
            name,
            sample: async () => [median(await way(call, file, forMs))],
          })),
        }),
      ),
    )
    const rateTo = (to: string) => async () => [
      bulkBytes / 1_000 / median(await own.way('bulk', `${to} ${bulkBytes}`, forMs)),
    ]
    const bulk: Contest = {
      title: 'bulk over QUIC',
      metrics: [{ metric: 'bulk over QUIC', unit: 'MB/s' }],
      contenders: [
        { name: 'QUIC', sample: rateTo('quic') },
        { name: 'TCP', sample: rateTo('peer') },
      ],
    }
    const opened = open.move()
    return { contests: [...cells, bulk], [Symbol.asyncDispose]: () => opened.disposeAsync() }
  },
})

/** Starts a program that prints a line when it is ready, and then answers each line with one. */
async function start(open: AsyncDisposableStack, cwd: string, file: string, ...words: string[]) {
  const child = spawn(file, words, {
    cwd,
    env: environmentOf(cwd),
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  const ended = once(child, 'exit')
  open.defer(async () => void (child.kill('SIGKILL') && (await ended)))
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]()
  const next = async (): Promise<string> =>
    (await lines.next()).value ?? assert.fail(`${words[0]} has ended`)
  const way: Way = async (...asked) => {
    child.stdin.write(`${JSON.stringify(asked)}\n`)
    return JSON.parse(await next())
  }
  return { first: await next(), way }
}

function commandWay(cwd: string): Way {
  return async (call, file, forMs) => {
    const value = JSON.parse(readFileSync(join(cwd, file), 'utf8'))
    const times: number[] = []
    for (let sumMs = 0; call in commands && sumMs <= forMs; ) {
      value.id += 1
      const input = JSON.stringify(value)
      const myelin: Command = async (...words) => {
        const options = { cwd, env: environmentOf(cwd), maxBuffer: 2 ** 26 }
        const run = promisify(execFile)(process.execPath, [main, ...words, '--home=own'], options)
        run.child.stdin?.end(words.includes('-') ? input : undefined)
        return (await run).stdout
      }
      const startMs = performance.now()
      const result = await commands[call]?.(myelin, Buffer.byteLength(input))
      times.push(performance.now() - startMs)
      sumMs += times.at(-1) ?? 0
      if (result !== undefined) assert.deepEqual(result, value)
    }
    return times
  }
}

function environmentOf(cwd: string): NodeJS.ProcessEnv {
  const { PATH, PYENV_ROOT } = process.env
  const PYTHONPATH = join(root, 'sdks', 'python', 'src')
  return { PATH, PYENV_ROOT, PYTHONPATH, HOME: cwd, MYELIN_COMMAND: `${process.execPath} ${main}` }
}
