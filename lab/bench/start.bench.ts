// What a start costs: the command's help, a program's first agent, and what an agent costs that has nothing to do. Beside bare
// Node, and a NATS client that connects to its server, both with the code as the package has it.

import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { resolve } from 'node:path'
import { natsServer } from '@myelin/fixtures/servers/servers'
import { bundlePackage } from '../../scripts/bundle.ts'
import { type Bench, type Contender, defineBench } from './harness.ts'
import { idleCost } from './idle-cost.ts'
import { temporaryFolder } from './peers/temporary.ts'

const folder = resolve(import.meta.dirname, '../../dist/bench')
/** How long a program is left alone before its memory is read, in ms. */
const idleMs = 2_000

const agentProgram = `
import { createAgent } from '${folder}/create-agent.mjs'
const agent = await createAgent({ name: 'idle', listen: ['/ip4/127.0.0.1/tcp/0'] })
console.log('ready')
`
const natsProgram = (url: string) => `
import { connect } from '@nats-io/transport-node'
const connection = await connect({ servers: '${url}' })
console.log('ready')
`
const bareProgram = `console.log('ready'); setTimeout(() => {}, 60_000)`

export const bench: Bench = defineBench({
  name: 'start',
  summary: 'The start of the command and of a first agent, and what an idle one costs.',
  open: async ({ isQuick = false, note }) => {
    await bundlePackage(folder)
    const open = new AsyncDisposableStack()
    const hasNats = spawnSync('nats-server', ['--version']).status === 0
    if (!hasNats) note?.('without nats: nats-server is not installed')
    const cache = { NODE_COMPILE_CACHE: temporaryFolder() }
    const pauseMs = isQuick ? 10 : idleMs
    const contenders: Contender[] = [
      { name: 'myelin', sample: () => started(agentProgram, pauseMs) },
      {
        name: 'myelin with NODE_COMPILE_CACHE',
        sample: () => started(agentProgram, pauseMs, cache),
      },
      { name: 'node', sample: () => started(bareProgram, pauseMs) },
    ]
    if (hasNats) {
      const { url } = open.use(await natsServer())
      contenders.push({ name: 'nats', sample: () => started(natsProgram(url), pauseMs) })
    }
    return {
      contests: [
        {
          title: 'help',
          metrics: [{ metric: 'myelin --help, CPU', unit: 's', goals: [{ atMost: 0.25 }] }],
          contenders: [
            { name: 'myelin', sample: async () => [await cpuOf([`${folder}/main.mjs`, '--help'])] },
            { name: 'node', sample: async () => [await cpuOf(['--eval', '0'])] },
          ],
        },
        {
          title: 'first agent',
          metrics: [
            { metric: 'start to first agent', unit: 's', goals: [{ atMost: 0.35 }] },
            { metric: 'memory of an idle agent', unit: 'MB', goals: [{ atMost: 80 }] },
          ],
          contenders,
        },
        ...idleCost(`${folder}/main.mjs`, isQuick),
      ],
      [Symbol.asyncDispose]: () => open.disposeAsync(),
    }
  },
})

/** Seconds from the start of a program to its first word, and what it holds when it has been idle for a while. */
async function started(
  program: string,
  pauseMs: number,
  environment: NodeJS.ProcessEnv = {},
): Promise<[number, number]> {
  // Node writes its compile cache at the exit, and this program is killed.
  const measured = `${program};setTimeout(() => {
    const bytes = process.memoryUsage.rss()
    process.getBuiltinModule('node:module').flushCompileCache()
    console.log(bytes)
  }, ${pauseMs})`
  const startMs = performance.now()
  const child = spawn(process.execPath, ['--input-type=module', '--eval', measured], {
    cwd: import.meta.dirname,
    env: { ...process.env, ...environment },
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  try {
    await once(child.stdout, 'data')
    const seconds = (performance.now() - startMs) / 1000
    const [bytes] = await once(child.stdout, 'data')
    return [seconds, Number(bytes) / 1e6]
  } finally {
    await stop(child)
  }
}

/** Of both kinds, user and system, in seconds; the shell tells it to the millisecond. */
async function cpuOf(words: readonly string[]): Promise<number> {
  const line = `TIMEFORMAT='%U %S'; time "$@" > /dev/null`
  const child = spawn('bash', ['-c', line, 'bash', process.execPath, ...words], {
    stdio: ['ignore', 'ignore', 'pipe'],
  })
  let text = ''
  child.stderr.on('data', (chunk) => (text += chunk))
  await once(child, 'close')
  const [user = Number.NaN, system = Number.NaN] = text.trim().split(' ').map(Number)
  return user + system
}

async function stop(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return
  const ended = once(child, 'exit')
  child.kill('SIGKILL')
  await ended
}
