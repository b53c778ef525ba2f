import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { type Logger, mib, silentLogger } from '@myelin/base'
import { createAgent } from '@myelin/node'
import { shm } from '@myelin/transport'

const skip = shm.isAvailable() ? false : 'no shared memory here'
const { path, remove } = mkdtempDisposableSync(join(tmpdir(), 'myelin-'))
process.env.TMPDIR = path
process.once('exit', remove)

const payload = randomBytes(mib)
const messages = 8
/** With their answers, these are more than a connection carries before it moves. */
const question = payload.subarray(0, 15_000)
const questions = 1_200

async function pairOf(session: { readonly sharedMemory?: boolean }) {
  const opened = new AsyncDisposableStack()
  const events: string[] = []
  const logger: Logger = { ...silentLogger, log: (_, event) => void events.push(event) }
  const listen = ['/ip4/127.0.0.1/tcp/0']
  const alice = opened.use(await createAgent({ name: 'alice', listen, session, logger }))
  const bob = opened.use(await createAgent({ name: 'bob', session, logger }))
  await bob.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })
  const arrivals = alice.messages<Uint8Array>('data')
  const numbered = (number: number) => Buffer.concat([Buffer.of(number), payload])
  const send = async () => {
    for (let i = 0; i < messages; i += 1) await bob.send(alice.id, 'data', numbered(i))
  }
  const receive = async () => {
    for (let i = 0; i < messages; i += 1)
      assert.ok(numbered(i).equals((await arrivals.next()).value.payload))
  }
  alice.handle('echo', (message) => message.payload)
  return {
    bob,
    talk: async () => {
      for (let i = 0; i < questions; i += 1) await bob.request(alice.id, 'echo', question)
    },
    transfer: () => Promise.all([send(), receive()]),
    outcomes: () => events.filter((event) => event.startsWith('shared-memory')),
    [Symbol.asyncDispose]: () => opened.disposeAsync(),
  }
}

test('busy agents of one user find shared memory, and their session stays the same', {
  skip,
  tags: ['slow'],
}, async () => {
  await using pair = await pairOf({})
  const seen: string[] = []
  pair.bob.sessions.watch(({ kind }) => void seen.push(kind))
  while (pair.outcomes().length < 2) await pair.talk()
  await pair.transfer()
  assert.deepEqual(pair.outcomes(), ['shared-memory-taken', 'shared-memory-taken'])
  assert.equal(pair.bob.peers()[0]?.transport, 'tcp')
  assert.deepEqual(seen, [])
})

test('without session.sharedMemory they do not try', { tags: ['slow'] }, async () => {
  const pair = await pairOf({ sharedMemory: false })
  await pair.talk()
  await pair.transfer()
  await pair[Symbol.asyncDispose]()
  assert.deepEqual(pair.outcomes(), [])
})
