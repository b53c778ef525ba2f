// Attacks on the mixes of a whole swarm, with and without cover traffic. `npm run lab -- anonymity` runs larger ones.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { curveMixFormat, hybridMixFormat } from '@myelin/privacy'
import { verifies } from '@myelin/testkit'
import { flipBits, linkPackets } from '../../../../lab/sim/mixes/bits.ts'
import { accuracyOf, judgeMixes } from '../../../../lab/sim/mixes/judge.ts'
import { markPackets, repeatPackets } from '../../../../lab/sim/mixes/meddling.ts'

const swarm = { agents: 20, pairs: 10, minutes: 4, mailEveryMs: 60_000, delayMs: 50 }

test('someone who watches all links learns who writes to whom, but not with cover traffic', () => {
  verifies('R067', 'R219', 'R252', 'R284')
  const seeds = [1, 2, 3]
  const open = judgeMixes({ ...swarm, coverMs: 0, seeds })
  const covered = judgeMixes({ ...swarm, coverMs: 1000, seeds })
  assert.ok((open.accuracies['flow matching'] ?? 0) > 0.95, 'the attack works')
  for (const attack of ['volume', 'correlation', 'intersection', 'flow matching']) {
    const accuracy = covered.accuracies[attack] ?? 1
    // 30 pairs: chance alone makes a difference of 0.05.
    assert.ok(accuracy < 0.62, `${attack} is right in ${accuracy} of all cases`)
  }
  // Half a minute before the end, mail is still on its way.
  assert.ok(covered.arrived > 0.95 * covered.mails, `${covered.arrived} of ${covered.mails} mails`)
})

test('packets cannot be recognised by a mark, and are good once', () => {
  verifies('R252')
  const { marked, unmarked, refused, headers } = markPackets(120, 1)
  const accuracy = accuracyOf({ right: marked, wrong: unmarked })
  assert.ok(Math.abs(accuracy - 0.5) < 0.2, `${accuracy}`)
  assert.equal(refused, headers)
  assert.equal(repeatPackets(20, 1), 20)
})

test('a classifier cannot tell which packet has become which, but could if sixteen bytes stayed', () => {
  verifies('R216')
  const sample = { format: curveMixFormat, count: 400 }
  const accuracy = linkPackets(sample)
  assert.ok(Math.abs(accuracy - 0.5) < 0.1, `${accuracy}`)
  assert.ok(linkPackets({ ...sample, leakedBytes: 16 }) > 0.8)
})

test('a changed bit is refused in the header, and destroys the payload behind it', () => {
  verifies('R216', 'R252')
  for (const [format, step] of [
    [curveMixFormat, 7],
    [hybridMixFormat, 31],
  ] as const) {
    const { refused, destroyed, passed } = flipBits(format, step)
    assert.equal(passed, 0)
    assert.equal(refused, Math.ceil((8 * (format.packetBytes - format.payloadBytes)) / step))
    assert.equal(refused + destroyed, Math.ceil((8 * format.packetBytes) / step))
  }
})
