// The commands that label, find, answer and export a job.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { folder, shell } from '@myelin/fixtures/command/job-folder'
import { reaches } from '@myelin/fixtures/jobs/job-scene'
import { replayJob } from '@myelin/jobs'
import { createAgent, type RunningJob } from '@myelin/node'

const refund = (step: string) => async (job: RunningJob) => {
  await job.step(step, () => 'broken')
  return (await job.receive('approval', { question: 'Refund?', choices: ['1', 'true'] }))?.value
}

test('a job is labelled, found, answered and exported', async (t) => {
  const { run, submit, start } = await folder(t)
  const { home } = JSON.parse((await run('status', '--json')).stdout)
  const labels = ['--label', 'shop=north', '--label', 'note=a=b']
  const id = await submit('7', '--idempotency-key', 'order-4711', ...labels)
  const work = async (state: 'delayed' | 'done') => {
    await using agent = await createAgent({ home })
    agent.jobs.work('q', refund('ask the model'), { version: 2 })
    await agent.jobs.submit('idle', 0, { idempotencyKey: 'order-47110' })
    const job = await agent.jobs.get(id)
    await reaches(job, state)
    return state === 'done' ? await job.result() : undefined
  }
  await work('delayed')
  const withoutAgent = await run('job', 'export', id)
  const daemon = start('up', '--json')
  await daemon.line(/"ready"/)
  const { stdout: exported } = await run('job', 'export', id)
  for (const text of [withoutAgent.stdout, exported]) {
    await replayJob('q', refund('ask the model'), text)
    await assert.rejects(replayJob('q', refund('renamed'), text), /ask the model/)
  }

  for (const filter of ['--search=4711', '--label=note=a=b', '--of-version=2']) {
    const [titles, ...rows] = (await run('job', 'list', filter)).stdout.trimEnd().split('\n')
    assert.match(`${titles}`, / KEY +LABELS /)
    assert.match(rows.join('\n'), new RegExp(`^${id} .* order-4711 +shop=north note=a=b$`), filter)
  }
  assert.match((await run('job', 'list', '--of-version=1')).stderr, /no such jobs/)
  assert.match((await run('job', 'submit', 'q', '7', '--label', 'shop')).stderr, /NAME=VALUE/)

  const { stdout: asking } = await run('job', 'show', id)
  assert.match(asking, /^key +order-4711\nlabels +shop=north note=a=b\nversion +2$/m)
  const [, digest = ''] = /choices: 1, true; digest (\S+)/.exec(asking) ?? []
  const answer = (choice: string) =>
    run('job', 'answer', id, 'approval', choice, `--digest=${digest}`, '--by', 'Zoë')
  assert.match((await answer('yes')).stderr, /only "1", "true"/)
  assert.equal((await answer('true')).stderr, '')
  daemon.kill('SIGTERM')
  await daemon.exit
  assert.equal(await work('done'), 'true')
  assert.match((await run('job', 'show', id)).stdout, /Zoë at .* has sent: true/)
})

test('the program of a worker gets the labels of its job as JSON', async (t) => {
  const { run, submit, start } = await folder(t)
  const script = 'printf %s "$MYELIN_JOB_LABELS"'
  const [labelled, plain] = [await submit(script, '--label', 'shop=north'), await submit(script)]
  start(...shell)
  assert.equal((await run('job', 'watch', labelled)).stdout, '{"shop":"north"}')
  assert.equal((await run('job', 'watch', plain)).stdout, '{}')
})
