// Two programs of one user on one machine: `await agent.send` and `agent.request` over the loopback and over shared memory,
// beside Zenoh's Python package, which takes shared memory by default. Each receiver compares every payload. Processor time is
// that of one message in both processes.

import { resolve } from 'node:path'
import { kib, mib } from '../../packages/base/src/index.ts'
import { type Bench, type Contest, defineBench } from './harness.ts'
import { LineProgram } from './peers/line-program.ts'
import { temporaryFolder } from './peers/temporary.ts'
import { withProcessorTime } from './reach/processor-time.ts'
import { versionOf } from './reach/programs.ts'

interface Task {
  readonly title: string
  readonly call: 'send' | 'request'
  readonly bytes: number
  /** Calls in a turn. */
  readonly count: number
}

const tasks: readonly Task[] = [
  { title: '1 MiB sent', call: 'send', bytes: mib, count: 300 },
  { title: '64 KiB sent', call: 'send', bytes: 64 * kib, count: 3_000 },
  { title: '1 KiB sent', call: 'send', bytes: kib, count: 40_000 },
  { title: '1 KiB request', call: 'request', bytes: kib, count: 3_000 },
]

const ways = {
  default: 'myelin, moved to shared memory',
  tcp: 'myelin over TCP',
  'shm-plain': 'myelin over shared memory without encryption',
}

export const bench: Bench = defineBench({
  name: 'local',
  summary: 'Large and small messages between two programs on one machine, beside Zenoh.',
  open: async ({ isQuick = false, note }) => {
    const open = new AsyncDisposableStack()
    const senders = new Map<string, LineProgram>()
    const pair = async (name: string, program: string, words: string[], ...more: string[]) => {
      const where = await open.use(new LineProgram(program, [...words, 'receiver', ...more])).next()
      const sender = open.use(new LineProgram(program, [...words, 'sender', where]))
      await sender.next()
      senders.set(name, sender)
    }
    const agent = ['--conditions=@myelin/source', resolve(import.meta.dirname, 'local/agent.ts')]
    const folder = temporaryFolder()
    for (const [way, name] of Object.entries(ways))
      await pair(name, process.execPath, [...agent, way], folder)
    // A connection moves after so many bytes.
    if (!isQuick) await senders.get(ways.default)?.ask('request', 15_000, 2_000)
    const zenoh = versionOf('eclipse-zenoh')
    const script = resolve(import.meta.dirname, 'local/zenoh_program.py')
    if (zenoh === undefined) note?.('eclipse-zenoh is not installed')
    else await pair(`Zenoh ${zenoh} in Python, not encrypted`, 'python3', [script])
    const contestOf = ({ title, call, bytes, count: full }: Task): Contest => {
      const count = isQuick ? Math.ceil(full / 50) : full
      return {
        title,
        metrics: [
          { metric: `one machine, ${title}`, unit: 'messages/s' },
          { metric: `one machine, ${title}, processor time`, unit: 'µs' },
        ],
        contenders: [...senders].map(([name, sender]) => ({
          name,
          sample: async () => {
            const { value, usedUs } = await withProcessorTime(() => sender.ask(call, bytes, count))
            return [count / Number(value), usedUs / count]
          },
        })),
      }
    }
    return { contests: tasks.map(contestOf), [Symbol.asyncDispose]: () => open.disposeAsync() }
  },
})
