// The list of exported names, which a script reads from the sources, says what programs can import.
// inputs: {features,integrations,runtime,packages}/*/src

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { test } from 'node:test'

const root = join(import.meta.dirname, '../../../..')
const text = (path: string): string => readFileSync(join(root, path), 'utf8')

interface Manifest {
  readonly exports: Readonly<Record<string, { readonly '@myelin/source': string }>>
}

test('the list of exports has each value that an entry point exports, and no other', {
  tags: ['slow'],
}, async () => {
  const lines = text('docs/reference/exports.txt').split('\n')
  const { exports } = JSON.parse(text('package.json')) as Manifest
  for (const [key, { '@myelin/source': source }] of Object.entries(exports)) {
    const entry = posix.join('myelin', key)
    const values = Object.keys(await import(join(root, source))).map((name) => `${entry} ${name}`)
    const listed = lines.filter((line) => line.startsWith(`${entry} `) && !line.endsWith('(type)'))
    assert.deepEqual(listed, values, entry)
  }
})
