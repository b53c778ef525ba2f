import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { systemClock as clock } from '@myelin/base/system'
import { createAgent, localControl } from '@myelin/node'
import { controlTokenBytesMax } from '../../../daemon/src/control/limits.ts'

const agent = await createAgent()
after(() => agent.close())
const call = (method: string, params: object) =>
  localControl({ agent, clock }).call(method as never, params as never)

test('an unknown method or parameter is a fault that names it', async () => {
  await assert.rejects(call('dance', {}), /method must be one of status, peers, /)
  await assert.rejects(call('toString', {}), { reason: 'unknown_method' })
  await assert.rejects(call('trust-remove', { agent: 'a', force: true }), {
    message: 'trust-remove has no parameter "force"',
  })
  await assert.rejects(call('peers', JSON.parse('{"__proto__":1}')), {
    message: 'peers has no parameter "__proto__"',
  })
})

test('a missing parameter and one out of bounds are faults', async () => {
  const send = { to: 'bob', type: 'data', payload: new Uint8Array(2) }
  const faults: readonly (readonly [string, object, RegExp])[] = [
    ['send', { ...send, to: undefined }, /^send: to must be text of 1 to 1024 bytes$/],
    ['send', { ...send, to: 'x'.repeat(1025) }, /^send: to must be/],
    ['send', { ...send, payload: 'aGk' }, /^send: payload must be bytes$/],
    ['send', { ...send, timeoutMs: 0 }, /^send: timeoutMs must be a whole number of ms from 1 to/],
    ['request', { ...send, isCustom: 'yes' }, /^request: isCustom must be a boolean$/],
    ['invite', { roles: 'member' }, /^invite: roles must be a list of at most 16: /],
    ['invite', { roles: Array(17).fill('member') }, /^invite: roles must be a list/],
    ['invite', { lifetimeMs: 31 * 86_400_000 }, /^invite: lifetimeMs must be/],
    ['join', { token: 'x'.repeat(controlTokenBytesMax + 1) }, /^join: token must be text/],
  ]
  for (const [method, params, pattern] of faults)
    await assert.rejects(call(method, params), { code: 'NODE_CONTROL', message: pattern })
})
