// Runs the example with the packed package, in a network of its own, and kills its workers with their
// agent, and then its keeper, after each stored step.

import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, mkdtempSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { Installation, skipWithoutOwnNetwork } from '@myelin/fixtures/samples/installation'
import { python } from '@myelin/fixtures/samples/python'
import type { JobStatus } from '@myelin/node'
import { eventually } from '@myelin/testkit'

const example = join(import.meta.dirname, '../../../examples/research-agent')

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
/** The same in Python, where several threads compete for the file. */
const gatedPythonModel = `import os, time

def explain(topic):
    while True:
        try:
            os.remove("permit-note")
            break
        except FileNotFoundError:
            time.sleep(0.02)
    with open("calls", "a") as calls:
        calls.write(f"200 {topic}\\n")
    return f"A note on {topic}."
`
const order = JSON.stringify({ number: '4711', customer: 'north', question: 'Why?' })
const post = `const body = process.argv[1]
const response = await fetch('http://127.0.0.1:8080/orders', { method: 'POST', body })
console.log((await response.json()).id)`

const skip =
  skipWithoutOwnNetwork ||
  (python === '' && 'Python 3.14 or later is not installed') ||
  (spawnSync(python, ['-c', 'import pydantic']).status !== 0 && 'Python lacks Pydantic')

test('no stored model call is made twice, whichever process is killed', {
  skip,
  tags: ['slow'],
}, async () => {
  await using opened = new AsyncDisposableStack()
  const installation = opened.use(await Installation.open({ hasOptional: false, beside: ['zod'] }))
  const cwd = mkdtempSync(join(installation.folder, 'example-'))
  const write = (file: string, text: string): void => {
    writeFileSync(join(cwd, 'draft'), text)
    renameSync(join(cwd, 'draft'), join(cwd, file))
  }
  const linesOf = (file: string) => readFileSync(join(cwd, file), 'utf8').trim().split('\n')
  cpSync(example, cwd, { recursive: true })
  renameSync(join(cwd, 'model.ts'), join(cwd, 'stand-in.ts'))
  write('model.ts', gatedModel)
  write('model.py', gatedPythonModel)
  assert.ok(linesOf('workflow.ts').length <= 60)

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
    await eventually(() => /"ready"|working|listening/.test(service.said), { what: words[1] ?? '' })
    return service
  }
  const myelin = async (words: string): Promise<string> => {
    const command = start('myelin', ...words.split(' '))
    assert.deepEqual(await command.ended, [0, null], `myelin ${words.split(' ')[0]}`)
    return command.said.trim()
  }
  const until = (what: string, holds: (jobs: JobStatus[]) => unknown) =>
    eventually(async () => holds(JSON.parse(await myelin('job list --json')).jobs), { what })

  const submit = async (): Promise<string> => {
    const service = await serve(process.execPath, 'service.ts')
    const caller = start(process.execPath, '--input-type=module', '--eval', post, order)
    assert.deepEqual(await caller.ended, [0, null])
    await service.kill()
    return caller.said.trim()
  }
  const startWorkers = async () => [
    start('myelin', 'up', '--config', 'back.toml'),
    start('env', 'MYELIN_HOME=back', python, 'notes.py'),
    await serve('env', 'MYELIN_HOME=back', process.execPath, 'worker.ts'),
  ]

  await myelin('init front')
  await myelin('init back --home back --config back.toml')
  const up = ['myelin', 'up', '--json', '--listen', '/ip4/127.0.0.1/tcp/7400']
  let keeper = await serve(...up)
  await myelin(
    `join ${JSON.parse(await myelin('invite --role member --json')).token} --role member --config back.toml`,
  )
  let workers = await startWorkers()
  const id = await submit()
  for (let step = 1; step <= 12; step += 1) {
    if (step === 12) {
      await until('the question', (jobs) => jobs.at(-1)?.sleep?.messages.includes('review'))
      const digest = /digest (\w+)/.exec(await myelin(`job show ${id}`))?.[1]
      await myelin(`job answer ${id} review approve --digest ${digest}`)
      write('permit', '429')
      await eventually(() => linesOf('calls').length === 12)
    }
    write(step === 1 || step === 12 ? 'permit' : 'permit-note', '200')
    await until(`step ${step}`, (jobs) =>
      step === 12 ? jobs.at(-1)?.steps === 14 : jobs.filter(({ steps }) => steps).length === step,
    )
    await Promise.all(workers.map((worker) => worker.kill()))
    workers = await startWorkers()
    await keeper.kill()
    keeper = await serve(...up)
  }
  assert.equal(await submit(), id)
  assert.match(await myelin(`job watch ${id} --wait`), /"answer": ?"An answer\."/)
  assert.deepEqual([linesOf('calls').length, new Set(linesOf('calls')).size], [13, 13])
})
