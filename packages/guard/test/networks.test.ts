import assert from 'node:assert/strict'
import { BlockList, isIPv4 } from 'node:net'
import { test } from 'node:test'
import { silentLogger } from '@myelin/base'
import {
  Guard,
  NetworkList,
  networkOf,
  networkProblem,
  parseNetwork,
  SecurityLog,
} from '@myelin/guard'
import type { AgentId } from '@myelin/identity'
import { VirtualClock, verifies } from '@myelin/testkit'
import * as fc from 'fast-check'

const at = (ip: string) => `/${ip.includes(':') ? 'ip6' : 'ip4'}/${ip}/tcp/4001`

test('denied networks stay out, and where some are allowed, only those come in', () => {
  verifies('R168')
  const list = new NetworkList({
    allow: ['192.0.2.0/24', '2001:db8::/32'],
    deny: ['192.0.2.128/25', '2001:db8:bad::/48'],
  })
  const admitted = (ip: string) => list.admits(at(ip))
  assert.deepEqual(['192.0.2.1', '2001:db8::1', '::ffff:192.0.2.1'].map(admitted), [
    true,
    true,
    true,
  ])
  assert.deepEqual(
    ['192.0.2.129', '198.51.100.1', '2001:db8:bad::1', '2001:db9::', '::ffff:c000:281'].map(
      admitted,
    ),
    [false, false, false, false, false],
  )
  assert.equal(list.admits('/memory/one'), true, 'what has no network is not filtered by one')
  const open = new NetworkList({ allow: [], deny: ['10.0.0.0/8'] })
  assert.deepEqual(
    ['10.1.2.3', '11.0.0.1'].map((ip) => open.admits(at(ip))),
    [false, true],
  )
})

test('where there are lists, nobody comes around them by way of others', () => {
  const ways = ['/tunnel/p2p/12D3KooW', '/ip4/192.0.2.1/tcp/4001/p2p/12D3KooW/p2p-circuit']
  const open = new NetworkList({ allow: [], deny: [] })
  const lists = [{ allow: ['192.0.2.0/24'] }, { deny: ['198.51.100.0/24'] }]
  for (const way of ways) {
    assert.equal(open.admits(way), true)
    for (const list of lists)
      assert.equal(new NetworkList({ allow: [], deny: [], ...list }).admits(way), false)
  }
  // Rates by network count them together: else one host behind many tunnels had as many shares.
  assert.equal(new Set(ways.map(networkOf)).size, 1)
})

test('networks are read strictly, with a name for each slip', () => {
  const faults = {
    '192.0.2.7/24': 'network_host_bits',
    '2001:db8::1/64': 'network_host_bits',
    '192.0.2.0/33': 'network_prefix',
    '192.0.2.0/': 'network_prefix',
    '192.0.2.0/-1': 'network_prefix',
    '192.0.02.0/24': 'network_address',
    '192.0.2/24': 'network_address',
    '1::2::3': 'network_address',
    '1.2.3.4::': 'network_address',
    '1:2:3:4:5:6:7:8:9': 'network_address',
    '1:2:3:4:5:6:7::8': 'network_address',
    '1:2:3:4:5:6::8': undefined,
    '::/0': undefined,
    '::ffff:192.0.2.0/120': undefined,
    'example.org': 'network_address',
    '192.0.2.0/24/1': 'network_address',
  }
  for (const [text, fault] of Object.entries(faults)) {
    const parsed = parseNetwork(text)
    assert.equal(parsed.ok ? undefined : parsed.fault, fault, text)
  }
})

test('a person is asked whether one address or its network is meant', () => {
  const expected = {
    '192.168.1.0': '"192.168.1.0/24" for the network, or "192.168.1.0/32" for the address',
    '10.0.0.0': '"10.0.0.0/8" for the network, or "10.0.0.0/32" for the address',
    '0.0.0.0': '"0.0.0.0/0" for the network, or "0.0.0.0/32" for the address',
    '2001:db8::': '"2001:db8::/32" for the network, or "2001:db8::/128" for the address',
  }
  for (const [text, says] of Object.entries(expected))
    assert.equal(networkProblem(text)?.expected, says)
  for (const clear of ['192.168.1.0/24', '192.168.1.0/32', '192.168.1.7', '::1', '2001:db8::1'])
    assert.equal(networkProblem(clear), undefined, clear)
})

test('the lists agree with those of the runtime', async () => {
  const ip = fc.oneof(fc.ipV4(), fc.ipV6())
  await fc.assert(
    fc.property(ip, ip, fc.nat(128), (network, address, bits) => {
      const isV4 = isIPv4(network)
      const prefix = isV4 ? bits % 33 : bits
      const theirs = new BlockList()
      theirs.addSubnet(network, prefix, isV4 ? 'ipv4' : 'ipv6')
      // Ours wants the host bits to be zero: where they are not, there is nothing to compare.
      if (!parseNetwork(`${network}/${prefix}`).ok) return
      const ours = new NetworkList({ allow: [], deny: [`${network}/${prefix}`] })
      for (const one of [address, network]) {
        if (isIPv4(one) !== isV4 || one.toLowerCase().includes('ffff:')) continue
        const isDenied = theirs.check(one, isIPv4(one) ? 'ipv4' : 'ipv6')
        assert.equal(ours.admits(at(one)), !isDenied, `${one} in ${network}/${prefix}`)
      }
    }),
  )
})

test('peers of one network share its rate; those of another do not', () => {
  verifies('R073')
  const clock = new VirtualClock()
  const log = new SecurityLog(clock, silentLogger)
  const networkRates = { messagesPerSecond: 1, messagesBurst: 2 }
  const guard = new Guard({ clock, log, networkRates })
  const send = (name: string, ip: string) =>
    guard.gate(name as AgentId, { roles: ['member'] }, at(ip)).incoming('echo', 1)
  assert.deepEqual(
    [
      send('a', '192.0.2.1'),
      send('b', '192.0.2.2'),
      send('c', '192.0.2.3'),
      send('d', '192.0.3.1'),
    ],
    ['allowed', 'allowed', 'rate-limited', 'allowed'],
  )
  assert.equal(networkOf(at('2001:db8:1:2ff::1')), networkOf(at('2001:db8:1:200::2')))
  assert.notEqual(networkOf(at('2001:db8:1:2ff::1')), networkOf(at('2001:db8:1:300::2')))
})

test('a name that a proxy has resolved does not get around the lists', () => {
  const address = '/dns4/hub.test/tcp/443/tls/ws/http-path/agents'
  assert.equal(new NetworkList({ allow: [], deny: [] }).admits(address), true)
  assert.equal(new NetworkList({ allow: ['10.0.0.0/8'], deny: [] }).admits(address), false)
  assert.equal(new NetworkList({ allow: [], deny: ['10.0.0.0/8'] }).admits(address), false)
})
