// Whatever a client sends, it gets a response of JSON-RPC, and the server goes on.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { silentLogger } from '@myelin/base'
import { systemClock as clock } from '@myelin/base/system'
import { patientMs } from '@myelin/testkit'
import * as fc from 'fast-check'
import { agentCard } from '../src/agent-card.ts'
import { runRpc } from '../src/json-rpc.ts'
import { answers, streams } from '../src/operations.ts'
import { A2aService } from '../src/service.ts'
import { TaskBook } from '../src/tasks/task-book.ts'
import { TaskDatabase } from '../src/tasks/task-database.ts'
import { card, type Json, worker } from './a2a-world.ts'

const names = ['id', 'taskId', 'message', 'parts', 'text', 'role', 'messageId', 'configuration']
const value = fc.letrec((tie) => ({
  any: fc.oneof(
    { depthSize: 'small', withCrossShrink: true },
    fc.constantFrom<unknown>(null, true, -1, 1.5, '', 'ROLE_USER', 'x', '__proto__'),
    fc.array(tie('any'), { maxLength: 3 }),
    fc.dictionary(fc.constantFrom(...names), tie('any'), { maxKeys: 5 }),
  ),
})).any

test('any parameters get a response', { tags: ['slow'] }, async () => {
  using database = new TaskDatabase(undefined)
  const book = new TaskBook(database, clock)
  const own = agentCard({ ...card, url: 'http://localhost' })
  const service = new A2aService({ name: '', card: own, worker, book, logger: silentLogger })
  const methods = [...Object.keys(answers), ...Object.keys(streams), 'toString']
  const property = fc.property(fc.constantFrom(...methods), value, async (method, params) => {
    const signal = AbortSignal.timeout(patientMs(5000))
    const call = { caller: 'x', extensions: [], lastEvent: undefined, signal }
    const request = { jsonrpc: '2.0', id: 1, method, params }
    const outcome = await runRpc(request, service, () => call)
    if ('responses' in outcome) return void (await outcome.responses.return(undefined))
    const { id, result, error } = outcome.response as Json
    assert.equal(id, 1)
    assert.ok(result !== undefined || error.message.length > 0)
    // Nothing that a client sends is a fault of the server.
    assert.notEqual(error?.code, -32603, error?.message)
  })
  await fc.assert(property, { seed: 11, numRuns: 3000 })
})
