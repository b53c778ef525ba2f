import assert from 'node:assert/strict'
import { test } from 'node:test'
import { silentLogger, utf8Encode } from '@myelin/base'
import { type KeyValues, memoryValues } from '@myelin/consensus'
import { idKey, KnownValues } from '../src/feature/known-values.ts'

const one = utf8Encode('1')
const lost = { code: 'CONSENSUS_REFUSED', message: /has lost the data.*cluster leave --force/ }
let stores = 0

async function store(id?: string, writes = 0): Promise<KeyValues> {
  const values = memoryValues(`known-${++stores}`)
  if (id !== undefined) await values.put(idKey, utf8Encode(id))
  for (let i = 0; i < writes; i += 1) await values.put('other', one)
  return values
}

/** Another store can take the place of the first between two calls. */
async function scene() {
  const first = await store('ours')
  const server = { values: first }
  const place = new Proxy(first, {
    get: (_, name: keyof KeyValues) => {
      const member = server.values[name]
      return typeof member === 'function' ? member.bind(server.values) : member
    },
  })
  const values = new KnownValues(place, 'ours', silentLogger)
  for (const key of ['a', 'b', 'c']) await values.put(`values/${key}`, one)
  return { first, server, values }
}

const calls: Record<string, (values: KeyValues) => Promise<unknown>> = {
  get: (values) => values.get('values/a'),
  list: (values) => values.list('values/'),
  put: (values) => values.put('locks/a', one, 0),
  delete: (values) => values.delete('values/a'),
}

for (const [name, call] of Object.entries(calls))
  test(`the first ${name} at an emptied store says so, and works when the data are back`, async () => {
    const { first, server, values } = await scene()
    server.values = await store()
    await assert.rejects(call(values), lost)
    assert.equal(values.health[0]?.state, 'fault')
    server.values = first
    await call(values)
    assert.deepEqual(values.health, [])
  })

test('an agent that starts writes nothing into the data of another cluster', async () => {
  const other = await store('theirs', 10)
  await assert.rejects(new KnownValues(other, 'ours', silentLogger).put('values/a', one), lost)
  assert.equal(await other.get('values/a'), undefined)
})

test('a store that is restored from a backup is used, with a warning', async () => {
  const { server, values } = await scene()
  server.values = await store('ours')
  assert.equal(await values.put('values/d', one), 2)
  assert.match(values.health[0]?.says ?? '', /gone back from revision 4 to 2/)
})

test('a store without a name, as early versions leave it, is used as it is', async () => {
  const values = new KnownValues(await store(), undefined, silentLogger)
  assert.equal(await values.get('values/a'), undefined)
  assert.deepEqual(values.health, [])
})
