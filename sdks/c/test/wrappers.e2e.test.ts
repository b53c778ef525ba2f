// The samples for JNI and Objective-C, built as their READMEs say, with an agent inside.
// inputs: sdks/c/**/*.md

import assert from 'node:assert/strict'
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { after, type TestContext, test } from 'node:test'
import { verifies } from '@myelin/testkit'
import { readmeBlock, runIn } from '../../compliance/example.ts'
import { App, buildLibrary, liveAsApp, newFolder, skipWithoutEngine } from './app-scene.ts'

verifies('R250')

const folder = resolve(import.meta.dirname, '..')
const copy = newFolder({ after })
let building: Promise<void> | undefined

async function runSample(t: TestContext, name: string, tool: string): Promise<void> {
  if (building === undefined)
    cpSync(folder, copy, { recursive: true, filter: (path) => path !== join(folder, 'build') })
  building ??= buildLibrary(join(copy, 'build'))
  await building
  const place = join(copy, name)
  const commands = readmeBlock(place, 'sh').trim().split('\n')
  const [program, ...words] = (commands.pop() as string).split(' ').slice(0, -1)
  // GNUstep needs the compiler of its own distribution, because not every GCC knows Objective-C.
  const beside = `PATH=$(dirname "$(command -v ${tool})"):$PATH`
  const script = [beside, ...commands, `command -v ${program}`].join('\n')
  const found = await runIn(place, ['sh', '-ec', script])
  const path = found.trim().split('\n').at(-1) as string
  const start = (token?: string) => new App(t, [path, ...words, ...(token ? [token] : [])], place)

  const app = await liveAsApp(t, start)
  assert.match(await start().failure(), /^EMBEDDED_HOME: .* another agent has it open/)
  await app.kill()
  const file = join(place, 'phone', 'agent.store')
  const damaged = readFileSync(file)
  damaged.writeUInt8(damaged.readUInt8(100) ^ 1, 100)
  writeFileSync(file, damaged)
  assert.match(
    await start().failure(),
    /^EMBEDDED_DAMAGED: the home ".\/phone" is damaged: .* move/,
  )
  assert.deepEqual(readFileSync(file), damaged)
}

for (const [language, name, tool] of [
  ['JNI', 'jni', 'javac'],
  ['Objective-C', 'objc', 'gnustep-config'],
] as const)
  test(
    `without Node.js, the sample for ${language} joins, answers, and gets its mail after a restart and a freeze`,
    { skip: skipWithoutEngine(tool), tags: ['slow'] },
    (t) => runSample(t, name, tool),
  )
