// Carries data with every feature over far, slow and failing links. A cell passes if everything arrives, and at most
// 1.3 times its payload is sent. It shows that ratio and its time. This needs Linux with ip, unshare and /dev/net/tun.
//
//   --rows mail,vault     only these rows
//   --files PATH,…        only the rows of these transfers.ts
//   --links poor,narrow   only these of far, office, poor, narrow, loss, stall and tunnel
//   --virtual             use the virtual clock instead of the kernel's TCP, on any system
//   --parallel 12         the most rows that run side by side; each takes about 400 MB

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempDisposableSync } from 'node:fs'
import { availableParallelism, tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { describeError } from '@myelin/base'
import { type Outcome, reasonToSkip, runVirtualCell } from '@myelin/fixtures/transfers/cell'
import { type LinkName, links } from '@myelin/fixtures/transfers/links'
import { findTransfers, type Transfer } from '@myelin/fixtures/transfers/transfer'
import { ownNetwork } from '../../own-network.ts'
import type { CellResult } from './row.ts'

const rowMs = 400_000

const text = { type: 'string' } as const
const { values } = parseArgs({
  options: { rows: text, files: text, links: text, parallel: text, virtual: { type: 'boolean' } },
})
const isVirtual = values.virtual === true
const parallel = Number(values.parallel ?? (isVirtual ? 1 : 12))
if (!(Number.isInteger(parallel) && parallel > 0)) refuse('--parallel takes a whole number above 0')
const found = await findTransfers()
const files = choose('files', [...new Set(found.map(({ file }) => relative('.', file)))])
const all = found
  .filter((one) => 'run' in one)
  .filter(({ file }) => files.includes(relative('.', file)))
const rows = choose(
  'rows',
  all.map(({ name }) => name),
)
const columns = choose('links', Object.keys(links) as LinkName[])
/** The share of its time in which each running row computes, or waits for the processor. */
const loads = new Map<Transfer, number>()
const notes = new Set<string>()

printLine('', columns)
const runs: Promise<void>[] = []
for (const row of all.filter(({ name }) => rows.includes(name))) {
  while (loads.size >= parallel || isBusy()) await setTimeout(100)
  loads.set(row, isVirtual ? 0 : 1)
  const run = runRow(row).then((results) => report(row, results))
  runs.push(run.finally(() => loads.delete(row)))
}
await Promise.all(runs)
for (const note of [...notes].sort()) console.log(note)

/** A process that lacks processor time delays its packets, which TCP then sends again. */
function isBusy(): boolean {
  return loads.values().reduce((sum, load) => sum + load, 0) >= availableParallelism()
}

function choose<Name extends string>(option: 'rows' | 'files' | 'links', known: Name[]): Name[] {
  const given = (values[option]?.split(',') ?? known) as Name[]
  if (given.some((name) => !known.includes(name))) refuse(`--${option} takes ${known.join(', ')}`)
  return given
}

function refuse(message: string): never {
  console.error(`links: ${message}`)
  process.exit(2)
}

async function runRow(row: (typeof all)[number]): Promise<Map<LinkName, Outcome | string>> {
  const names = columns.filter((name) => !reasonToSkip(row, links[name], isVirtual))
  const results = new Map<LinkName, Outcome | string>()
  if (isVirtual) {
    for (const name of names)
      results.set(name, await runVirtualCell(row, links[name]).catch(describeError))
    return results
  }
  for (const name of names) results.set(name, 'its process has ended without a result')
  using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-links-'))
  const node = [process.execPath, ...process.execArgv, join(import.meta.dirname, 'row.ts')]
  const [program = '', ...words] = [...ownNetwork, ...node, row.file]
  const child = spawn(program, [...words, row.name, ...names], {
    env: { ...process.env, HOME: folder.path, TMPDIR: folder.path },
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
    timeout: rowMs,
  })
  child.on('message', (message: CellResult | number) =>
    typeof message === 'number' ? loads.set(row, message) : results.set(...message),
  )
  await once(child, 'close')
  return results
}

function report(row: Transfer, results: ReadonlyMap<LinkName, Outcome | string>): void {
  const cells = columns.map((name) => {
    const result = results.get(name)
    if (typeof result === 'object')
      return `${result.ratio.toFixed(2)} ${Math.round(result.ms / 1000)} s`
    if (result === undefined) {
      notes.add(`Skipped: ${reasonToSkip(row, links[name], isVirtual)}`)
      return '-'
    }
    console.error(`FAILED ${row.name} on ${name}: ${result}`)
    process.exitCode = 1
    return 'FAILED'
  })
  printLine(row.name, cells)
}

function printLine(head: string, cells: readonly string[]): void {
  console.log([head.padEnd(22), ...cells.map((cell) => cell.padEnd(11))].join(' ').trimEnd())
}
