// Runs a sample as a process of its own, and compares its output with its page.

import assert from 'node:assert/strict'
import { readdirSync, writeFileSync } from 'node:fs'
import { stripTypeScriptTypes } from 'node:module'
import { join } from 'node:path'
import {
  type Installation,
  nodeWords,
  skipWithoutOwnNetwork,
} from '@myelin/fixtures/samples/installation'
import {
  hasSlowModules,
  importsScript,
  python,
  skipWithoutPython,
} from '@myelin/fixtures/samples/python'
import { isRun, isStatedOutput, type Sample } from '@myelin/fixtures/samples/sample'
import { isProgramName, needOf } from './needs.ts'
import { type Printed, Terminal } from './terminal.ts'

/** What announces itself in the local network, or listens on all interfaces. */
const usesLocalNetwork = /\binMesh\b|mdns|'lan'|mesh=True|\/ip4\/2[23]\d\.|myelin swarm/i

/** Whether there is more to do than to check the types. Of a fragment in Python, the imports are run. */
export function isProgram({ tag, isFragment }: Sample): boolean {
  return isRun[tag] && (!isFragment || tag === 'python')
}

export function isHeavy(sample: Sample): boolean {
  return (
    sample.isLong || sample.needs.length > 0 || (sample.tag === 'python' && hasSlowModules(sample))
  )
}

export function skipOf(sample: Sample): string | false {
  const reasons = [
    process.platform === 'win32' && 'needs Linux or macOS',
    sample.tag === 'python' && skipWithoutPython(sample),
    !sample.isFragment && usesLocalNetwork.test(sample.code) && skipWithoutOwnNetwork,
    ...sample.needs.map((need) => needOf(need)?.skip()),
  ]
  return reasons.find(Boolean) || false
}

/** `samples` are those among which it may need another. */
export async function runSample(
  sample: Sample,
  installation: Installation,
  samples: readonly Sample[],
): Promise<void> {
  await using terminal = new Terminal(installation)
  for (const need of sample.needs) {
    const other = samples.find(({ page, file }) => page === sample.page && file === need)
    const provided = isProgramName(need)
      ? other && start(other, terminal)
      : needOf(need)?.provide(terminal)
    await (provided ?? assert.fail(`${sample.place} needs "${need}", which is not known`))
  }
  const filesCount = readdirSync(terminal.folder).length
  await start(sample, terminal)
  // A reader runs it again. What it prints may depend on what it has stored, but it has to work.
  const hasStored = readdirSync(terminal.folder).length > filesCount + 1
  if (hasStored && !sample.isService && !sample.isLong) await terminal.run(save(sample, terminal))
}

async function start(sample: Sample, terminal: Terminal): Promise<void> {
  const isStated = ({ stdout }: Printed): boolean => isStatedOutput(sample, stdout)
  const printed = await terminal.run(
    save(sample, terminal),
    sample.isService ? isStated : undefined,
  )
  if (sample.isFragment) return
  const stated = sample.output.join('\n')
  assert.ok(isStated(printed), `it printed\n${printed.stdout}\nbut the page says\n${stated}`)
  // That is a logged error, or the code of a warning.
  const report =
    /^myelin: .*\n(.*)\n(?: +at .*\n)+|^\(node:\d+\) \[(\w+)\] MyelinWarning: .*\n\(Use .*\n/gm
  const reported = new Set(
    [...printed.stderr.matchAll(report)].map(([, text, code]) => text ?? code),
  )
  assert.deepEqual([...reported], sample.reports, `it complained:\n${printed.stderr}`)
  assert.equal(printed.stderr.replace(report, ''), '', `it complained:\n${printed.stderr}`)
}

/** Returns the command that runs the file. Its lines have the numbers that they have in the page. */
function save(sample: Sample, { folder }: Terminal): string[] {
  const name = sample.file ?? (sample.tag === 'python' ? 'sample.py' : 'sample.mjs')
  const code = '\n'.repeat(sample.line) + sample.code
  // Each process would load the module that strips types again. Under a name of its own, a sample is run as it is.
  const isStripped = sample.tag === 'ts' && sample.file === undefined
  const text = isStripped ? stripTypes(code) : code
  const inCheckout = text.replace(/(?<=from ')@myelin\/[^']+/g, (one) => import.meta.resolve(one))
  writeFileSync(join(folder, name), inCheckout)
  if (inCheckout !== text) return [...nodeWords, '--conditions=@myelin/source', name]
  if (sample.tag !== 'python') return [...nodeWords, name]
  return sample.isFragment ? [python, '-c', importsScript, name] : [python, name]
}

/** This is how Node runs TypeScript. Only the function is called experimental, and passing tests print nothing. */
function stripTypes(code: string): string {
  const { emitWarning } = process
  process.emitWarning = () => {}
  try {
    return stripTypeScriptTypes(code)
  } finally {
    process.emitWarning = emitWarning
  }
}
