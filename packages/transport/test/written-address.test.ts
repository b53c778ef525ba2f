import assert from 'node:assert/strict'
import { test } from 'node:test'
import { addressProblem, parseAddress, readAddress, tcp, transports } from '@myelin/transport'

const peer = '/p2p/12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5SA'

test('addresses are read as people write them', () => {
  const addresses = {
    'localhost:4001': '/dns/localhost/tcp/4001',
    ' 192.0.2.1:4001\n': '/ip4/192.0.2.1/tcp/4001',
    '[2001:db8::1]:4001': '/ip6/2001:db8::1/tcp/4001',
    'tcp://agent.example:4001/': '/dns/agent.example/tcp/4001',
    'tls://192.0.2.1:443': '/ip4/192.0.2.1/tcp/443/tls',
    'ws://agent.example': '/dns/agent.example/tcp/80/ws',
    'wss://agent.example': '/dns/agent.example/tcp/443/tls/ws',
    'unix:/run/a b.sock': '/unix/%2Frun%2Fa%20b.sock',
    'unix:///run/a.sock': '/unix/%2Frun%2Fa.sock',
    [`192.0.2.1:4001${peer}`]: `/ip4/192.0.2.1/tcp/4001${peer}`,
    '/ip4/192.0.2.1/tcp/4001': '/ip4/192.0.2.1/tcp/4001',
  }
  for (const [text, address] of Object.entries(addresses))
    assert.equal(readAddress(text), address, text)
})

test('an address that could be several, or none, is not read', () => {
  const unclear = [
    ...['', 'localhost', ':4001', '4001', '::1:4001', '127.1:4001', '2130706433:4001'],
    ...[
      '192.0.2.256:4001',
      'host:99999',
      'http://host:80',
      'wss://host/path?query',
      'user@host:4001',
    ],
    ...['constructor://host:1', 'a b:4001', '[::1', '[::1]', 'unix:relative.sock'],
  ]
  for (const text of unclear) assert.equal(readAddress(text), undefined, text)
})

test('an agent that cannot listen says what was probably meant', async () => {
  await assert.rejects(
    transports([tcp()]).listen('/ip4/127.0.0.1/4711', () => {}),
    {
      code: 'TRANSPORT_ADDRESS',
      message: '"/ip4/127.0.0.1/4711" is not a multiaddr; write /ip4/127.0.0.1/tcp/4711',
    },
  )
})

test('a slip is answered with the address that was probably meant', () => {
  const slips = {
    '/ip4/127.0.0.1/4711': '/ip4/127.0.0.1/tcp/4711',
    '/ip4/127.0.0.1:4711': '/ip4/127.0.0.1/tcp/4711',
    '/ip4/localhost/tcp/4711': '/dns4/localhost/tcp/4711',
    '/run/myelin/agent.sock': '/unix/%2Frun%2Fmyelin%2Fagent.sock',
  }
  for (const [text, meant] of Object.entries(slips)) {
    const parsed = parseAddress(text)
    assert.ok(!parsed.ok, text)
    assert.equal(addressProblem(text, parsed.fault).mend, `write ${meant}`)
  }
  assert.match(addressProblem('/ip4/127.0.0.1/tcp/99999', 'address_port').mend, /0 to 65535/)
})
