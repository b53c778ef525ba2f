// The agent has a scenario for each one of the compatibility kit, and does what it says.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { sharedPath, skipWithout } from '@myelin/testkit'
import { openScenarios } from '../../../examples/a2a-scenarios/agent.ts'

const files = ['core_operations.feature', 'streaming.feature']
const folder = 'vectors/a2a'

interface Scenario {
  readonly prefix: string
  readonly isStream: boolean
  /** What the agent does, one step a line. */
  readonly steps: string
}

function readScenarios(): Scenario[] {
  return files.flatMap((name) => {
    const source = readFileSync(`${sharedPath(folder)}/${name}`, 'utf8')
    const written = source.replace(/^\s*#.*\n/gm, '').split(/^\s*Scenario:/m)
    return written.slice(1).map((text) => ({
      prefix: /prefix "([^"]+)"/.exec(text)?.[1] ?? '',
      isStream: text.includes('streaming message'),
      steps: text.slice(text.indexOf('Then')),
    }))
  })
}

async function run(url: string, { prefix, isStream }: Scenario): Promise<string> {
  const message = { messageId: `${prefix}-1`, role: 'ROLE_USER', parts: [{ text: 'go' }] }
  const response = await fetch(`${url}/message:${isStream ? 'stream' : 'send'}`, {
    method: 'POST',
    headers: { 'a2a-version': '1.0', 'content-type': 'application/json' },
    body: JSON.stringify({ message }),
  })
  return await response.text()
}

/** What must stand in the answer for each step of a scenario. */
function expected(steps: string): string[] {
  const found: string[] = []
  for (const [, text = ''] of steps.matchAll(/(?:text part|message|named|type|url) "([^"]+)"/g))
    found.push(text.trimEnd())
  for (const [, state = ''] of steps.matchAll(/(?:update to|task status to) "([^"]+)"/g))
    found.push(`TASK_STATE_${state.toUpperCase()}`)
  if (/complete the task/.test(steps)) found.push('TASK_STATE_COMPLETED')
  if (/reject with/.test(steps)) found.push('TASK_STATE_REJECTED', 'rejected')
  const data = /"""json\s+(.*?)\s+"""/s.exec(steps)?.[1]
  if (data !== undefined) found.push(JSON.stringify(JSON.parse(data)))
  return found
}

test('the agent follows every scenario', {
  tags: ['slow'],
  skip: skipWithout(folder),
}, async () => {
  await using agent = await openScenarios(0)
  const scenarios = readScenarios()
  assert.equal(scenarios.length, 16)
  await Promise.all(
    scenarios.map(async (scenario) => {
      const answer = await run(agent.url, scenario)
      const parts = expected(scenario.steps)
      assert.ok(parts.length > 0, scenario.prefix)
      for (const part of parts) assert.ok(answer.includes(part), `${scenario.prefix}: ${part}`)
    }),
  )
})
