// The patterns of --exclude, beside Git.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import * as fs from 'node:fs'
import { dirname, join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { skipWithoutTool } from '@myelin/testkit'
import { filesOf } from '../src/files/manifest.ts'
import { listSource } from '../src/files/source-files.ts'
import { receiving } from './receiving.ts'

const slow = { tags: ['slow'], skip: process.platform !== 'linux' || skipWithoutTool('git') }
const names = [
  ...['.env', '.env.local', 'a.log', 'keep.log', 'alog', 'build', '#x#', '!x', 'a*', 'a\\b'],
  ...['src/build/o', 'src/.cache/b.log', 'src/a.ts', 'src/src/a.ts', 'x (1).txt', '[id]/p', 'i/p'],
]

function project(t: TestContext) {
  const { root } = receiving(t)
  const path = join(root, 'p')
  for (const name of names) {
    fs.mkdirSync(dirname(join(path, name)), { recursive: true })
    fs.writeFileSync(join(path, name), '')
  }
  return {
    root,
    path,
    list: (...exclude: string[]) => listSource({ path, exclude, signal: t.signal }),
  }
}

test('a pattern leaves out what it does in Git', slow, async (t) => {
  const { root, path, list } = project(t)
  const env = { PATH: process.env.PATH, GIT_DIR: join(root, 'git'), GIT_WORK_TREE: path }
  const git = (...words: string[]) => execFileSync('git', words, { cwd: path, env }).toString()
  git('init', '-q')
  for (const patterns of [
    ...['*', '.*', '*.log', '.env*', '?env', '[.]env', 'build', 'build/', '/build', 'src/a.ts'],
    ...['**/src/a.ts', 'src/**/*.log', 'src/**', 'src/*', '*/a.ts', '*(1).txt', '[id]', '\\[id\\]'],
    ...['a\\*', 'a?b', 'a\\\\b', '\\!x', '\\#*', '[!a]*', '[a-c]*', 'p', '*/', 'A.LOG', '**/'],
    ['*.log', '!keep.log'],
    ['!keep.log', '*.log'],
    ['src', '!src/a.ts'],
    ['*', '!*/', '!*.ts'],
  ].map((one) => [one].flat())) {
    const kept = git('ls-files', '-oz', ...patterns.map((one) => `--exclude=${one}`))
    assert.deepEqual(
      filesOf((await list(...patterns)).entries)
        .map((entry) => entry.path.slice(2))
        .sort(),
      kept.split('\0').slice(0, -1).sort(),
      patterns.join(' '),
    )
  }
})

test('what is excluded is neither searched nor refused, and is summed up', slow, async (t) => {
  const { path, list } = project(t)
  fs.symlinkSync('/', join(path, 'src/link'))
  fs.symlinkSync('/', join(path, 'link.log'))
  fs.writeFileSync(join(path, 'a.log'), `myelin-mesh-${'a'.repeat(43)}`)
  await assert.rejects(list(), /add --links keep/)
  const { skipped, excluded } = await list('./src', '*.{log,txt}', 'typo')
  assert.deepEqual(skipped, [])
  assert.deepEqual(excluded, [
    { pattern: './src', count: 1, paths: ['p/src'] },
    { pattern: '*.{log,txt}', count: 4, paths: ['p/a.log', 'p/keep.log', 'p/link.log'] },
    { pattern: 'typo', count: 0, paths: [] },
  ])
})
