// What a message tells its reader to run or to set exists.

import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { test } from 'node:test'
import { settingRows } from '@myelin/node'
import { findCommand, subcommandsOf } from '../src/commands.ts'

const root = resolve(import.meta.dirname, '../../..')

/** The first group of each match in the sources, outside of comments, with its file. */
function advised(pattern: RegExp): [advice: string, file: string][] {
  return globSync('{apps,packages,features,integrations,runtime}/*/src/**/*.ts', {
    cwd: root,
  }).flatMap((file) => {
    const code = readFileSync(join(root, file), 'utf8').replace(/^ *(?:\/?\*|\/\/).*/gm, '')
    return [...code.matchAll(pattern)].map(([, advice = '']): [string, string] => [advice, file])
  })
}

test('every command that a message advises exists, with its options', {
  tags: ['slow'],
}, async () => {
  const all = advised(/(?:: |"|run |with )myelin ([a-z](?:\$\{[^}]*\}|[\w =./-])*)/g)
  assert.ok(all.length > 200)
  const wrong: string[] = []
  for (const [line, file] of all) {
    const words =
      line
        .replace(/ ?\$\{[^}]*\}/g, ' VALUE')
        .split(' -- ')[0]
        ?.trim()
        .split(' ') ?? []
    const command = await findCommand(words)?.entry.load()
    const isGroup = subcommandsOf(words[0] ?? '').length > 0 && !/^[a-z]/.test(words[1] ?? '')
    const flags = words.flatMap((word) => /^--([a-z-]+)/.exec(word)?.[1] ?? [])
    const known = ['json', 'help', ...Object.keys(command?.options ?? {})]
    if (command === undefined ? !isGroup : flags.some((flag) => !known.includes(flag)))
      wrong.push(`${file}: myelin ${line}`)
  }
  assert.deepEqual(wrong, [])
})

test('every setting that a message advises exists', { tags: ['slow'] }, () => {
  // The first is an option of `runSession`.
  const paths = ['config.rmsMax.', ...settingRows().map(({ path }) => `${path}.`)]
  const all = advised(
    /\b(?:[sS]et|[rR]aise|lower|setting|turn on|turn off) ([a-z]\w*(?:\.[a-z]\w*)+)/g,
  )
  assert.ok(all.length > 50)
  assert.deepEqual(
    all.filter(([name]) => !paths.some((path) => path.startsWith(`${name}.`))),
    [],
  )
})
