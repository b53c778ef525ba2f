// Runs a measurement as a process in a network namespace of its own, so that the counter of the
// loopback interface has the traffic of its agents and nothing else.

import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Machine } from '@myelin/fixtures/networks/namespaces'

const nodeOptions = ['--conditions=@myelin/source', '--expose-gc', '--no-flush-bytecode']
/** A process that hangs is ended after this time. */
const runMsMax = 40 * 60_000

let networksMade = 0

/** Gives `plan` to a program of this folder, and returns the JSON that it prints. */
export async function runInOwnNetwork<Figures>(file: string, plan: object): Promise<Figures> {
  networksMade += 1
  const machine = new Machine(`myelin-whole-${process.pid}-${networksMade}`)
  try {
    // Packets have the size of those on Ethernet, and each is counted with its own headers.
    machine.run('ip', ['link', 'set', 'lo', 'mtu', '1500', 'gso_max_segs', '1'])
    const words = [...nodeOptions, join(import.meta.dirname, file), JSON.stringify(plan)]
    const child = machine.start(process.execPath, words, { timeout: runMsMax })
    const [output, errors, [code]] = await Promise.all([
      child.stdout.toArray(),
      child.stderr.toArray(),
      once(child, 'exit'),
    ])
    if (code !== 0) throw new Error(`${file} failed: ${errors.join('').slice(-2000)}`)
    return JSON.parse(output.join('')) as Figures
  } finally {
    await machine.close()
  }
}

/** Inside that process: the bytes that were sent so far, with the headers of IP and TCP. */
export function wireBytes(): number {
  const sent = /^\s*lo:\s*(?:\d+\s+){8}(\d+)/m.exec(readFileSync('/proc/net/dev', 'utf8'))?.[1]
  if (sent === undefined) throw new Error('there is no loopback interface')
  return Number(sent)
}
