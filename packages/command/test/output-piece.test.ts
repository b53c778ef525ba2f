import assert from 'node:assert/strict'
import { PassThrough } from 'node:stream'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { Output } from '@myelin/command'

test('a piece of a long text waits for its reader', async () => {
  const stdout = new PassThrough({ highWaterMark: 4 })
  const output = new Output({ stdout, stderr: new PassThrough(), isJson: false })
  const written = output.piece('more than four bytes').then(() => 'written')
  assert.equal(await Promise.race([written, setImmediate('waiting')]), 'waiting')
  stdout.resume()
  assert.equal(await written, 'written')
})

test('an error behind lines of JSON is one more line', async () => {
  const stdout = new PassThrough()
  const output = new Output({ stdout, stderr: new PassThrough(), isJson: true })
  output.record({ key: 'a' }, () => '')
  output.result({ error: { code: 'STOPPED' } }, () => [])
  assert.equal(
    (await stdout.end().toArray()).join(''),
    '{"key":"a"}\n{"error":{"code":"STOPPED"}}\n',
  )
})
