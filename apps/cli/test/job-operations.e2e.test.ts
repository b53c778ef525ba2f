// The commands with which an operator looks at jobs, deletes them and pauses queues.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { folder, shell } from '@myelin/fixtures/command/job-folder'
import { runMyelin } from '@myelin/fixtures/command/run-myelin'
import { reaches } from '@myelin/fixtures/jobs/job-scene'
import { createAgent } from '@myelin/node'

test('a pause outlasts the agent, and a failed job shows its stack line by line', async (t) => {
  const { run, start, submit, place } = await folder(t)
  const id = await submit(String.raw`printf 'no key\n  at call\n' >&2; exit 3`, '--attempts', '1')
  assert.equal((await run('job', 'pause', 'q')).stdout, 'paused "q"\n')
  await start(...shell).line(/working on/)
  assert.match((await run('job', 'show', id)).stdout, /^state +waiting: .*paused/m)
  assert.match((await run('job', 'resume', 'typo')).stderr, /no jobs or workers of "typo"/)
  assert.equal((await run('job', 'resume', 'q')).stdout, 'resumed "q"\n')
  const environment = { ...place.environment, MYELIN_JOB_ID: 'not an id' }
  assert.equal((await runMyelin(['job', 'watch', id], { ...place, environment })).code, 3)
  const { stdout } = await run('job', 'show', id)
  assert.match(stdout, /^failures +1$/m)
  assert.match(stdout, /\n\nno key\n {2}at call\n$/)
})

test('jobs are deleted by id, state and age, but not while they run', async (t) => {
  const { run, start, submit, pidIn } = await folder(t)
  await start(...shell).line(/working on/)
  await submit('true', '--wait')
  const running = await submit('echo $$ > pid; sleep 600')
  await pidIn('pid')
  const [waiting] = [await submit('true'), await submit('true')]
  const named = await run('job', 'delete', running, waiting)
  assert.deepEqual([named.code, named.stdout], [1, 'deleted 1 job\n'])
  assert.ok(named.stderr.includes(`myelin job cancel ${running}`))
  assert.equal((await run('job', 'delete')).code, 2)
  for (const [words, count] of [
    [['--older-than', '1h'], 0],
    [['--queue', 'other'], 0],
    [['--all'], 1],
    [['--queue', 'q', '--state', 'waiting'], 1],
  ] as const)
    assert.equal(JSON.parse((await run('job', 'delete', '--json', ...words)).stdout).deleted, count)
})

test('a command that exits with 75 runs again after a time, at no cost', async (t) => {
  const { run, start } = await folder(t)
  await start('work', 'q', '--retry-after-ms', '10', '--', 'sh').line(/working on/)
  const script = 'test -e seen || { touch seen; exit 75; }; echo $MYELIN_JOB_ATTEMPT'
  const { stdout, stderr } = await run('job', 'submit', 'q', script, '--attempts', '1', '--wait')
  assert.equal(stdout, '1\n', stderr)
})

test('the commands set a rate limit, an ordering key and a schedule', async (t) => {
  const { run, submit } = await folder(t)
  assert.equal((await run('job', 'limit', 'q')).code, 2)
  assert.match((await run('job', 'limit', 'q', '--starts', '5')).stderr, /no jobs or workers/)
  assert.match((await run('job', 'queues')).stdout, /a limit of 5 in 60 s/)
  await run('job', 'limit', 'q', '--remove')
  assert.equal((await run('job', 'queues')).stdout, '')
  await submit('--ordering-key', 'a')
  const second = await submit('--ordering-key', 'a')
  assert.match((await run('job', 'show', second)).stdout, /waits for an earlier job/)
  const id = await submit(
    '--cron',
    '30 2 * * *',
    '--time-zone',
    'Asia/Tokyo',
    '--idempotency-key',
    'a',
  )
  assert.match((await run('job', 'show', id)).stdout, /next at .*T17:30:00/)
  assert.match((await run('job', 'list')).stdout, /delayed \(schedule\)/)
})

test('a sleeping parent shows the child whose queue no worker serves', async (t) => {
  const { run, place } = await folder(t)
  await using agent = await createAgent({ home: join(place.cwd, 'parent') })
  agent.jobs.work('q', ({ child }) => child('a', 'typo'))
  const job = await agent.jobs.submit('q')
  await reaches(job, 'delayed')
  await agent.close()
  const { stdout } = await run('job', 'show', job.id, '--home', 'parent')
  assert.match(stdout, /^child +f\w+ waits: no worker serves the queue "typo"$/m)
})

test('job send points out a type that the job does not wait for', async (t) => {
  const { run, place } = await folder(t)
  await using agent = await createAgent({ home: join(place.cwd, 'asker') })
  agent.jobs.work('q', ({ receive }) => receive('approval'))
  const job = await agent.jobs.submit('q')
  await reaches(job, 'delayed')
  await agent.close()
  const sent = await run('job', 'send', job.id, 'aproval', 'yes', '--home', 'asker')
  assert.equal(sent.stdout, `sent to ${job.id}\n`)
  assert.match(sent.stderr, /keeps it for later, since it sleeps until a message "approval"/)
})

test('a person reads a question and the history, answers once and retries from a step', async (t) => {
  const { run, place } = await folder(t)
  const myelin = (...words: string[]) => run('job', ...words, '--home', 'asker')
  const workUntil = async (state: string, id?: string) => {
    await using agent = await createAgent({ home: join(place.cwd, 'asker') })
    agent.jobs.work('q', async ({ step, receive }) => {
      const euros = await step('price', () => 50)
      const answer = await receive('approve', { question: `Refund ${euros} euros?` })
      await step('pay', () => assert.equal(answer?.value, 'yes'))
    })
    const job = id ? await agent.jobs.get(id) : await agent.jobs.submit('q', 0, { attempts: 1 })
    await reaches(job, state)
    return job.id
  }
  const id = await workUntil('delayed')
  const asking = /wait +approve +open; asks: Refund 50 euros\?; digest (\w{32})$/m
  const [, digest = ''] = asking.exec((await myelin('show', id)).stdout) ?? []
  assert.match((await myelin('answer', id, 'approve', 'yes')).stderr, /has a question/)
  const stale = await myelin('answer', id, 'approve', 'yes', '--digest', '0'.repeat(32))
  assert.match(stale.stderr, /now asks something else/)
  assert.equal((await myelin('answer', id, 'approve', 'yse', '--digest', digest)).code, 0)
  const second = await myelin('answer', id, 'approve', 'yes')
  assert.deepEqual([second.code === 0, /has been answered/.test(second.stderr)], [false, true])
  await workUntil('dead', id)
  const { stdout } = await myelin('show', id)
  assert.match(
    stdout,
    /step +price +done after .*\n.*approve +done after .* has sent: yse\n.*pay +failed/,
  )
  const { history } = JSON.parse((await myelin('show', id, '--json')).stdout)
  assert.partialDeepStrictEqual(history[1], {
    question: { value: 'Refund 50 euros?' },
    value: 'yse',
  })
  assert.match((await myelin('retry', id, '--from', 'aprove')).stderr, /no step or wait "aprove"/)
  assert.equal((await myelin('retry', id, '--from', 'approve')).stdout, 'retried 1 job\n')
  await workUntil('delayed', id)
  const [, anew = ''] = asking.exec((await myelin('show', id)).stdout) ?? []
  await myelin('answer', id, 'approve', 'yes', '--digest', anew)
  await workUntil('done', id)
})
