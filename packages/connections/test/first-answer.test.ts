import assert from 'node:assert/strict'
import { test } from 'node:test'
import { VirtualClock } from '@myelin/testkit'
import { type ByteStream, MemoryStream } from '@myelin/transport'
import { firstAnswer } from '../../connections/src/first-answer.ts'

/** Addresses by what becomes of a call there: an answer after so many ms, a refusal at once, or silence. */
const places = { near: 5, far: 400, closed: 'refused', dead: 'silent' } as const

function calling(signal = new AbortController().signal) {
  const clock = new VirtualClock()
  const startMs = clock.monotonicMs()
  const called: string[] = []
  const given: string[] = []
  const failed: string[] = []
  const dial = (address: string, { signal: stop }: { signal: AbortSignal }) => {
    called.push(`${address} ${clock.monotonicMs() - startMs}`)
    const place = places[address as keyof typeof places]
    return new Promise<ByteStream>((resolve, reject) => {
      stop.addEventListener('abort', () => {
        given.push(address)
        reject(new Error('called off'))
      })
      if (place === 'refused') reject(new Error('refused'))
      else if (place !== 'silent')
        clock.setTimer(place, () => resolve(MemoryStream.pair('/a', '/b', queueMicrotask).client))
    })
  }
  const options = { clock, signal, dial, failed: (address: string) => void failed.push(address) }
  return { clock, called, given, failed, options }
}

test('an address that leads nowhere costs its head start, and is called off when another answers', async () => {
  const { clock, called, given, options } = calling()
  const answer = firstAnswer(['dead', 'near', 'far'], options)
  await clock.advance(1000)
  assert.equal((await answer)?.address, 'near')
  assert.deepEqual(called, ['dead 0', 'near 250'])
  assert.deepEqual(given, ['dead', 'near'])
})

test('of two that are called the one that answers first is taken, whichever was called first', async () => {
  const { clock, options } = calling()
  const answer = firstAnswer(['far', 'near'], options)
  await clock.advance(1000)
  assert.equal((await answer)?.address, 'near')
})

test('after a refusal the next is called at once; without any answer there is none', async () => {
  const { clock, called, failed, options } = calling()
  const answer = firstAnswer(['closed', 'closed'], options)
  await clock.advance(0)
  assert.equal(await answer, undefined)
  assert.deepEqual(called, ['closed 0', 'closed 0'])
  assert.deepEqual(failed, ['closed', 'closed'])
})

test('a caller that gives up ends all calls', async () => {
  const stop = new AbortController()
  const { clock, given, options } = calling(stop.signal)
  const answer = firstAnswer(['dead', 'dead'], options)
  const outcome = assert.rejects(answer, /enough/)
  await clock.advance(300)
  stop.abort(new Error('enough'))
  await outcome
  assert.deepEqual(given, ['dead', 'dead'])
})
