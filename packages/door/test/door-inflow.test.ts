import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseAgentId } from '@myelin/identity'
import { DoorRights } from '../src/serving/door-rights.ts'
import { Inflow } from '../src/serving/inflow.ts'

test('frames without credit wait in their order, and go when credit returns', async () => {
  const written: number[] = []
  const inflow = new Inflow(100, ({ id = 0 }) => {
    written.push(id)
    return 60
  })
  const waits = [1, 2, 3, 4].map((id) => inflow.deliver({ op: 6, id }))
  // The second goes beyond the credit, as the last one may.
  assert.deepEqual(written, [1, 2])
  assert.deepEqual(waits.slice(0, 2), [undefined, undefined])
  inflow.grant(20)
  assert.deepEqual(written, [1, 2])
  inflow.grant(30)
  assert.deepEqual(written, [1, 2, 3])
  await waits[2]
  // A frame that comes later does not overtake.
  void inflow.deliver({ op: 6, id: 5 })
  inflow.grant(200)
  assert.deepEqual(written, [1, 2, 3, 4, 5])
})

test('what waits for a program that leaves counts as unhandled', async () => {
  const inflow = new Inflow(0, () => assert.fail('it has no credit'))
  const waiting = inflow.deliver({ op: 6 })
  inflow.close()
  await assert.rejects(async () => await waiting, { code: 'FABRIC_NO_HANDLER' })
  assert.throws(() => inflow.deliver({ op: 6 }), { code: 'FABRIC_NO_HANDLER' })
})

test('rights only become narrower', () => {
  const { alice, bob } = ids
  const rights = new DoorRights('owner')
  rights.narrow(['task-*', 'note'], undefined)
  rights.narrow(['task-one', 'data'], [alice])
  rights.narrow(undefined, [alice, bob])
  const allowed = ['task-one', 'task-two', 'note', 'data'].filter((type) => rights.allowsType(type))
  assert.deepEqual(allowed, ['task-one'])
  assert.deepEqual([alice, bob].map(rights.allowsPeer), [true, false])
  assert.deepEqual([rights.isNarrowed, rights.isOwner], [true, false])
})

const ids = {
  alice: agentId('12D3KooWJtCRwg34PajcPgDWDG6rLciigpnh2egZ4h2hDnAgYbkQ'),
  bob: agentId('12D3KooWGw5hvYNjeChhsT2G5NTiLk6szx6zGaTXzCb956Rfh4h5'),
}

function agentId(text: string) {
  const parsed = parseAgentId(text)
  assert.ok(parsed.ok)
  return parsed.value
}
