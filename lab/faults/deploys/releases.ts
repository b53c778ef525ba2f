// The four releases of the application: the example as it is, and three changes of its workflow.

import assert from 'node:assert/strict'
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

// inputs: examples/research-agent
const example = join(import.meta.dirname, '../../../examples/research-agent')

type Edit = readonly [file: string, before: string, after: string]

export interface Release {
  readonly change: string
  readonly version: number
  /** From the example to this release. */
  readonly edits: readonly Edit[]
}

/** How long the provider takes to confirm a charge that it has made. */
export const chargeMs = 500

/** It records every call, and leaves it to the checks to decide which of them charge again. */
const billing = `import { appendFileSync } from 'node:fs'
import { setTimeout } from 'node:timers/promises'

export async function charge(customer, key) {
  const call = { customer, key, atMs: Date.now(), folder: import.meta.dirname }
  appendFileSync(process.env.CHARGES, JSON.stringify(call) + '\\n')
  await setTimeout(${chargeMs})
  return 'receipt ' + key
}
`

/** The example gives its jobs longer to end than they get by default. */
const first: readonly Edit[] = [
  ['worker.ts', 'await worker.close({ drainMs: 30_000 })', ''],
  ['notes.py', 'drain=30', ''],
]

/** Only with `hasVersions` does the renamed step get a new version. */
export function releases(hasVersions: boolean): readonly [Release, ...Release[]] {
  const second: Edit[] = [...first, ['workflow.ts', 'List ten topics', 'List ten short topics']]
  const version = hasVersions ? 2 : 1
  const third: Edit[] = [
    ...second,
    ['workflow.ts', "step('charge'", "step('bill'"],
    ['workflow.ts', '/charge`', '/bill`'],
    ['workflow.ts', 'version: number = 1', `version: number = ${version}`],
  ]
  const last = "return { outcome: 'delivered'"
  const added = `await job.step('archive', () => answer.length)\n  ${last}`
  return [
    { change: 'the example', version: 1, edits: first },
    { change: 'a changed step', version: 1, edits: second },
    { change: 'a renamed step', version, edits: third },
    { change: 'an added step', version, edits: [...third, ['workflow.ts', last, added]] },
  ]
}

export function writeRelease(folder: string, { edits }: Release): void {
  cpSync(example, folder, { recursive: true })
  writeFileSync(join(folder, 'billing.ts'), billing)
  for (const [file, before, after] of edits) {
    const text = readFileSync(join(folder, file), 'utf8')
    assert.ok(text.includes(before), `${file} of the example lacks "${before}"`)
    writeFileSync(join(folder, file), text.replace(before, after))
  }
}
