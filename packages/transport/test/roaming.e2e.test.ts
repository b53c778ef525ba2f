import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { noNamespaces, outputOf } from '@myelin/fixtures/networks/moving-machine'
import { noOpenssl } from '@myelin/fixtures/transports/quic-engines'
import { verifies } from '@myelin/testkit'

const skip = noNamespaces()
const run = (name: string) => outputOf(join(import.meta.dirname, name))

test('a connection survives when the system takes away the address of the client', {
  skip: noOpenssl || skip,
}, async () => {
  verifies('R268')
  assert.equal(await run('quic-moving.ts'), '10.9.0.2\n')
})

test('a connection over TCP ends then, so that another one can be dialled', {
  skip,
}, async () => {
  assert.match(await run('tcp-moving.ts'), /has moved from 10\.9\.0\.2 to 10\.9\.0\.3/)
})
