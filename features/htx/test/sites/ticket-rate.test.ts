import assert from 'node:assert/strict'
import { test } from 'node:test'
import { verifies } from '@myelin/testkit'
import { networkOf, TicketRate } from '../../src/feature/server/ticket-rate.ts'

test('a network that tries too many tickets has to wait, and others do not', () => {
  verifies('R210')
  let nowMs = 0
  const rate = new TicketRate({ monotonicMs: () => nowMs })
  const [one, neighbour, other] = ['192.0.2.1', '192.0.2.77', '198.51.100.1']
  const take = (host: string | undefined) => rate.take(`/ip4/${host}/tcp/9/htx`)
  let count = 0
  while (take(one)) count += 1
  assert.equal(count, 200)
  assert.deepEqual([take(neighbour), take(other)], [false, true])
  nowMs = 1_000
  assert.equal(take(neighbour), true)
})

test('a network has 24 bits of IPv4, and 56 of IPv6', () => {
  const same = [
    ['/ip4/192.0.2.1/tcp/1', '/ip4/192.0.2.255/tcp/2'],
    ['/ip6/2001:db8:1:ab00::1/tcp/1', '/ip6/2001:db8:1:abff:1:2:3:4/tcp/1'],
    ['/ip6/::1/tcp/1', '/ip6/::2/tcp/1'],
  ]
  for (const [one = '', other = ''] of same) assert.equal(networkOf(one), networkOf(other))
  assert.notEqual(networkOf('/ip4/192.0.2.1/tcp/1'), networkOf('/ip4/192.0.3.1/tcp/1'))
  assert.notEqual(networkOf('/ip6/2001:db8:1:ab00::1'), networkOf('/ip6/2001:db8:1:ac00::1'))
})
