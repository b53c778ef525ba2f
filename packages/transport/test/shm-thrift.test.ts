import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Thrift } from '../src/shm/shm-thrift.ts'

test('a transfer lasts until small messages go back and forth again', () => {
  const thrift = new Thrift()
  const after = (said: number, heard: number) => {
    thrift.said(said)
    thrift.heard(heard)
    return thrift.isInTransfer
  }
  const states = [
    after(100, 100),
    after(65_536, 0),
    after(0, 20),
    after(100, 100),
    after(0, 65_536),
  ]
  assert.deepEqual(states, [false, true, true, false, true])
})
