// What becomes of the processes that a command of `myelin work` starts.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { ends, folder, shell } from '@myelin/fixtures/command/job-folder'

const skip = process.platform !== 'linux' && 'only Linux shows whose orphan a process is'

/** Each way starts TOOL outside the process group of the command, and leaves another trace of it. */
const escapes: Readonly<Record<string, string>> = {
  group: `(env -i bash -c 'exec timeout 120 TOOL 19<&-' &)`,
  child: `env -i bash -c 'setsid TOOL 19<&- & wait' &`,
  variable: `(bash -c 'exec setsid TOOL 19<&-' &)`,
  descriptor: '(env -i setsid TOOL >/dev/null 2>&1 &)',
}

/** Goes on when all tools run and ignore TERM. Each has written its id to a file that begins with `name`. */
function startTools(name: string): string {
  const tool = `echo 'trap "" TERM; echo $$ >$1; exec sleep 120' >tool`
  const starts = Object.entries(escapes).flatMap(([way, line]) => [
    line.replace('TOOL', `sh tool ${name}-${way}`),
    `until [ -s ${name}-${way} ]; do sleep 0.02; done`,
  ])
  return [tool, ...starts, ''].join('\n')
}

test('a job ends with its command, and has all of its output', { skip }, async (t) => {
  const { start, submit } = await folder(t)
  await start('work', 'q', '--grace-ms', '30s', '--', 'bash').line(/working on/)
  const numbers = Array.from({ length: 60_000 }, (_, at) => at + 1).join('\n')
  const helper = `(trap 'echo goodbye; exit' TERM; sleep 120 & wait) &`
  for (const script of [`${helper} seq 60000`, 'exec > >(sort -n); seq 60000'])
    assert.ok((await submit(script, '--wait', '--timeout-ms', '60s')) === numbers, script)
})

test('all descendants end with their command, and no others', { skip }, async (t) => {
  const { run, start, submit, pidIn } = await folder(t)
  const worker = start('work', '--end-daemons', '--concurrency', '2', ...shell.slice(1))
  await worker.line(/working on/)
  const toolsOf = (name: string) =>
    Promise.all(Object.keys(escapes).map((way) => pidIn(`${name}-${way}`)))
  await submit(`${startTools('killed')}sleep 120`)
  const neighbours = await toolsOf('killed')
  await submit(startTools('done'))
  await Promise.all((await toolsOf('done')).map(ends))
  const id = await submit(`${startTools('cancelled')}sleep 120`)
  const cancelled = await toolsOf('cancelled')
  await run('job', 'cancel', id)
  await Promise.all(cancelled.map(ends))
  for (const pid of neighbours) process.kill(pid, 0)
  worker.kill('SIGKILL')
  await Promise.all(neighbours.map(ends))
})

test('the daemons of a command that succeeds outlive it and its worker', { skip }, async (t) => {
  const { start, submit, pidIn } = await folder(t)
  const worker = start(...shell)
  await worker.line(/working on/)
  const daemon = (name: string) => `setsid sleep 120 >/dev/null 2>&1 & echo $! >${name}\n`
  await submit(daemon('last'), '--wait')
  await submit(startTools('done'), '--wait')
  const spared = [await pidIn('last'), await pidIn('done-descriptor')]
  t.after(() => {
    for (const pid of spared) process.kill(pid, 'SIGKILL')
  })
  for (const way of ['group', 'child', 'variable']) await ends(await pidIn(`done-${way}`))
  await submit(`${daemon('failed')}sleep 0.2; exit 1`, '--attempts', '1')
  await ends(await pidIn('failed'))
  await submit(`${daemon('killed')}sleep 120`)
  const killed = await pidIn('killed')
  worker.kill('SIGKILL')
  await ends(killed)
  for (const pid of spared) assert.match(readFileSync(`/proc/${pid}/stat`, 'utf8'), /\(sleep\) S/)
})

test('a command that dies of the signal that stops its worker has not failed', {
  skip,
}, async (t) => {
  const { run, start, submit, pidIn } = await folder(t)
  const worker = start('work', '--concurrency', '3', ...shell.slice(1))
  await worker.line(/working on/)
  const alone = await submit('kill $$', '--attempts', '1')
  await worker.line(new RegExp(`${alone} failed: the command was killed by SIGTERM`))
  const traps = ['-', '"exit 143"', '"sleep 1; exit 0"']
  const ids = await Promise.all(
    traps.map((trap, at) => submit(`trap ${trap} TERM; sleep 120 & echo $$ >pid${at}; wait`)),
  )
  const pids = await Promise.all(ids.map((_, at) => pidIn(`pid${at}`)))
  worker.kill('SIGTERM')
  for (const pid of pids) process.kill(pid, 'SIGTERM')
  for (const [at, event] of ['aborted', 'aborted', 'finished'].entries())
    await worker.line(new RegExp(`${ids[at]} ${event}`))
  assert.equal(await worker.exit, 0)
  const [{ waiting, done }] = JSON.parse((await run('job', 'queues', '--json')).stdout).queues
  assert.deepEqual({ waiting, done }, { waiting: 2, done: 1 })
})
