import assert from 'node:assert/strict'
import { cpSync, globSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { test } from 'node:test'
import { compliance, missingTools } from '../../compliance/compliance.ts'
import { inFolder, readmeBlock, runIn } from '../../compliance/example.ts'

const folder = resolve(import.meta.dirname, '..')
const built = resolve(folder, '../../dist/sdks/java')
const sources = globSync('{src/myelin,compliance}/*.java', { cwd: folder })
const needs = ['java', 'javac']
/** Short programs end before the optimizing compiler has paid off. */
const quick = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC']

compliance({
  language: 'Java',
  needs,
  folder,
  build: [
    'javac',
    ...quick.map((flag) => `-J${flag}`),
    '-Xlint:all',
    '-Werror',
    '-d',
    built,
    ...sources,
  ],
  driver: ['java', ...quick, '-cp', built, 'Driver'],
})

test(
  'the example of the Java package runs as written',
  { tags: ['slow'], skip: missingTools(needs) },
  () =>
    inFolder(async (place) => {
      cpSync(join(folder, 'src'), join(place, 'src'), { recursive: true })
      writeFileSync(join(place, 'Greeting.java'), readmeBlock(folder, 'java'))
      assert.equal(await runIn(place, ['sh', '-ec', readmeBlock(folder, 'sh')]), 'Hello, Alice\n')
    }),
)
