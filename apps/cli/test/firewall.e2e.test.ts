// The rules of `myelin firewall`, loaded by the real nft and iptables into machines that exist only here.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { runMyelin } from '@myelin/fixtures/command/run-myelin'
import {
  answering,
  listenOn,
  type Machine,
  Networks,
  skipWithoutNamespaces,
} from '@myelin/fixtures/networks/namespaces'
import { firewallRules, loadConfiguration } from '@myelin/node'
import { verifies } from '@myelin/testkit'

const skip = skipWithoutNamespaces
const configuration = {
  listen: ['/ip4/0.0.0.0/tcp/4001', '/ip4/0.0.0.0/tcp/8500', '/ip4/127.0.0.1/tcp/8600'],
  nnp: { listen: ['/ip4/0.0.0.0/tcp/8443/tls'], layers: [] },
  peers: [],
}
const ports = [22, 4001, 8000, 8443, 8444, 8500, 8600, 8999, 9000]
const [server, client, authority] = ['10.9.1.1', '10.9.1.2', '10.9.1.3']
const loaders = { nft: ['nft', ['-f', '-']], iptables: ['sh', []] } as const

function load(machine: Machine, format: 'nft' | 'iptables', isClosed = false): void {
  const rules = firewallRules(configuration, { format, authorities: [authority], isClosed })
  const [command, words] = loaders[format]
  // Twice: the second time replaces the first.
  for (let times = 0; times < 2; times += 1) machine.run(command, words, rules)
}

for (const format of ['nft', 'iptables'] as const) {
  test(`${format}: the doors are open, the other ports from 8000 to 8999 are shut`, {
    skip,
  }, async () => {
    verifies('R187')
    await using networks = new Networks('lan')
    const guarded = networks.machine('server', { lan: server })
    const caller = networks.machine('client', { lan: client })
    await listenOn(guarded, ports)
    assert.deepEqual(answering(caller, server, ports), ports)
    load(guarded, format)
    assert.deepEqual(answering(caller, server, ports), [22, 4001, 8443, 8444, 8500, 9000])
    assert.deepEqual(answering(guarded, '127.0.0.1', ports), ports)
  })

  test(`${format}: closed rules leave the doors, and the way to the authority`, {
    skip,
  }, async () => {
    verifies('R187')
    await using networks = new Networks('lan')
    const guarded = networks.machine('server', { lan: server })
    const other = networks.machine('authority', { lan: authority })
    await listenOn(guarded, ports)
    await listenOn(other, [22, 443, 4001, 8080])
    load(guarded, format, true)
    assert.deepEqual(answering(other, server, ports), [4001, 8443, 8444, 8500])
    // 4001 is a port of the swarm: agents dial each other.
    assert.deepEqual(answering(guarded, authority, [22, 443, 4001, 8080]), [443, 4001])
  })
}

test('the command prints rules for the configuration that it is given', async () => {
  verifies('R187')
  const words = ['firewall', '--set', 'listen=["/ip4/0.0.0.0/udp/4001/quic-v1"]']
  const { code, stdout, stderr } = await runMyelin([...words, '--ca', '2001:db8::1'])
  assert.equal(code, 0, stderr)
  assert.match(stdout, /^ +tcp dport \{ 8443, 8444 \} accept\n +udp dport \{ 4001 \} accept$/m)
  assert.match(stdout, /^ +ip6 daddr 2001:db8::1 tcp dport 443 accept$/m)
  const wrong = await runMyelin(['firewall', '--ca', 'ca.example.org'])
  assert.deepEqual([wrong.code, /rules cannot use host names/.test(wrong.stderr)], [2, true])
})

test('the rules of a member that punches holes open its port for UDP too', () => {
  const rulesWith = (punchHoles: boolean) => {
    const code = { listen: ['/ip4/0.0.0.0/tcp/4001'], nat: { punchHoles } }
    const loaded = loadConfiguration({ code })
    assert.ok(loaded.ok)
    return firewallRules(loaded.value, { format: 'nft' })
  }
  assert.match(rulesWith(true), /udp dport \{ 4001 \} accept/)
  assert.doesNotMatch(rulesWith(false), /udp dport/)
})
