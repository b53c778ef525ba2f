// myelin bench: runs a benchmark of the repository and shows its rows. Benchmarks are not part of
// the package, because they measure against other products and start processes from sources.

import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import {
  alignColumns,
  CliError,
  defineCommand,
  type Output,
  printable,
  usageError,
} from '@myelin/command'
import { importFromLab, labFolder } from '../lab.ts'

const benchFolder = join(labFolder, 'bench')
const suffix = '.bench.ts'
const roundsMax = 1000
const coresMax = 4096
const gbitsMax = 10_000
const sizeMax = 500_000_000

/** What a benchmark file exports as `bench`. lab/bench/harness.ts has the complete type. */
export interface RunnableBench {
  readonly name: string
  readonly summary: string
  run(options: RunOptions): Promise<BenchResult>
}

interface RunOptions {
  readonly rounds?: number | undefined
  readonly isQuick?: boolean
  readonly only?: string | undefined
  readonly cores?: number | undefined
  readonly gbits?: number | undefined
  readonly size?: number | undefined
  readonly signal?: AbortSignal
  readonly note?: (text: string) => void
  readonly progress?: (text: string) => void
}

interface BenchResult {
  readonly name: string
  readonly layer?: string
  readonly machine: string
  readonly commit?: string
  readonly versions?: Readonly<Record<string, string>>
  readonly rounds: number
  readonly rows: readonly Row[]
}

interface Row {
  readonly metric: string
  readonly value: number
  readonly unit: string
  readonly peer?: string
  readonly peerValue?: number
  readonly ratio?: number
  readonly goal?: string
  readonly met?: boolean
}

export const bench = defineCommand({
  name: 'bench',
  summary: 'Run a benchmark against other products, or list them.',
  details: [
    'Myelin and the other products take turns in one run. A row shows the medians and their ratio (ours / theirs).',
    'Goals are shown as met or missed but never change the exit code, because figures depend on the machine.',
  ],
  options: {
    rounds: {
      kind: 'text',
      value: 'N',
      describes: 'Measured turns of each product (default 5).',
    },
    quick: {
      kind: 'flag',
      describes: 'One round of short turns. It shows only that the benchmark works.',
    },
    only: {
      kind: 'text',
      value: 'TEXT',
      describes: 'Run only measurements with TEXT in their title.',
    },
    cores: {
      kind: 'text',
      value: 'N',
      describes: 'For the bench "model": cores of the machine (default 64).',
    },
    gbits: {
      kind: 'text',
      value: 'N',
      describes: 'For the bench "model": Gbit/s of the network link (default 100).',
    },
    size: {
      kind: 'text',
      value: 'N',
      describes:
        'For "vault-size", "cluster-size" and "jobs": entries in the large one (default 1000000).',
    },
  },
  operands: { name: { describes: 'The benchmark to run.', optional: true } },
  examples: ['myelin bench', 'myelin bench agents', 'myelin bench session --only "64 B" --json'],
  run: async ({ operands: { name }, options, output, signal }) => {
    const rounds = countOf('rounds', options.rounds, roundsMax)
    const cores = countOf('cores', options.cores, coresMax)
    const gbits = countOf('gbits', options.gbits, gbitsMax)
    const size = countOf('size', options.size, sizeMax)
    const names = benchNames(benchFolder)
    if (name === undefined) {
      await list(output, names)
      return
    }
    if (!names.includes(name)) {
      const shown = JSON.stringify(printable(name))
      throw usageError(`unknown benchmark ${shown}; the benchmarks are ${names.join(', ')}`, {
        name,
        known: names,
      })
    }
    const { run } = await load(name)
    const result = await run({
      rounds,
      isQuick: options.quick,
      only: options.only,
      cores,
      gbits,
      size,
      signal,
      note: (text) => output.note(text),
      progress: (text) => output.progress(text),
    })
    output.result(result, () => linesOf(result))
  },
})

/** Lists the benchmarks in a folder. Throws `CLI_INPUT` if it is not the folder of the repository. */
export function benchNames(folder: string): string[] {
  if (!existsSync(join(folder, 'harness.ts'))) {
    const message =
      'the benchmarks are not part of the installed package; clone the repository and run "npm run bench" there'
    throw new CliError('CLI_INPUT', message)
  }
  return readdirSync(folder)
    .filter((file) => file.endsWith(suffix))
    .map((file) => file.slice(0, -suffix.length))
    .sort()
}

async function load(name: string): Promise<RunnableBench> {
  const path = join('bench', `${name}${suffix}`)
  return (await importFromLab<{ readonly bench: RunnableBench }>(path, 'bench')).bench
}

async function list(output: Output, names: readonly string[]): Promise<void> {
  const benches = await Promise.all(names.map(load))
  const summaries = benches.map(({ name, summary }) => ({ name, summary }))
  output.result({ benches: summaries }, () =>
    alignColumns(summaries.map(({ name, summary }) => [name, summary])),
  )
}

function countOf(option: string, text: string | undefined, max: number): number | undefined {
  if (text === undefined) return undefined
  const count = Number(text)
  if (/^\d+$/.test(text) && count >= 1 && count <= max) return count
  throw usageError(`--${option} must be a whole number from 1 to ${max}`)
}

/** Formats the result as a table. */
export function linesOf(result: BenchResult): string[] {
  const { name, layer, machine, commit, versions = {}, rounds, rows } = result
  const head = ['metric', 'ours', 'unit', 'peer', 'theirs', 'ratio', 'goal']
  const table = rows.map(({ metric, value, unit, peer, peerValue, ratio, goal, met }) => [
    metric,
    figure(value),
    unit,
    peer ?? '',
    figure(peerValue),
    figure(ratio),
    goal === undefined ? '' : `${met ? 'met' : 'MISSED'}: ${goal}`,
  ])
  const about = `${name}: median of ${rounds} rounds; ${machine}`
  const build = commit === undefined ? [] : [`commit ${commit}`]
  const inner = layer === undefined ? [] : [`measures: ${layer}`]
  const others = Object.entries(versions).map((pair) => pair.join(' '))
  const beside = others.length === 0 ? [] : [`beside ${others.join(', ')}`]
  return [about, ...inner, ...build, ...beside, '', ...alignColumns([head, ...table])]
}

function figure(value: number | undefined): string {
  return value === undefined ? '' : value.toLocaleString('en-US', { maximumSignificantDigits: 4 })
}
