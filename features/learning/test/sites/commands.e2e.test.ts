// The commands of a site and of its coordinator, with wrong input and without a running agent.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { pythonVariables } from '@myelin/fixtures/learning/site-samples'
import { federation, trustedBy } from './federation.ts'

test('a site changes its terms and leaves, whether its agent runs or not', {
  tags: ['slow'],
}, async () => {
  await using all = await federation({ north: 2 }, ['--epsilon', '8', '--private'])
  const { lab } = all
  const [north] = all.sites
  await north.kill()
  const refused = async (line: string, reason: RegExp) => {
    const { code, stderr } = await north.run('site', ...line.split(' '))
    assert.match(stderr, reason)
    assert.notEqual(code, 0)
  }
  assert.match(
    await north.ok('site', 'status'),
    /0\.00 of epsilon 8 per site.*agent is not running/s,
  )
  await refused('change', /say what to change/)
  await refused('change --epsilon 0', /--epsilon/)
  await refused('change --epsilon none --per example', /need --epsilon/)
  await refused('change --data nowhere', /is no folder/)
  await refused('change --fellow south', /takes the agent id/)
  await refused('change --python python3', /lacks the package myelin/)
  await refused('show train.py', /has no train\.py/)
  await north.ok('site', 'allow', 'train.py')
  await refused('approve train.py 1234', /give the whole digest/)
  const { terms } = JSON.parse(await north.ok('site', 'change', '--epsilon', '9', '--json'))
  assert.deepEqual([terms.budget, terms.isPrivate], [{ epsilon: 9, per: 'site' }, true])
  await north.ok('site', 'leave')
  await refused('status', /is no site/)
  const { token } = await lab.call('invite', {})
  await refused(`join ${token}`, /name the folder of your data/)
  await north.up()
  assert.deepEqual(await trustedBy(north), [])
  north.environment = pythonVariables
  await north.ok('site', 'join', token, '--data', 'data')
  assert.match(await north.ok('site', 'programs'), /has no programs/)
  await lab.start(...all.words('one')).line(/north waits for its owner/)
})

test('an experiment with wrong options is refused before it is offered', {
  tags: ['slow'],
}, async () => {
  await using all = await federation({ north: 2 })
  const { lab } = all
  const model = '--model first.safetensors'
  const refused = async (line: string, reason: RegExp) => {
    const { code, stderr } = await lab.run('learn', 'start', ...line.split(' '))
    assert.match(stderr, reason)
    assert.notEqual(code, 0)
  }
  await refused(`${model} --sites north`, /need both --program and --sites/)
  await refused(`${model} --sites north --program gone.py`, /cannot use gone\.py as a program/)
  await refused('--sites north --program train.py', /--sites needs --model/)
  const whole = `${model} --program train.py --sites`
  await refused(`${whole} north,east`, /"east"/)
  await refused(`${whole} north,north`, /names north twice/)
  await refused(`${whole} north --agents 2`, /leave out --agents/)
  await refused(`${whole} north --min-agents 2`, /above the 1 sites/)
  await refused(`${whole} north --home .myelin`, /name that of your agent with --agent-home/)
  await lab.kill()
  await refused(`${whole} north`, /is not running; start it with "myelin up"/)
})
