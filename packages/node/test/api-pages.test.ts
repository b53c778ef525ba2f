// The pages that `npm run api` writes list what programs can import.

import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { test } from 'node:test'

const root = join(import.meta.dirname, '../../..')

interface Manifest {
  readonly name: string
  readonly exports: Readonly<Record<string, { readonly '@myelin/source': string }>>
}

/** The functions, classes and constants that a page lists for an entry point: types are gone when a program runs. */
function valuesInPage(page: string, entry: string): string[] {
  const start = page.indexOf(`\n#${entry.split('/').length > 2 ? '#' : ''} ${entry}\n`)
  const [, section = ''] = page.slice(start).split(/^#{1,2} @myelin\/.*$/m)
  return section
    .split(/^##+ (?=(?:Functions|Classes|Interfaces|Constants|Types)$)/m)
    .filter((part) => /^(?:Functions|Classes|Constants)$/m.test(part.split('\n', 1)[0] ?? ''))
    .flatMap((part) => part.split(/^##+ (?=\w+$)/m).slice(1))
    .filter((item) => !item.includes('\nExported as a type only.\n'))
    .map((item) => item.split('\n', 1)[0] ?? '')
    .sort()
}

test('the reference lists each value that a package exports, and no other', {
  tags: ['slow'],
}, async () => {
  for (const path of globSync('packages/*/package.json', { cwd: root }).sort()) {
    const { name, exports } = JSON.parse(readFileSync(join(root, path), 'utf8')) as Manifest
    const page = readFileSync(join(root, `docs/reference/api/${basename(name)}.md`), 'utf8')
    const foreign = page.match(/^It also exports from .*$/gm)?.join() ?? ''
    for (const [key, { '@myelin/source': source }] of Object.entries(exports)) {
      const values = Object.keys(await import(join(root, dirname(path), source)))
      const own = values.filter((value) => !foreign.includes(`\`${value}\``)).sort()
      assert.deepEqual(valuesInPage(`\n${page}`, join(name, key)), own, join(name, key))
    }
  }
})
