// A laptop leaves one network for another while it exchanges messages with a server over TCP: plain
// ones in a session that moves, and acknowledged ones without `session.roaming`.

import { Networks } from '@myelin/fixtures/networks/namespaces'
import { internet, publicMachine, site } from '@myelin/fixtures/networks/routers'
import { startMember } from './members.ts'
import { memberOptions } from './pairings.ts'

interface Heard {
  readonly heard: number
  readonly pauseMs: number
}

export async function roam(): Promise<void> {
  for (const roaming of [true, false]) await roamWith(roaming)
}

async function roamWith(roaming: boolean): Promise<void> {
  const command = roaming ? 'count' : 'insist'
  console.log(roaming ? 'plain messages' : 'at-least-once, with session.roaming = false')
  await using networks = new Networks('public', 'home', 'cafe')
  site(networks, 'home', 1, 'port-restricted')
  site(networks, 'cafe', 2, 'symmetric-random')
  const machine = networks.machine('laptop', { home: '192.168.1.3', cafe: '192.168.2.3' })
  const ip = (...commands: string[]) => machine.run('ip', ['-batch', '-'], commands.join('\n'))
  ip('link set cafe down', 'route add default via 192.168.1.1')
  const options = { mesh: { key: memberOptions.mesh.key }, session: { roaming } }
  const listen = [`/ip4/${internet}.100/tcp/4001`]
  const [server, laptop] = await Promise.all([
    startMember(publicMachine(networks, 'server', 100), { ...options, name: 'server', listen }),
    startMember(machine, { ...options, name: 'laptop' }),
  ])
  const hear = () => Promise.all([server, laptop].map((one) => one.ask<Heard>('hear', 300)))
  await laptop.ask(command, server.address)
  await server.ask(command, laptop.id)
  await hear()
  const moves = [
    ['home', 'cafe', 2],
    ['cafe', 'home', 1],
  ] as const
  for (const [from, to, number] of moves) {
    const route = `route add default via 192.168.${number}.1`
    ip(`link set ${from} down`, `link set ${to} up`, route)
    const [there, back] = (await hear()).map(
      ({ heard, pauseMs }) => `${heard} in order, longest pause ${Math.round(pauseMs)} ms`,
    )
    console.log(`from ${from} to ${to}: to the server ${there}; from it ${back}`)
  }
  const rate = await laptop.ask<number>('bulk', server.id)
  console.log(`a stream carries ${Math.round(rate / 1e6)} MB/s`)
}
