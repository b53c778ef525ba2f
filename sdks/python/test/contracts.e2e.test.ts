// Contracts between Zod in TypeScript and Pydantic in Python, in both directions.

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { test } from 'node:test'
import { contract } from '@myelin/base/contracts'
import { createAgent } from '@myelin/node'
import { z } from 'zod'
import { startPython } from './python-program.ts'

const skip = spawnSync('python3', ['-c', 'import pydantic']).status !== 0 && 'Python lacks Pydantic'
const sides = {
  input: z.object({ euros: z.number(), note: z.string().optional() }),
  output: z.object({ cents: z.number() }),
}
const typed = (name: string) => contract({ name, ...sides })
const bad = { euros: 'all' }

for (const mode of ['async', 'sync']) {
  test(`${mode} Python and TypeScript keep each other's contracts`, { skip }, async () => {
    await using opened = new AsyncDisposableStack()
    const host = opened.use(await createAgent({ name: 'host', listen: ['/ip4/127.0.0.1/tcp/0'] }))
    const python = startPython(
      ['contract_peer.py', mode, await host.invite({ roles: ['member'] })],
      opened,
    )
    const id: string = await python.read()
    const refusal = (text: string) => ({
      code: 'FABRIC_HANDLER_REFUSED',
      message: new RegExp(text),
    })

    const refund = typed('refund')
    assert.deepEqual((await host.request(id, refund, { euros: 2 })).payload, { cents: 200 })
    await assert.rejects(host.request(id, 'refund', bad), refusal('input of "refund".*: euros: '))
    await assert.rejects(
      host.request(id, refund, { euros: 2, note: '' }),
      refusal('answer of "refund".*: cents: '),
    )
    await assert.rejects(host.mail.send(id, 'refund', bad, { receipt: 'read' }), /handler-refused/)
    const parts = host.requestStream(id, typed('parts'), { euros: 3 })
    assert.deepEqual((await parts.next()).value?.payload, { cents: 3 })
    await assert.rejects(parts.next(), refusal('answer of "parts"'))
    const reset = contract({ name: 'reset', input: z.void(), output: z.null() })
    assert.equal((await host.request(id, reset, undefined)).payload, null)

    for (const payload of [bad, { euros: 4 }]) {
      await host.topics.publish('paid', payload, { type: 'refund' })
      await host.mail.send(id, contract({ name: 'letter' }), payload)
    }
    host.handle(typed('pay'), ({ payload }) => ({ cents: payload.euros === 13 ? 0.5 : 200 }))
    python.tell('go')
    assert.equal(await python.read(), 'Receipt(cents=200)')
    assert.match(await python.read(), /^FABRIC_PAYLOAD: the input of "pay".*: euros: /)
    assert.match(await python.read(), /^FABRIC_HANDLER_REFUSED: .*input of "pay".*: euros: /)
    assert.match(await python.read(), /^FABRIC_PAYLOAD: the answer of "pay".*: cents: /)
    for (const _ of ['publication', 'mail'])
      assert.equal(await python.read(), "Refund(euros=4.0, note='none')")
    assert.equal(await python.read(), 2)
  })
}
