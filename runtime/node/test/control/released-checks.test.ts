// What the methods of the releases accept, how they word a refusal, and who may call them at the door.
// Methods and parameters may be added. A line about a method that programs may call must never change.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { checkParams } from '@myelin/feature'
import { programCalls } from '@myelin/fixtures/agents/door-world'
import { builtInFeatures } from '../../../agent/src/features/feature-list.ts'
import { loadMethods } from '../../../daemon/src/control/method-table.ts'

const texts = ['', 'a', 'a b', 'none', 'x'.repeat(65), 'x'.repeat(1025), '\0', '\ud800']
const numbers = [0, 1, -1, 0.5, 1000, 70_000, 86_400_001, 2 ** 40, 2 ** 53]
const change = { kind: 'set', key: 'a', value: 'a' }
const lists = [[], ['a'], [''], [1], [change], [{ kind: 'set' }], Array(17).fill('a')]
const probes = [undefined, null, true, ...texts, ...numbers, ...lists, {}, new Uint8Array(1)]

async function presentLines() {
  const lines = [...(await programCalls())].map(([name, { caller }]) => `${name} is for ${caller}`)
  for (const [method, { schema }] of await loadMethods(builtInFeatures))
    for (const [name, check] of Object.entries(schema)) {
      const faults = probes.map(
        (probe) => checkParams(method, { [name]: check }, { [name]: probe })?.message,
      )
      const accepted = faults.map((fault) => (fault === undefined ? 'y' : '.')).join('')
      lines.push(`${accepted} ${faults.find(Boolean) ?? `${method}: ${name}`}`)
    }
  return lines
}

test('released methods keep their checks, their error texts and their rights', async () => {
  const present = new Set(await presentLines())
  const released = readFileSync(new URL('released-checks.txt', import.meta.url), 'utf8')
  const lines = released.trimEnd().split('\n')
  assert.ok(lines.length > 500)
  assert.deepEqual(
    lines.filter((line) => !present.has(line)),
    [],
  )
})
