import assert from 'node:assert/strict'
import { test } from 'node:test'
import { silentLogger } from '@myelin/base'
import { FabricError, type FabricErrorCode } from '@myelin/fabric'
import { VirtualClock } from '@myelin/testkit'
import type { BusMessage } from '../src/bus.ts'
import { BusIntake } from '../src/bus-intake.ts'
import type { Crossing } from '../src/crossing.ts'
import { crowdedMin, heldBytesMax } from '../src/limits.ts'

const faults: Readonly<Record<string, FabricErrorCode>> = {
  typo: 'FABRIC_PEER_UNKNOWN',
  strict: 'FABRIC_FORBIDDEN',
  idle: 'FABRIC_NO_HANDLER',
}

/** `bob` handles everything, `away` is not connected, `stuck` finishes nothing, and the others fail as above. */
function openIntake(separator?: string) {
  const clock = new VirtualClock()
  const world = {
    isDiskFull: false,
    unread: '',
    awaitsNames: false,
    sent: [] as string[],
    done: [] as string[],
    released: [] as string[],
  }
  const crossing: Partial<Crossing> = {
    send: async (to, type, _payload, { signal } = {}) => {
      if (faults[to] !== undefined) throw new FabricError(faults[to], faults[to])
      world.sent.push(type)
      if (to === 'away' || to === 'stuck')
        await new Promise((_, reject) =>
          signal?.addEventListener('abort', () => reject(signal.reason)),
        )
      world.done.push(`handled ${type}`)
    },
    store: async (to, type) => {
      if (to === 'typo') throw new FabricError('FABRIC_PEER_UNKNOWN', 'no such peer')
      if (world.isDiskFull) throw new Error('the disk is full')
      return world.done.push(`mailed ${type}`) > 0
    },
    request: async (to, _type, payload) => (to === 'stuck' ? await new Promise(() => {}) : payload),
    keepsMail: true,
    awaitsNames: () => world.awaitsNames,
    isConnected: (to) => to !== 'away',
    hasMailFor: () => false,
    hasUnreadMail: (_to, type) => type === world.unread,
  }
  const intake = new BusIntake(crossing as Crossing, clock, silentLogger, separator)
  const take = (to: string, type: string, more: Partial<BusMessage> = {}) =>
    intake
      .take({ path: ['myelin', 'to', to, type], payload: new Uint8Array(), isKept: true, ...more })
      .then(
        () => world.released.push(type),
        () => {},
      )
  const pass = (seconds: number) => clock.advance(seconds * 1000)
  const warnings = () =>
    intake.health().flatMap(({ state, says }) => (state === 'ok' ? [] : [says]))
  const crowd = (to: string) => {
    for (let count = 0; count < crowdedMin; count += 1) void take(to, 'crowd')
  }
  return { crowd, intake, world, take, pass, warnings: () => warnings().join('\n') }
}

test('messages for a peer that is away or has no handler become mail, and hold up no other', async () => {
  const { world, take, pass } = openIntake()
  void Promise.all([take('away', 'a'), take('away', 'b'), take('bob', 'c'), take('idle', 'd')])
  await pass(1)
  assert.deepEqual(world.released, ['c', 'd'])
  await pass(10)
  assert.deepEqual(world.done, ['handled c', 'mailed d', 'mailed a', 'mailed b'])
})

test('a message that cannot be stored is held back, and not released when the bridge closes', async () => {
  const { intake, world, take, pass, warnings } = openIntake()
  world.isDiskFull = true
  void take('away', 'a')
  await pass(60)
  assert.match(warnings(), /messages for away are held back: the disk is full/)
  intake[Symbol.dispose]()
  await pass(10)
  assert.deepEqual(world.released, [])
})

test('a message that can never be delivered is given up, and health says why', async () => {
  const { world, take, pass, warnings } = openIntake()
  void Promise.all([take('strict', 'a'), take('typo', 'b')])
  await pass(4)
  assert.deepEqual(world.released, ['a'])
  assert.match(warnings(), /strict\/a was given up: FABRIC_FORBIDDEN/)
  await pass(2)
  await take('typo', 'c')
  assert.deepEqual([world.released, world.done], [['a', 'b', 'c'], []])
  assert.match(warnings(), /no such peer \(the last of 3/)
})

test('a full bridge drops only what the broker cannot hold back, and says so', async () => {
  const { world, take, warnings } = openIntake()
  void take('away', 'large', { payload: new Uint8Array(heldBytesMax) })
  await take('bob', 'plain', { isKept: false })
  await take('bob', 'kept')
  assert.deepEqual(world.done, ['handled kept'])
  assert.match(warnings(), /slow consumer/)
})

test('an answer that the broker refuses brings the asker an error', async () => {
  const errors: string[] = []
  await openIntake().take('bob', 'echo', {
    answer: async (result) => {
      if ('payload' in result) throw new Error('too large')
      errors.push(result.error)
    },
  })
  assert.deepEqual(errors, ['too large'])
})

test('after the start, a name waits longer for a trusted peer, unless it holds up others', async () => {
  const { world, take, pass, crowd } = openIntake()
  world.awaitsNames = true
  void take('typo', 'a')
  await pass(20)
  assert.equal(world.released.length, 0)
  crowd('bob')
  await pass(1)
  assert.ok(world.released.includes('a'))
})

test('a stuck peer keeps its message until it holds up others, and then gets mail', async () => {
  const { world, take, pass, crowd, warnings } = openIntake()
  void take('stuck', 'a')
  await pass(20)
  assert.equal(world.released.length, 0)
  crowd('bob')
  await pass(1)
  assert.ok(world.done.includes('mailed a'))
  await take('stuck', 'b')
  assert.deepEqual([world.done.at(-1), world.sent.includes('b')], ['mailed b', false])
  assert.match(warnings(), /stuck has held up the broker/)
})

test('a stuck peer whose own messages fill the line gets them as mail', async () => {
  const { world, take, pass, crowd } = openIntake()
  void take('stuck', 'a')
  crowd('stuck')
  await pass(4)
  assert.equal(world.released.length, 0)
  await pass(2)
  assert.equal(world.released.length, crowdedMin + 1)
})

test('an absent peer and an open request hold up others for two seconds', async () => {
  const { world, take, pass, crowd } = openIntake()
  void Promise.all([take('away', 'a'), take('stuck', 'b', { answer: () => {} })])
  crowd('bob')
  await pass(3)
  assert.deepEqual(world.released.slice(crowdedMin).sort(), ['a', 'b'])
})

test('a wrong address is explained in the form of its broker', async () => {
  const { take, warnings } = openIntake('.')
  await take('bob', '', { path: ['plant', 'to', 'bob'] })
  assert.match(warnings(), /for plant\.to\.bob was .* plant\.to\.PEER\.TYPE/)
})

test('messages follow unread mail of their type as mail, until that is delivered', async () => {
  const { world, take } = openIntake()
  world.unread = 'a'
  await Promise.all([take('bob', 'a'), take('bob', 'a'), take('bob', 'a'), take('bob', 'b')])
  assert.deepEqual(world.sent, ['b'])
  world.unread = ''
  await take('bob', 'a')
  assert.deepEqual(world.sent, ['b', 'a'])
})
