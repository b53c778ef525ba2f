// The commands of jobs as processes, in a folder without `myelin up` and with it.

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { ends, folder, shell } from '@myelin/fixtures/command/job-folder'
import { runMyelin } from '@myelin/fixtures/command/run-myelin'
import { eventually, freePort } from '@myelin/testkit'

/** It ignores TERM, as does the process that it starts. */
const stubborn = (name: string) => `trap '' TERM; sleep 120 & echo $! > ${name}; wait`

test('jobs are stored without an agent, and a worker in the same folder runs them', async (t) => {
  const { run, start, place } = await folder(t)
  const script = 'echo $MYELIN_JOB_QUEUE $MYELIN_JOB_ATTEMPT; printf "a\\033\\377"'
  const [stored, absent, late] = await Promise.all([
    run('job', 'submit', 'q', script),
    run('work', 'q', '--', 'no-such-program'),
    run('job', 'submit', 'idle', '--wait', '--timeout-ms', '300'),
  ])
  assert.match(stored.stderr, /runs when the agent does/)
  assert.match(absent.stderr, /there is no program "no-such-program"/)
  assert.deepEqual([stored.code, absent.code, late.code], [0, 1, 5])
  const watching = run('job', 'watch', stored.stdout.trim())
  const worker = start(...shell)
  assert.equal(Buffer.from((await watching).bytes).toString('latin1'), 'q 1\na\u001b\u00ff')
  const [dead, large] = await Promise.all([
    run('job', 'submit', 'q', 'printf "so\\033rry" >&2; exit 7', '--attempts', '1', '--wait'),
    runMyelin(['job', 'submit', 'q', '-', '--wait'], {
      ...place,
      input: 'head -c 9000000 /dev/zero',
    }),
  ])
  assert.equal(dead.code, 3)
  assert.match(dead.stderr, /JOB_DEAD: .*exit code 7; caused by so\\u001brry/)
  assert.deepEqual([large.code, large.bytes.length], [0, 9_000_000])
  worker.kill('SIGINT')
  assert.equal(await worker.exit, 0)
  assert.equal((await run('job', 'retry', '--queue', 'q')).stdout, 'retried 1 job\n')
  assert.equal((await run('job', 'cancel', '--all')).stdout, 'cancelled 2 jobs\n')
  const unchanged = await run('job', 'cancel', stored.stdout.trim())
  assert.deepEqual([unchanged.code, unchanged.stdout], [1, 'cancelled 0 jobs\n'])
})

test('a cancellation, and the death of the worker, end all processes of a job', async (t) => {
  const { run, start, submit, pidIn } = await folder(t)
  await start('up', '--json').line(/"ready"/)
  const worker = start(...shell)
  const cancelled = await submit(stubborn('first'))
  const pid = await pidIn('first')
  const watching = run('job', 'watch', cancelled, '--json')
  await run('job', 'cancel', cancelled)
  await ends(pid)
  assert.equal((await watching).code, 4)
  const id = await submit(stubborn('second'))
  const orphan = await pidIn('second')
  worker.kill('SIGKILL')
  await ends(orphan)
  const { state, attempt, error } = JSON.parse((await run('job', 'show', id, '--json')).stdout)
  assert.deepEqual([state, attempt], ['waiting', 1])
  assert.match(error, /lost/)
})

test('Ctrl-C lets a job finish, and a second worker then takes the agent over', async (t) => {
  const { run, start, submit, pidIn, place } = await folder(t)
  const first = start(...shell)
  await first.line(/working on/)
  const second = start('work', 'other', '--', 'cat')
  const id = await submit('echo $$ > runs; until [ -e go ]; do sleep 0.05; done; echo finished')
  await Promise.all([pidIn('runs'), second.line(/working on/)])
  first.kill('SIGINT')
  await first.line(/finishing the jobs/)
  writeFileSync(join(place.cwd, 'go'), '')
  assert.equal(await first.exit, 0)
  const echoed = await run('job', 'submit', 'other', '{ "a": 1 }', '--watch')
  assert.equal(echoed.stdout, '{"a":1}\n')
  assert.equal((await run('job', 'watch', id, '--wait')).stdout, 'finished\n')
})

test('workers that start at once share one agent, and a second Ctrl-C aborts a job', async (t) => {
  const { start, submit, pidIn } = await folder(t)
  const listen = ['--set', `listen=/ip4/127.0.0.1/tcp/${await freePort()}`]
  const worker = start('work', ...listen, ...shell.slice(1))
  const other = start('work', 'other', ...listen, '--', 'cat')
  await Promise.all([other.line(/working on/), submit(stubborn('runs'))])
  const pid = await pidIn('runs')
  let code: unknown
  void worker.exit.then((exit) => (code = exit))
  const isEnded = () => {
    worker.kill('SIGINT')
    return code === 130
  }
  await eventually(isEnded, { what: 'the exit code 130' })
  await ends(pid)
})

test('the settings that a command is given count also while the agent runs', async (t) => {
  const { run, start, submit, place } = await folder(t)
  await start('up', '--json').line(/"ready"/)
  writeFileSync(join(place.cwd, 'far.toml'), 'jobs.at = "nobody"\n')
  const environment = { ...place.environment, MYELIN_JOBS__AT: 'nobody' }
  const broker = ['--at', `redis://127.0.0.1:${await freePort()}`]
  const [id, keyed, ...elsewhere] = await Promise.all([
    submit('--set', 'jobs.keepMs=777000', '--set', 'jobs.at=nobody', '--at', 'ann'),
    run('job', 'submit', 'q', ...broker, '--set', 'jobs.keyFile=jobs.key'),
    run('job', 'submit', 'q', '--set', 'jobs.at=nobody'),
    run('job', 'cancel', '--all', '--home', '.myelin', '--config', 'far.toml'),
    runMyelin(shell, { ...place, environment }),
  ])
  assert.match(keyed.stderr, /the agent is running with no jobs.keyFile/)
  for (const { stderr } of elsewhere) assert.match(stderr, /names no place of queues/)
  assert.equal((await run('job', 'cancel', '--all')).stdout, 'cancelled 1 job\n')
  const { endedMs, expiresMs } = JSON.parse((await run('job', 'show', id, '--json')).stdout)
  assert.equal(expiresMs - endedMs, 777_000)
})
