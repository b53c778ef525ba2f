// Runs in a network of its own, for roaming.e2e.test.ts: agents lose their address while plain
// messages and a request are under way. Prints what has arrived over each transport.

import type { Clock } from '@myelin/base'
import { systemRandom as random, systemClock } from '@myelin/base/system'
import { arrive, move, server } from '@myelin/fixtures/networks/moving-machine'
import { selfSigned } from '@myelin/identity/x509'
import { createAgent, type NodeAgent } from '@myelin/node'
import { tls } from '@myelin/transport'

const numbers = [1, 2, 3]
/** No limit in seconds may run out because the machine is busy. */
const clock: Clock = {
  ...systemClock,
  setTimer: (ms, run) => systemClock.setTimer(ms < 1_000 ? ms : 20 * ms, run),
}

arrive()
const { cert, key } = await selfSigned([server], { clock, random })
const transports = [tls({ cert, key, ca: cert })]
const pairs = []
for (const ending of ['', '/ws', '/tls']) {
  const alice = await createAgent({ listen: [`/ip4/${server}/tcp/0${ending}`], transports, clock })
  const bob = await createAgent({ transports, clock })
  alice.handle('echo', ({ payload }) => payload)
  await bob.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })
  await bob.sessions.ping(alice.id)
  pairs.push([alice, bob] as const)
}
move()
for (const line of await Promise.all(pairs.map(([alice, bob]) => talk(alice, bob))))
  console.log(line)
process.exit()

async function talk(alice: NodeAgent, bob: NodeAgent): Promise<string> {
  const heard = Promise.all([alice, bob].map(hear))
  const answer = bob.request(alice.id, 'echo', Uint8Array.of(9))
  for (const number of numbers) {
    await bob.send(alice.id, 'data', Uint8Array.of(number))
    await alice.send(bob.id, 'data', Uint8Array.of(number))
  }
  const arrived = [(await answer).payload, ...(await heard)].join(' ')
  const [peer] = alice.peers()
  return `${peer?.transport} ${arrived} from ${peer?.remoteAddress.split('/')[2]}`
}

async function hear(agent: NodeAgent): Promise<unknown[]> {
  const heard: unknown[] = []
  for await (const { payload } of agent.messages('data'))
    if (heard.push(payload[0]) === numbers.length) break
  return heard
}
