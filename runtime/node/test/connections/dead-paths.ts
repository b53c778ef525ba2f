// A program for a network of its own. It breaks the paths of sessions, and prints where they go on.

import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { arrive, server } from '@myelin/fixtures/networks/moving-machine'
import { createAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'

const nft = (rules: string) => void execFileSync('nft', [rules])
arrive()
// Answers over UDP have to come from the address that was asked.
execFileSync('ip', `route replace local ${server} dev lo table local src ${server}`.split(' '))
nft('add table ip test; add chain ip test in { type filter hook input priority 0; }')
const options = {
  mesh: { isOn: true, admission: 'accept' },
  discovery: { use: ['static', 'gossip'] },
} as const
const listen = [4001, 4002].map((port) => `/ip4/${server}/tcp/${port}`)
await using hub = await createAgent({ name: 'hub', ...options, listen })
const peers = [`${listen[0]}/p2p/${hub.id}`]
await using ann = await createAgent({ name: 'ann', ...options, peers })
await using bob = await createAgent({ name: 'bob', ...options, peers })
for (const agent of [hub, bob]) agent.handle('data', ({ payload }) => payload)
const sessionWith = (peer: string) => ann.peers().find(({ name }) => name === peer)
const ask = (peer: string) => ann.request(peer, 'data', randomBytes(20_000))

await ask('bob')
await eventually(() => sessionWith('bob')?.transport === 'punched')
await ask('bob')
nft('add rule ip test in udp length > 1100 drop')
await ask('bob')
console.log(sessionWith('bob')?.transport)

nft('add rule ip test in tcp dport 4001 reject with tcp reset')
await ask('hub')
console.log(sessionWith('hub')?.remoteAddress)

nft('flush chain ip test in')
await eventually(() => sessionWith('bob')?.transport === 'punched')
await ask('bob')
console.log('punched')

await using cy = await createAgent({
  name: 'cy',
  ...options,
  peers,
  listen: [`/ip4/${server}/tcp/4003`],
  nat: { punchHoles: false },
})
cy.handle('data', ({ payload }) => payload)
await ask('cy')
// Cy may have called first, through a tunnel.
await Reflect.get(ann, 'fabric').move(cy.id, [`/ip4/${server}/tcp/4003`])
await eventually(() => sessionWith('cy')?.transport === 'tcp')
await ask('cy')
nft('add rule ip test in tcp dport 4003 drop; add rule ip test in tcp sport 4003 drop')
await ask('cy')
console.log(sessionWith('cy')?.transport)
