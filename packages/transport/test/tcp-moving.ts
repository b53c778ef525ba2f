// Runs in a network of its own, for roaming.e2e.test.ts: prints why the connection of a client ends
// that has lost its address.

import { arrive, move, server } from '@myelin/fixtures/networks/moving-machine'
import { tcp } from '@myelin/transport'

arrive()
const nothing = { data: () => {}, drain: () => {}, end: () => {}, closed: () => {} }
const listener = await tcp().listen(`/ip4/${server}/tcp/0`, (stream) => stream.attach(nothing))
const stream = await tcp().dial(listener.addresses[0] ?? '')
const error = new Promise((closed) => stream.attach({ ...nothing, closed }))
move()
console.log(String(await error))
process.exit()
