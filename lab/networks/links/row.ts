// The process of one row: it runs the cells side by side, and sends each result and its load to main.ts.

import { describeError } from '@myelin/base'
import { type Outcome, runCell } from '@myelin/fixtures/transfers/cell'
import { type LinkName, links } from '@myelin/fixtures/transfers/links'
import { Scene } from '@myelin/fixtures/transfers/scene'
import { loadTransfers, type Transfer } from '@myelin/fixtures/transfers/transfer'
import { kernelNetworks } from './kernel-network.ts'

/** A text says why the cell has failed. */
export type CellResult = readonly [LinkName, Outcome | string]

const [file, name, ...names] = process.argv.slice(2) as [string, string, ...LinkName[]]
const row = (await loadTransfers(file)).find((one) => 'run' in one && one.name === name)
process.on('disconnect', () => process.exit(1))
let before = performance.eventLoopUtilization()
setInterval(() => {
  process.send?.(performance.eventLoopUtilization(before).utilization)
  before = performance.eventLoopUtilization()
}, 2000)
// Each read of the empty device throws, and only the messages of errors are shown.
Error.stackTraceLimit = 0
await Promise.all(
  kernelNetworks(names.map((one) => links[one])).map(async (network, at) => {
    const scene = new Scene(network, network.link, network.subnet)
    const result = [names[at], await runCell(row as Transfer, scene).catch(describeError)]
    await new Promise((sent) => process.send?.(result, sent))
  }),
)
process.exit(0)
