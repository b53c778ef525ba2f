// Prints the path between two agents that do not listen. It runs in a network of its own.

import { execFileSync } from 'node:child_process'
import { readerOf } from '@myelin/fixtures/agents/machines-scene'
import { arrive, server } from '@myelin/fixtures/networks/moving-machine'
import { createAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'

arrive()
// Answers over UDP have to come from the address that was asked.
execFileSync('ip', `route replace local ${server} dev lo table local src ${server}`.split(' '))
const options = {
  mesh: { isOn: true, admission: 'accept' },
  discovery: { use: ['static', 'gossip'] },
} as const
const listen = [`/ip4/${server}/tcp/4001`]
await using hub = await createAgent({ name: 'hub', ...options, listen })
const peers = [`${listen[0]}/p2p/${hub.id}`]
await using ann = await createAgent({ name: 'ann', ...options, peers })
await using bob = await createAgent({ name: 'bob', ...options, peers })
await ann.sessions.ping(bob.name)
await eventually(() => ann.peers().some(({ transport }) => transport === 'punched'))
console.log((await (await readerOf(ann, 'machines'))?.rows())?.bob?.[3])
