// The header of a balancer (PROXY protocol, version 2), cut at every byte.

import assert from 'node:assert/strict'
import type { Socket } from 'node:net'
import { PassThrough } from 'node:stream'
import { test } from 'node:test'
import { setImmediate as turn } from 'node:timers/promises'
import { balancerList, callerOf, takeProxied } from '../src/tcp/proxied-callers.ts'

const slow = { tags: ['slow'] }
/** It ends with an empty further field. */
const header = Buffer.from('0d0a0d0a000d0a515549540a2111000fc0000201c00002020fa001bb040000', 'hex')

function proxied(first: Buffer) {
  const socket = Object.assign(new PassThrough(), {
    remoteAddress: 'balancer',
  }) as unknown as Socket
  const outcome = new Promise((resolve) => takeProxied(socket, resolve, resolve))
  socket.write(first)
  return { socket, outcome }
}

test('a header may pause anywhere and end nowhere, and what follows it stays', slow, async () => {
  for (let at = 1; at < header.length; at += 1) {
    const [whole, cut] = [proxied(header.subarray(0, at)), proxied(header.subarray(0, at))]
    await turn()
    whole.socket.end(Buffer.concat([header.subarray(at), Buffer.from('rest')]))
    cut.socket.end()
    assert.deepEqual([await whole.outcome, `${whole.socket.read()}`], [true, 'rest'])
    assert.notEqual(await Promise.race([cut.outcome, turn()]), true)
  }
})

test(
  'a connection that closes late leaves the caller of the next one with its ports',
  slow,
  async () => {
    const both = [proxied(header), proxied(header)]
    await Promise.all(both.map(({ outcome }) => outcome))
    for (const [at, { socket }] of both.entries()) {
      await turn(socket.destroy())
      assert.equal(callerOf(both[1]!.socket) !== undefined, at === 0)
    }
  },
)

test('balancers are whole networks, and a slip of the pen trusts none', slow, () => {
  const isBalancer = balancerList(['192.0.2.0/25', '2001:db8::1'])
  const [inside, outside] = [
    ['192.0.2.127', '::ffff:192.0.2.1', '2001:db8:0::1'],
    ['192.0.2.128', '2001:db8::2'],
  ]
  assert.deepEqual([...inside, ...outside].filter(isBalancer), inside)
  for (const network of [
    '192.0.2.0/',
    '192.0.2.0/33',
    '192.0.2.0/0x0',
    '::/129',
    '::/0/8',
    'localhost',
  ])
    assert.throws(() => balancerList([network]), { code: 'TRANSPORT_OPTION' }, network)
})
