import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RecentMap } from '@myelin/base'
import * as fc from 'fast-check'

test('a full map forgets what was not asked for longest', () => {
  const map = new RecentMap<string, number>(2)
  let made = 0
  const make = () => {
    made += 1
    return made
  }
  assert.deepEqual([map.take('a', make), map.take('b', make), map.take('a', make)], [1, 2, 1])
  assert.equal(map.peek('b'), 2)
  // To peek is no use: b goes, a stays.
  map.take('c', make)
  assert.deepEqual([map.size, map.peek('a'), map.peek('b')], [2, 1, undefined])
  map.delete('a')
  assert.deepEqual([...map.values()], [3])
})

test('get and set mark an entry as used, and replacing a value evicts nothing', () => {
  const map = new RecentMap<string, number>(2)
  map.set('a', 1)
  map.set('b', 2)
  map.set('b', 3)
  assert.deepEqual([map.get('a'), map.get('c')], [1, undefined])
  map.set('c', 4)
  assert.deepEqual([...map.values()], [1, 4])
  map.clear()
  assert.equal(map.size, 0)
})

test('the map behaves like a list that is sorted by last use and cut to its size', async () => {
  const call = fc.constantFrom('take', 'get', 'set', 'peek', 'delete')
  const steps = fc.array(fc.tuple(call, fc.nat(5)), { maxLength: 60, size: 'max' })
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 4 }), steps, (sizeMax, list) => {
      const map = new RecentMap<number, number>(sizeMax)
      let model: { key: number; value: number }[] = []
      for (const [fresh, [name, key]] of list.entries()) {
        const known = model.find((entry) => entry.key === key)?.value
        if (name === 'take')
          assert.equal(
            map.take(key, () => fresh),
            known ?? fresh,
          )
        else if (name === 'set') map.set(key, fresh)
        else if (name === 'delete') map.delete(key)
        else assert.equal(map[name](key), known)
        if (name === 'peek') continue
        const value = { take: known ?? fresh, get: known, set: fresh, delete: undefined }[name]
        model = model.filter((entry) => entry.key !== key)
        if (value !== undefined) model = [...model, { key, value }].slice(-sizeMax)
        assert.deepEqual(
          [...map.values()],
          model.map((entry) => entry.value),
        )
      }
    }),
  )
})
