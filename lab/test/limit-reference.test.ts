// The reference of limits against the constants in the code.

import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { packagePath } from '../../scripts/layers/workspaces.ts'

const root = join(import.meta.dirname, '../..')
const units: Readonly<Record<string, number>> = {
  KiB: 2 ** 10,
  MiB: 2 ** 20,
  s: 1000,
  h: 3_600_000,
  days: 86_400_000,
}
/** These appear in a message or in SQL, and bound nothing that a user chooses. */
const internal = [
  'engineFetchMax',
  'htxWindowBytesMax',
  'packetBytesMax',
  'epsilonMax',
  'cursorsMax',
  'mailPackMessagesMax',
]

const read = (path: string): string => readFileSync(join(root, path), 'utf8')
const rows = Array.from(
  read('docs/reference/limits.md').matchAll(/\| ([\d,]+) ?(\w*) \| `(\w+)([\w/]*): (\w+)` \|/g),
  ([, digits = '', unit = '', owner = '', folder = '', name = '']) => ({
    file: join(packagePath(owner), 'src', folder, 'limits.ts'),
    name,
    value: Number(digits.replaceAll(',', '')) * (units[unit] ?? 1),
  }),
)

test('each stated limit has the value of its constant', { tags: ['slow'] }, async () => {
  for (const { file, name, value } of rows)
    assert.equal(value, (await import(pathToFileURL(join(root, file)).href))[name], name)
})

test('each limit that an error message names is stated', { tags: ['slow'] }, () => {
  const missing = globSync('{packages,features,integrations,runtime}/*/src', { cwd: root }).flatMap(
    (folder) => {
      // Tables have a page and a test of their own.
      const files = globSync(`${folder}/**/*.ts`, { cwd: root }).filter(
        (one) => !/tables/.test(one),
      )
      const namesIn = (file: string, pattern: RegExp): string[] =>
        Array.from(read(file).matchAll(pattern), ([, name = '']) => name)
      const named = new Set(files.flatMap((file) => namesIn(file, /\$\{(?:limits\.)?(\w+Max)\b/g)))
      return files
        .filter((file) => /[/\\]limits\.ts$/.test(file))
        .flatMap((file) => namesIn(file, /^export const (\w+)/gm).map((name) => ({ file, name })))
        .filter(({ name }) => named.has(name) && !internal.includes(name))
        .filter(({ file, name }) => !rows.some((row) => row.file === file && row.name === name))
    },
  )
  assert.deepEqual(missing, [])
})
