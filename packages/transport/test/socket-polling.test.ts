import assert from 'node:assert/strict'
import { test } from 'node:test'
import { socketPollUs } from '../src/limits.ts'
import { pollingVeto } from '../src/shm-poller.ts'
import { SocketPolling } from '../src/tcp/socket-polling.ts'

function scene(canYield = true) {
  const counts = { added: 0, asked: 0 }
  const add = () => {
    counts.added += 1
  }
  const patience = new SocketPolling({ add }, () => {
    counts.asked += 1
    return canYield
  })
  return { patience, counts }
}

test('the event loop stays awake where bytes come soon after each other, and for a moment', () => {
  const { patience, counts } = scene()
  for (let ms = 0; ms < 1; ms += 0.05) patience.heard(1_000, ms, ms + 0.01)
  assert.equal(counts.added, 1)
  assert.equal(patience.turn(1), true)
  assert.equal(patience.turn(1 + socketPollUs / 1_000), false)
  patience.heard(1_000, 1.05, 1.06)
  assert.equal(counts.added, 2, 'the next bytes came soon as well')
})

test('bytes that come now and then keep nobody awake', () => {
  const { patience, counts } = scene()
  for (let ms = 0; ms < 1_000; ms += 1) patience.heard(1_000, ms, ms + 0.01)
  assert.deepEqual(counts, { added: 0, asked: 0 })
})

test('a transfer keeps nobody awake, whether it comes or goes', () => {
  const { patience, counts } = scene()
  for (let ms = 0; ms < 1; ms += 0.05) patience.heard(64_000, ms, ms + 0.01)
  for (let ms = 1; ms < 2; ms += 0.05) {
    patience.said(64_000)
    patience.heard(20, ms, ms + 0.01)
  }
  assert.equal(counts.added, 0)
})

test('who cannot let others have the processor does not wait on it', () => {
  const { patience, counts } = scene(false)
  for (let ms = 0; ms < 10; ms += 0.05) patience.heard(1_000, ms, ms + 0.01)
  assert.deepEqual(counts, { added: 0, asked: 1 })
})

test('while polling is turned off, nothing keeps the event loop awake', () => {
  const { patience, counts } = scene()
  using _off = pollingVeto.raise()
  for (let ms = 0; ms < 1; ms += 0.05) patience.heard(1_000, ms, ms + 0.01)
  assert.deepEqual(counts, { added: 0, asked: 0 })
})
