import assert from 'node:assert/strict'
import { test } from 'node:test'
import { runInNewContext, runInThisContext } from 'node:vm'
import * as realm from '../src/realm.ts'

const kinds = {
  isPlainObject: ['({})', 'Object.create(null)'],
  isBytes: ['new Uint8Array(1)'],
  isArrayBuffer: ['new ArrayBuffer(1)'],
  isDate: ['new Date(0)'],
  isError: ['new (class extends TypeError {})()'],
  isMap: ['new Map()'],
  isSet: ['new Set()'],
  isPromise: ['Promise.resolve()'],
}
const others = [
  '[]',
  'null',
  '1',
  'new Int8Array(1)',
  'new (class Object {})()',
  'Object.create({})',
  'Object.create(Object.create(null))',
]

test('each kind of value is recognized in any realm, and no other value is', () => {
  for (const run of [runInThisContext, runInNewContext])
    for (const [name, sources] of Object.entries(kinds))
      for (const source of [...Object.values(kinds).flat(), ...others])
        assert.equal(
          Reflect.get(realm, name)(run(source)),
          sources.includes(source),
          `${name}(${source})`,
        )
})
