import assert from 'node:assert/strict'
import { mkdtempDisposableSync, readdirSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { Task, TaskState } from '@a2a-js/sdk'
import { createAgent, type NodeAgent } from '@myelin/node'
import { callerTokens } from '../src/feature/caller-tokens.ts'
import { TaskDatabase } from '../src/tasks/task-database.ts'

async function linesOf(agent: NodeAgent) {
  return (await agent.health()).lines.filter(({ about }) => about === 'a2a')
}

function put(database: TaskDatabase, id: string, state: TaskState): void {
  const value = Task.fromJSON({ id, contextId: 'c', status: { state, timestamp: '2030-01-01' } })
  database.put('me', value, { $case: 'task', value })
}

test('open tasks without a server are a warning, though it began after the agent', async () => {
  using home = mkdtempDisposableSync(join(tmpdir(), 'myelin-a2a-health-'))
  await using agent = await createAgent({ home: home.path })
  assert.deepEqual(await linesOf(agent), [])
  assert.ok(!readdirSync(home.path).some((name) => name.startsWith('a2a')))
  const path = join(home.path, 'a2a.sqlite')
  {
    using database = new TaskDatabase(path)
    put(database, 'ended', TaskState.TASK_STATE_COMPLETED)
  }
  assert.equal((await linesOf(agent))[0]?.state, 'ok')
  const figures = { working_tasks: 2, waiting_tasks: 2, damaged_tasks: 0 }
  {
    using database = new TaskDatabase(path)
    put(database, 'a', TaskState.TASK_STATE_SUBMITTED)
    put(database, 'b', TaskState.TASK_STATE_WORKING)
    put(database, 'c', TaskState.TASK_STATE_INPUT_REQUIRED)
    put(database, 'd', TaskState.TASK_STATE_AUTH_REQUIRED)
    const [line] = await linesOf(agent)
    assert.deepEqual([line?.state, line?.figures], ['ok', figures])
    assert.match(line?.says ?? '', /is running/)
  }
  const [line] = await linesOf(agent)
  assert.deepEqual([line?.state, line?.figures], ['warning', figures])
})

test('tokens and tasks that cannot be read are faults', async () => {
  using home = mkdtempDisposableSync(join(tmpdir(), 'myelin-a2a-health-'))
  await using agent = await createAgent({ home: home.path })
  callerTokens(home.path).issue('planner')
  assert.deepEqual((await linesOf(agent))[0]?.figures, { tokens: 1 })
  for (const name of ['a2a-tokens.json', 'a2a.sqlite'])
    writeFileSync(join(home.path, name), 'something else')
  assert.deepEqual(
    (await linesOf(agent)).map(({ check, state }) => `${check} ${state}`),
    ['server fault', 'tokens fault'],
  )
})
