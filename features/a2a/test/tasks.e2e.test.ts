import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import type { A2aHttpServer } from '@myelin/a2a'
import { clientsOf, gate, type Json, meets, message, openWorld } from './a2a-world.ts'

let world: A2aHttpServer
before(async () => {
  world = await openWorld()
})
after(() => world[Symbol.asyncDispose]())

const everywhere = async (check: (client: ReturnType<typeof clientsOf>[number]) => Promise<void>) =>
  void (await Promise.all(clientsOf(world.url).map(check)))

/** All keys of a JSON value. */
function keysOf(value: Json): string[] {
  if (typeof value !== 'object' || value === null) return []
  const own = Array.isArray(value) ? [] : Object.keys(value)
  return [...own, ...Object.values(value).flatMap(keysOf)]
}

test('a message becomes a task with its result, in the form of the schema', () =>
  everywhere(async ({ call }) => {
    meets('CORE-SEND-001', 'CORE-EXECUTION-MODE-001', 'CORE-GET-001', 'CORE-MULTI-001a')
    meets('CORE-MULTI-003', 'DM-TASK-001', 'DM-TASK-002', 'DM-MSG-001', 'DM-MSG-002')
    meets('DM-PART-001', 'DM-ART-001', 'DM-STATUS-001', 'DM-SERIAL-001', 'DM-SERIAL-002')
    meets('DM-SERIAL-003', 'DM-SERIAL-004', 'BIND-EQUIV-001', 'BIND-EQUIV-002')
    const sent = message('work on it')
    const { result } = await call('SendMessage', sent)
    const { task } = result
    const { id, contextId, status, artifacts, history } = task
    assert.match(id, /^[0-9a-f-]{36}$/)
    assert.match(contextId, /^[0-9a-f-]{36}$/)
    assert.equal(status.state, 'TASK_STATE_COMPLETED')
    assert.match(status.timestamp, /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/)
    const part = { text: 'on it', mediaType: 'text/plain' }
    assert.deepEqual(artifacts, [{ artifactId: 'result', parts: [part] }])
    assert.deepEqual(history[0], { ...sent.message, taskId: id, contextId })
    assert.equal(history[1].role, 'ROLE_AGENT')
    assert.deepEqual(
      keysOf(result).filter((key) => !/^[a-z][a-zA-Z]*$/.test(key)),
      [],
    )
    assert.deepEqual((await call('GetTask', { id })).result, task)
    const again = await call('SendMessage', message('work', { contextId }))
    assert.equal(again.result.task.contextId, contextId)
    assert.notEqual(again.result.task.id, id)
  }))

test('an agent can answer without a task, and a worker that fails ends the task', () =>
  everywhere(async ({ call }) => {
    const { result } = await call('SendMessage', message('say hello'))
    assert.deepEqual(result.message.parts, [{ text: 'hello', mediaType: 'text/plain' }])
    const failed = (await call('SendMessage', message('fail'))).result.task
    assert.equal(failed.status.state, 'TASK_STATE_FAILED')
    assert.match(failed.status.message.parts[0].text, /the disk is full/)
    assert.equal((await call('SendMessage', message('nothing'))).reason, 'INVALID_AGENT_RESPONSE')
  }))

test('a client that does not wait gets the task at once', () =>
  everywhere(async ({ call }) => {
    meets('CORE-EXECUTION-MODE-002')
    const configuration = { returnImmediately: true }
    const { result } = await call('SendMessage', { ...message('wait'), configuration })
    const { id, status } = result.task
    assert.ok(['TASK_STATE_SUBMITTED', 'TASK_STATE_WORKING'].includes(status.state))
    const canceled = await call('CancelTask', { id })
    meets('CORE-CANCEL-001')
    assert.equal(canceled.result.status.state, 'TASK_STATE_CANCELED')
    gate.open()
    const late = await call('GetTask', { id })
    assert.equal(late.result.status.state, 'TASK_STATE_CANCELED')
  }))

test('a task that waits for its client goes on with the next message', () =>
  everywhere(async ({ call }) => {
    meets('CORE-MULTI-005', 'CORE-MULTI-006', 'CORE-MULTI-002a')
    const { task } = (await call('SendMessage', message('ask which one'))).result
    assert.equal(task.status.state, 'TASK_STATE_INPUT_REQUIRED')
    assert.equal(task.status.message.parts[0].text, 'which one')
    const { id: taskId, contextId } = task
    const other = await call('SendMessage', message('the first', { taskId, contextId: 'other' }))
    assert.equal(other.reason, 'INVALID_PARAMS')
    const next = (await call('SendMessage', message('work on the first', { taskId }))).result.task
    assert.deepEqual(
      [next.id, next.contextId, next.status.state],
      [taskId, contextId, 'TASK_STATE_COMPLETED'],
    )
    const said = next.history.map(({ parts }: Json) => parts[0].text)
    assert.deepEqual(said, ['ask which one', 'which one', 'work on the first', 'done'])
  }))

test('a task that has ended takes no messages and cannot be canceled', () =>
  everywhere(async ({ call }) => {
    meets('CORE-SEND-002', 'CORE-CANCEL-002')
    const { id } = (await call('SendMessage', message('reject it'))).result.task
    const more = await call('SendMessage', message('more', { taskId: id }))
    assert.equal(more.reason, 'UNSUPPORTED_OPERATION')
    assert.equal((await call('CancelTask', { id })).reason, 'TASK_NOT_CANCELABLE')
  }))

test('what does not exist is reported as such', () =>
  everywhere(async ({ call }) => {
    meets('CORE-GET-002', 'CORE-CANCEL-003', 'CORE-MULTI-004', 'BIND-EQUIV-003')
    for (const operation of ['GetTask', 'CancelTask'])
      assert.equal((await call(operation, { id: 'none' })).reason, 'TASK_NOT_FOUND')
    const sent = await call('SendMessage', message('work', { taskId: 'none' }))
    assert.equal(sent.reason, 'TASK_NOT_FOUND')
  }))

test('a client gets as much history as it asks for', () =>
  everywhere(async ({ call }) => {
    meets('CORE-HIST-002')
    const { id } = (await call('SendMessage', message('work'))).result.task
    const last = (await call('GetTask', { id, historyLength: 1 })).result.history
    assert.deepEqual(
      last.map(({ parts }: Json) => parts[0].text),
      ['done'],
    )
    assert.equal((await call('GetTask', { id, historyLength: 0 })).result.history, undefined)
    assert.equal((await call('GetTask', { id, historyLength: -1 })).reason, 'INVALID_PARAMS')
    const configuration = { historyLength: 0 }
    const { task } = (await call('SendMessage', { ...message('work'), configuration })).result
    assert.equal(task.history, undefined)
  }))

test('a list of tasks comes in pages, the latest task first', () =>
  everywhere(async ({ call, binding }) => {
    meets('CORE-LIST-002', 'CORE-LIST-003', 'CORE-LIST-004', 'CORE-LIST-005')
    const contextId = `list ${binding}`
    const ids: string[] = []
    for (const text of ['work 1', 'ask 2', 'work 3']) {
      const { id } = (await call('SendMessage', message(text, { contextId }))).result.task
      ids.unshift(id)
    }
    const first = (await call('ListTasks', { contextId, pageSize: 2 })).result
    const pageToken = first.nextPageToken
    const second = (await call('ListTasks', { contextId, pageSize: 2, pageToken })).result
    const tasks: Json[] = [...first.tasks, ...second.tasks]
    const stamps = tasks.map(({ status }) => status.timestamp)
    assert.deepEqual(stamps, stamps.toSorted().reverse())
    assert.deepEqual(tasks.map(({ id }) => id).toSorted(), ids.toSorted())
    assert.deepEqual([first.totalSize, first.pageSize, second.nextPageToken], [3, 2, ''])
    assert.ok(tasks.every((task) => !('artifacts' in task)))
    const status = 'TASK_STATE_COMPLETED'
    const done = await call('ListTasks', { contextId, status, includeArtifacts: true })
    assert.deepEqual(
      done.result.tasks.map(({ artifacts }: Json) => artifacts.length),
      [1, 1],
    )
    for (const wrong of [{ pageSize: 0 }, { pageToken: '!' }, { status: 'OPEN' }])
      assert.equal((await call('ListTasks', wrong)).reason, 'INVALID_PARAMS')
  }))
