import assert from 'node:assert/strict'
import { test } from 'node:test'
import { builtInMessageTypes, jsonType } from '@myelin/wire'

const bytes = (text: string) => new TextEncoder().encode(text)

test('json is there from the start, and a program may put its own in its place', () => {
  const types = builtInMessageTypes()
  const json = types.get('json')
  for (const value of [{ a: [1, 'ü', null] }, 'text', 0, false, null])
    assert.deepEqual(json?.decode(json.encode(value)), { ok: true, value })
  const own = { ...jsonType({ name: 'json' }), id: 70 }
  types.register(own)
  assert.deepEqual([types.get('json'), types.getById(70)], [own, own])
  assert.throws(() => types.register(own), { code: 'WIRE_TYPE_DUPLICATE' })
})

test('what is no JSON, or not what the type accepts, is refused on both sides', () => {
  interface Order {
    readonly item: string
  }
  const accepts = (value: unknown): value is Order =>
    typeof value === 'object' && value !== null && 'item' in value && typeof value.item === 'string'
  const order = jsonType<Order>({ name: 'order', accepts })
  assert.deepEqual(order.decode(order.encode({ item: 'tea' })), {
    ok: true,
    value: { item: 'tea' },
  })
  assert.deepEqual(order.decode(bytes('{"item":1}')), { ok: false, fault: 'json_not_accepted' })
  for (const text of ['', '{', '{"item":"tea"} x'])
    assert.deepEqual(order.decode(bytes(text)), { ok: false, fault: 'json_malformed' })
  const deep = bytes('['.repeat(1_000_000))
  assert.deepEqual(order.decode(deep), { ok: false, fault: 'json_too_deep' })
  assert.deepEqual(order.decode(Uint8Array.of(0xff)), { ok: false, fault: 'json_malformed' })
  assert.throws(() => order.encode({} as Order), { code: 'WIRE_PAYLOAD_INVALID' })
  const circle: unknown[] = []
  circle.push(circle)
  for (const value of [undefined, () => 1, 1n, circle])
    assert.throws(() => jsonType({ name: 'any' }).encode(value), { code: 'WIRE_PAYLOAD_INVALID' })
})
