import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MyelinError, noTracer, silentLogger } from '@myelin/base'
import { VirtualClock } from '@myelin/testkit'
import { LetterPost, type PostParts } from '../src/feature/letters/letter-post.ts'

const causes = [
  ['the disk is full', 'recoverable'],
  ['another process has the mailbox', 'usage'],
] as const

for (const [cause, kind] of causes)
  test(`a letter waits while ${cause}`, async () => {
    const clock = new VirtualClock(0)
    const states: string[] = []
    let isFull = true
    const agent = {
      types: { get: () => {}, register: () => {} },
      handle: () => new DisposableStack(),
      send: async () => {
        if (isFull) throw new MyelinError('NODE_MAILBOX', cause, { kind })
      },
    }
    const letters = {
      written: () => [{ id: 'first', host: 'bob', address: 'desk@bob' }],
      progress: (_id: string, _host: string, state: string) => states.push(state),
      fail: () => states.push('refused'),
    }
    const database = { letters, owed: () => [] }
    const parts = { agent, database, clock, logger: silentLogger, tracer: noTracer, changed() {} }
    using _open = new LetterPost(parts as unknown as PostParts).open()
    await clock.advance(3000)
    isFull = false
    await clock.advance(3000)
    assert.deepEqual(states, ['stored'])
  })
