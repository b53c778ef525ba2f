// The statements and transactions that a lone job costs its keeper.

import assert from 'node:assert/strict'
import { constants, DatabaseSync, StatementSync } from 'node:sqlite'
import { test } from 'node:test'
import { scene, served } from '@myelin/fixtures/jobs/job-scene'
import { eventually } from '@myelin/testkit'

test('a lone job takes two transactions, and no statement is compiled for it', async (t) => {
  const prepare = t.mock.method(DatabaseSync.prototype, 'prepare').mock
  const spies = (['run', 'all'] as const).map((name) =>
    t.mock.method(StatementSync.prototype, name),
  )
  const agent = await scene(t).bootAtHome('keeper')
  agent.jobs.work('q', ({ input }) => input, { concurrency: 2 })
  const run = async () => assert.equal(await (await agent.jobs.submit('q', 1)).result(), 1)
  await run()
  await served(agent, 1)
  const { this: database } = prepare.calls.find((call) => /INTO job /.test(call.arguments[0])) ?? {}
  assert.ok(database instanceof DatabaseSync)
  // SQLite asks the authorizer whenever it compiles a statement.
  const authorizer = t.mock.fn(() => constants.SQLITE_OK)
  database.setAuthorizer(authorizer)
  const own = () =>
    prepare.calls.filter((call) => call.this === database).map(({ result }) => result)
  // The keeper also measures its file and sweeps from time to time, so only some jobs show the least.
  await eventually(async () => {
    for (const { mock } of [...spies, authorizer]) mock.resetCalls()
    await run()
    const statements = own()
    const verbs = spies
      .flatMap(({ mock }) => mock.calls.map((call) => call.this as StatementSync))
      .filter((statement) => statements.includes(statement))
      .map(({ sourceSQL }) => sourceSQL.split(' ')[0])
    assert.equal(verbs.filter((verb) => verb === 'COMMIT').length, 2)
    return verbs.length <= 17 && authorizer.mock.callCount() === 0
  })
})
