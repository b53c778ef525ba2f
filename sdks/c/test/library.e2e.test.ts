// The package for C, and the example of its README.
// inputs: sdks/c/README.md

import assert from 'node:assert/strict'
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { test } from 'node:test'
import { verifies } from '@myelin/testkit'
import { missingTools } from '../../compliance/compliance.ts'
import { inFolder, readmeBlock, runIn, whileRunning } from '../../compliance/example.ts'
import { openScene } from '../../compliance/scene.ts'

verifies('R054', 'R249')

const folder = resolve(import.meta.dirname, '..')
const built = resolve(folder, '../../dist/sdks')
mkdirSync(built, { recursive: true })
const strict = ['cc', '-std=c23', '-Wall', '-Wextra', '-pedantic', '-Werror', '-g']
const skip = missingTools(['cc', 'make'])

test('the example of the C package compiles and connects as written', { skip }, () =>
  inFolder(async (place) => {
    for (const file of ['myelin.c', 'myelin.h', 'myelin_jobs.c', 'myelin_jobs.h', 'Makefile'])
      copyFileSync(join(folder, file), join(place, file))
    await runIn(place, ['make'])
    writeFileSync(join(place, 'greet.c'), readmeBlock(folder, 'c'))
    await runIn(place, readmeBlock(folder, 'sh').trim().split(' '))
    await whileRunning(place, ['./greet'], async (token) => {
      assert.equal(await runIn(place, ['./greet', token]), 'Hello, Alice\n')
    })
  }),
)

test('the C package reads fields of JSON', { skip }, async () => {
  const fields = join(built, 'c-fields')
  const flags = ['-fsanitize=address,undefined', '-fno-sanitize-recover', '-o', fields]
  await runIn(folder, [...strict, ...flags, 'myelin.c', 'test/fields.c'])
  await runIn(folder, [fields])
})

test('threads share nothing in the C package', { skip }, async () => {
  await using scene = await openScene()
  const threads = join(built, 'c-threads')
  const flags = ['-fsanitize=thread', '-pthread', '-o', threads]
  await runIn(folder, [...strict, ...flags, 'myelin.c', 'test/threads.c'])
  const { door = '', peer = '' } = scene.places
  assert.equal(await runIn(folder, [threads, door, peer]), '0 of 400 failed\n')
})

const skipForeign = missingTools(['cc', 'python3'])

test('other languages call the C package as a library', { skip: skipForeign }, async () => {
  await using scene = await openScene()
  const library = join(built, 'libmyelin.so')
  await runIn(folder, [...strict, '-shared', '-fPIC', '-o', library, 'myelin.c'])
  const { door = '', peer = '' } = scene.places
  const words = ['python3', 'test/foreign.py', library, door, peer]
  assert.equal(await runIn(folder, words), 'ok WHY\n')
})
