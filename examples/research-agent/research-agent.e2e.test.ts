// Runs the example with the packed package, in a network of its own, and kills its worker and then its
// keeper after each stored step.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, mkdtempSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { Installation, skipWithoutOwnNetwork as skip } from '@myelin/fixtures/samples/installation'
import type { JobStatus } from '@myelin/node'
import { eventually } from '@myelin/testkit'

/** Each call waits for a file, which has the status of its answer. */
const gatedModel = `import { appendFileSync, existsSync, readFileSync, rmSync } from 'node:fs'
import { setTimeout } from 'node:timers/promises'
import * as model from './stand-in.ts'

export async function complete(prompt) {
  while (!existsSync('permit')) await setTimeout(20)
  const status = Number(readFileSync('permit'))
  rmSync('permit')
  appendFileSync('calls', status + ' ' + prompt + '\\n')
  return status === 200 ? model.complete(prompt) : new Response('', { status, headers: { 'retry-after': '1' } })
}
`

test('no stored model call is made twice, whichever process is killed', {
  skip,
  tags: ['slow'],
}, async () => {
  await using opened = new AsyncDisposableStack()
  const installation = opened.use(await Installation.open({ hasOptional: false }))
  const cwd = mkdtempSync(join(installation.folder, 'example-'))
  const write = (file: string, text: string): void => {
    writeFileSync(join(cwd, 'draft'), text)
    renameSync(join(cwd, 'draft'), join(cwd, file))
  }
  const linesOf = (file: string) => readFileSync(join(cwd, file), 'utf8').trim().split('\n')
  cpSync(import.meta.dirname, cwd, { recursive: true })
  renameSync(join(cwd, 'model.ts'), join(cwd, 'stand-in.ts'))
  write('model.ts', gatedModel)
  assert.ok(linesOf('agent.ts').length <= 60)

  const start = (...words: string[]) => {
    const [program = '', ...rest] = installation.inNetwork(words)
    const env = { ...installation.environment, HOME: cwd }
    const child = spawn(program, rest, {
      cwd,
      env,
      detached: true,
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    const kill = async (): Promise<void> => {
      if (child.pid && (child.exitCode ?? child.signalCode) === null)
        process.kill(-child.pid, 'SIGKILL')
      await started.ended
    }
    const started = { kill, said: '', ended: once(child, 'close') }
    child.stdout.on('data', (text) => (started.said += text))
    opened.defer(kill)
    return started
  }
  const serve = async (...words: string[]) => {
    const service = start(...words)
    await eventually(() => /"ready"|working/.test(service.said), { what: words[1] ?? '' })
    return service
  }
  const myelin = async (words: string): Promise<string> => {
    const command = start('myelin', ...words.split(' '))
    assert.deepEqual(await command.ended, [0, null], words)
    return command.said.trim()
  }
  const until = (what: string, holds: (jobs: JobStatus[]) => unknown) =>
    eventually(async () => holds(JSON.parse(await myelin('job list --json')).jobs), { what })

  await myelin('init boss')
  const up = ['myelin', 'up', '--json', '--listen', '/ip4/127.0.0.1/tcp/7400']
  let keeper = await serve(...up)
  let worker = await serve(
    process.execPath,
    'agent.ts',
    JSON.parse(await myelin('invite --json')).token,
  )
  const id = await myelin('job submit question why')
  for (let step = 1; step <= 12; step += 1) {
    if (step === 5) {
      write('permit', '429')
      await eventually(() => linesOf('calls').length === 5)
    }
    if (step === 12) {
      await until('the question', (jobs) => jobs.at(-1)?.sleep?.messages.includes('approval'))
      await myelin(`job answer ${id} approval yes`)
    }
    write('permit', '200')
    await until(`step ${step}`, (jobs) =>
      step === 12 ? jobs.at(-1)?.steps === 13 : jobs.filter(({ steps }) => steps).length === step,
    )
    await worker.kill()
    worker = await serve(process.execPath, 'agent.ts')
    await keeper.kill()
    keeper = await serve(...up)
  }
  assert.equal(await myelin(`job watch ${id} --wait`), 'An answer.')
  assert.deepEqual([linesOf('calls').length, new Set(linesOf('calls')).size], [13, 13])
})
