// What the calls of a vault cost when it is large, beside one with a hundredth of its keys.

import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { type Contest, defineBench, type Metric } from './harness.ts'
import { temporaryFolder } from './peers/temporary.ts'

const program = join(import.meta.dirname, 'vault', 'large.ts')

/** What each task of the program reports, in its order. */
const tasks: Readonly<Record<string, readonly (readonly [metric: string, unit: string])[]>> = {
  fill: [
    ['import, for a key', 'µs'],
    ['import, processor time for a key', 'µs'],
    ['import, peak memory', 'MB'],
    ['on disk for a key', 'bytes'],
  ],
  copy: [
    ['new copy, for a key', 'µs'],
    ['new copy, peak memory of both agents', 'MB'],
  ],
  use: [
    ['start of the agent, with its vault', 'ms'],
    ['first `keys(prefix)`, 100 keys', 'ms'],
    ['later `keys(prefix)`, 100 keys', 'ms'],
    ['`get`', 'ms'],
    ["`changes({ prefix, after: '' })`, 100 entries", 'ms'],
    ['`vault.list` and `health`', 'ms'],
    ['first `prove`', 'ms'],
    ['`set`', 'ms'],
    ['catching up on 100 changes', 'ms'],
    ['peak memory of all this', 'MB'],
  ],
}

export const bench = defineBench({
  name: 'vault-size',
  summary: 'The calls of a large vault, beside those of a small one.',
  open: async ({ isQuick = false, size = isQuick ? 5000 : 1_000_000, signal }) => {
    const [large, small] = [size, size / 100].map((keys) => ({
      keys: Math.max(1, Math.round(keys / 1000)) * 1000,
      folder: temporaryFolder(),
    })) as [Sized, Sized]
    const titleOf = ({ keys }: Sized) => `${keys.toLocaleString('en-US')} keys`
    const contests = Object.entries(tasks).map(([task, metrics]): Contest => {
      const sampleOf = (sized: Sized) => () => run(task, sized, signal)
      return {
        // Each task needs those before it, so `--only` cannot choose among them.
        title: titleOf(large),
        metrics: metrics.map(
          ([metric, unit]): Metric => ({ metric: `${metric}, ${titleOf(large)}`, unit }),
        ),
        contenders: [
          { name: 'myelin', sample: sampleOf(large) },
          { name: titleOf(small), sample: sampleOf(small) },
        ],
        isCold: true,
        ...(task !== 'use' && { roundsMax: 1 }),
      }
    })
    return { contests, [Symbol.asyncDispose]: async () => {} }
  },
})

interface Sized {
  readonly keys: number
  readonly folder: string
}

async function run(task: string, { keys, folder }: Sized, signal?: AbortSignal): Promise<number[]> {
  const words = ['--conditions=@myelin/source', program, task, folder, String(keys)]
  const { stdout } = await promisify(execFile)(process.execPath, words, {
    ...(signal && { signal }),
  })
  return JSON.parse(stdout) as number[]
}
