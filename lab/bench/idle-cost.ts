// What an agent that has nothing to do costs the machine: how often it wakes, and its processor time with a hundred idle
// sessions. Linux counts both for each process (proc(5)).

import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Networks, skipWithoutNamespaces } from '@myelin/fixtures/networks/namespaces'
import type { Contest } from './harness.ts'
import { FarProcess } from './peers/far-process.ts'
import { openKind } from './peers/kinds.ts'

/** Until the beginning is over: compiled code, first pings, sessions that go to rest. */
const settleMs = 10_000
/** V8 shrinks the heap of a new process twice in its first minute, which wakes its threads 80 times. */
const daemonSettleMs = 60_000
/** As long as the interval of the heartbeat. */
const idleMs = 30_000
const idleSessions = 100
/** Of `utime` and `stime` in a second. */
const ticksPerSecond = 100

/** `main`: the command as the package has it. */
export function idleCost(main: string, isQuick: boolean): Contest[] {
  if (process.platform !== 'linux') return []
  const [waitMs, measureMs, sessions] = isQuick ? [10, 100, 2] : [settleMs, idleMs, idleSessions]
  const waking = (title: string, isMember: boolean): Contest => ({
    title,
    metrics: [{ metric: `wake-ups of an ${title}`, unit: '/s', goals: [{ atMost: 2 }] }],
    contenders: [
      {
        name: 'myelin',
        sample: () =>
          withDaemon(main, isMember, async (pid) => {
            await sleep(isQuick ? waitMs : daemonSettleMs)
            const before = wakeUps(pid)
            await sleep(measureMs)
            return [((wakeUps(pid) - before) / measureMs) * 1000]
          }),
      },
    ],
    roundsMax: 1,
  })
  return [
    waking('idle daemon', false),
    ...(skipWithoutNamespaces ? [] : [waking('idle daemon with --mesh, alone', true)]),
    {
      title: 'idle sessions',
      metrics: [
        { metric: `processor for ${sessions} idle sessions`, unit: '%', goals: [{ atMost: 1 }] },
      ],
      contenders: [
        {
          name: 'myelin',
          sample: async () => {
            await using far = await FarProcess.start('agents')
            const kind = await openKind('agents', undefined)
            const links = []
            for (let i = 0; i < sessions; i += 1) links.push(await kind.dial(far.address))
            await far.accepted(sessions)
            await sleep(waitMs)
            const before = processorSeconds(far.pid)
            await sleep(measureMs)
            const seconds = processorSeconds(far.pid) - before
            for (const link of links) link.destroy()
            return [(seconds / measureMs) * 1000 * 100]
          },
        },
      ],
      roundsMax: 1,
    },
  ]
}

/**
 * `myelin up` on the loopback interface, in a home of its own that goes with it. A member of a mesh
 * also gets a network of its own, because it announces itself by multicast DNS.
 */
async function withDaemon<T>(
  main: string,
  isMember: boolean,
  use: (pid: number) => Promise<T>,
): Promise<T> {
  await using networks = isMember ? new Networks('lan') : undefined
  const machine = networks?.machine('idle', { lan: '10.0.1.2' })
  const folder = mkdtempSync(join(tmpdir(), 'myelin-idle-'))
  const home = ['--home', join(folder, 'home')]
  try {
    const init = ['init', 'idle', ...home, '--config', join(folder, 'myelin.toml')]
    execFileSync(process.execPath, [main, ...init], { stdio: 'ignore' })
    const up = ['up', ...home, '--listen', '/ip4/127.0.0.1/tcp/0', '--json']
    const child =
      machine?.start(process.execPath, [main, ...up, '--mesh'], { cwd: folder }) ??
      spawn(process.execPath, [main, ...up], { cwd: folder, stdio: ['ignore', 'pipe', 'pipe'] })
    child.stderr.pipe(process.stderr)
    const ended = once(child, 'exit')
    try {
      await once(child.stdout, 'data')
      return await use(child.pid as number)
    } finally {
      child.kill()
      await ended
    }
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

/** Times that a thread of the process has slept and was woken. */
function wakeUps(pid: number): number {
  const threads = readdirSync(`/proc/${pid}/task`)
  return threads.reduce((sum, thread) => {
    const status = readFileSync(`/proc/${pid}/task/${thread}/status`, 'utf8')
    return sum + Number(/^voluntary_ctxt_switches:\s*(\d+)/m.exec(status)?.[1])
  }, 0)
}

function processorSeconds(pid: number): number {
  // Behind the name, which may hold anything: the state is field 3, `utime` and `stime` are 14 and 15.
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1)?.split(' ') ?? []
  return (Number(fields[11]) + Number(fields[12])) / ticksPerSecond
}
