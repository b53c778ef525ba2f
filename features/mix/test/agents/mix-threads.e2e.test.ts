// A mix with so many packets that it opens them in threads.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { silentLogger } from '@myelin/base'
import { systemClock as clock, memoryStore, systemRandom as random } from '@myelin/base/system'
import { XWingKeyPair } from '@myelin/crypto'
import { AgentKeys, MailKeys } from '@myelin/identity'
import {
  createMixPacket,
  createReply,
  createReplyBlock,
  curveMixFormat,
  hybridMixFormat,
  openAnyMixPacket,
} from '@myelin/privacy'
import { eventually, patientMs, verifies } from '@myelin/testkit'
import { MixIntake } from '../../src/feature/mix-intake.ts'
import { MixThreads } from '../../src/feature/mix-threads.ts'

test('threads open packets as the agent does, and a packet passes once whichever gets it', {
  tags: ['slow'],
  timeout: patientMs(60_000),
}, async () => {
  verifies('R220', 'R221')
  const keys = AgentKeys.generate(random)
  using mailKeys = await MailKeys.open(keys, { store: memoryStore(), random }, clock.wallMs())
  const own = { agent: keys.publicKey, sealKey: mailKeys.current.publicKey, delayMs: 1, run: 9 }
  const found: Uint8Array[] = []
  using intake = new MixIntake({
    clock,
    logger: silentLogger,
    mailKeys,
    peerRate: 1_000_000,
    threads: 2,
    run: { number: 9, isFirst: false },
    send: (to, packet) => {
      const opened = openAnyMixPacket(packet, (id) => mailKeys.find(id))
      assert.deepEqual(to, own.agent)
      if (opened.ok && opened.value.kind === 'here') found.push(opened.value.data)
    },
    receive: (data) => found.push(data),
    receiveReply: (_tag, data) => found.push(reply?.open(data) as Uint8Array),
  })
  const options = { random, nowMs: clock.wallMs() }
  const reply = createReplyBlock([own], options)
  const packets = Array.from({ length: 80 }, (_, i) => {
    const format = i % 2 === 0 ? curveMixFormat : hybridMixFormat
    return createMixPacket(Uint8Array.of(i), i % 3 ? [own, own] : [own], { ...options, format })
  })
  packets.push(createReply(Uint8Array.of(80), reply?.block as Uint8Array)?.packet)
  let short = 0
  for (; intake.counts.threads === 0; short += 1) intake.take(new Uint8Array(9), keys.agent)
  const changed = packets[0]?.with(100, ~(packets[0][100] as number))
  for (const packet of [...packets, changed, ...packets])
    intake.take(packet as Uint8Array, keys.agent)
  const isDone = () => found.length === 81 && intake.counts.refused.mix_repeated === 81
  await eventually(() => isDone() && intake.counts.refused.mix_mac !== undefined)
  assert.deepEqual(intake.counts.refused, { mix_length: short, mix_mac: 1, mix_repeated: 81 })
  assert.deepEqual(
    found.map((data) => [...data]).sort(([a = 0], [b = 0]) => a - b),
    packets.map((_, i) => [i]),
  )
})

test('packets that come one by one while the threads are busy are not refused', {
  timeout: patientMs(60_000),
}, async () => {
  const seed = random.fill(new Uint8Array(32))
  const { publicKey } = XWingKeyPair.fromSeed(seed)
  let opened = 0
  const count = () => {
    opened += 1
  }
  using threads = new MixThreads({
    count: 1,
    publicKey,
    seed,
    opened: count,
    failed: assert.ifError,
  })
  for (let i = 0; i < 200; i += 1) {
    assert.ok(threads.open(new Uint8Array(9), 'peer'))
    await nextTurn()
  }
  await eventually(() => opened >= 200)
})
