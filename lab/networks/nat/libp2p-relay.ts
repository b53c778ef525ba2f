// Two agents behind routers meet through a relay of libp2p, over IPv6. One router forwards a port,
// so DCUtR replaces the relayed connection, and the numbers go on when the relay has died.

import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { systemRandom } from '@myelin/base/system'
import { type Machine, Networks } from '@myelin/fixtures/networks/namespaces'
import { MeshKey } from '@myelin/identity'

// libp2p tries no private addresses. These are for documentation (RFC 9637), and lead nowhere outside.
const place = { relay: '3fff::9', east: '3fff::e', west: '3fff::f' }
const inside = { east: 'fd00:e::', west: 'fd00:f::' }
const port = 4001

export async function leaveRelay(): Promise<void> {
  await using networks = new Networks('public', 'east', 'west')
  const relay = networks.machine('relay', { public: '10.0.0.9' })
  addAddress(relay, 'public', place.relay)
  const sayer = home(networks, 'east', true)
  const hearer = home(networks, 'west', false)
  const key = MeshKey.generate(systemRandom).toText()

  const middle = start(relay, 'relay', key, `/ip6/${place.relay}/tcp/${port}`)
  const relayAddress = await middle.next('at')
  const listener = start(hearer, 'hearer', key, '', '', relayAddress)
  const address = await listener.next('at')
  const listen = `/ip6/${inside.east}2/tcp/${port}`
  const announce = `/ip6/${place.east}/tcp/${port}`
  const speaker = start(sayer, 'sayer', key, listen, announce, relayAddress, address)
  const path = await speaker.next('path')
  const heard = await hear(listener, 0, 200)
  const better = await speaker.next('path')
  middle.kill()
  const all = await hear(listener, heard, Number(better.split(' ').at(-1)) + 1000)
  console.log(`one port forwarded, DCUtR: ${path}, ${better}, relay killed; ${all} in order`)
}

/** A machine behind a router that hides its address; the router may let one port in. */
function home(networks: Networks, name: 'east' | 'west', isForwarded: boolean): Machine {
  const router = networks.machine(`${name}-router`, { public: '10.0.0.1', [name]: '10.0.1.1' })
  addAddress(router, 'public', place[name])
  addAddress(router, name, `${inside[name]}1`)
  router.run('sysctl', ['-qw', 'net.ipv6.conf.all.forwarding=1'])
  const forward = `tcp dport ${port} dnat to [${inside[name]}2]:${port}`
  const rules = `
    table ip6 nat {
      chain out { type nat hook postrouting priority 100; oifname "public" masquerade; }
      chain in { type nat hook prerouting priority -100; iifname "public" ${isForwarded ? forward : 'accept'}; }
    }
    table ip6 filter {
      chain pass {
        type filter hook forward priority 0; policy drop
        ct state established,related accept
        iifname "${name}" accept
        ct status dnat accept
      }
    }`
  router.run('nft', ['-f', '-'], rules)
  const machine = networks.machine(name, { [name]: '10.0.1.2' })
  addAddress(machine, name, `${inside[name]}2`)
  machine.run('ip', ['-6', 'route', 'add', 'default', 'via', `${inside[name]}1`])
  return machine
}

function addAddress(machine: Machine, network: string, address: string): void {
  machine.run('ip', ['address', 'add', `${address}/64`, 'dev', network, 'nodad'])
}

function start(machine: Machine, ...words: readonly string[]) {
  const program = join(import.meta.dirname, 'libp2p-agent.ts')
  const child = machine.start(process.execPath, ['--conditions=@myelin/source', program, ...words])
  child.stderr.pipe(process.stderr)
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]()
  return {
    kill: () => child.kill('SIGKILL'),
    /** What follows this word on the next line that begins with it. */
    next: async (word: string): Promise<string> => {
      for (;;) {
        const { value, done } = await lines.next()
        if (done === true) throw new Error(`${words[0]} has ended`)
        if (value.startsWith(`${word} `)) return value.slice(word.length + 1)
      }
    },
  }
}

/** Hears the numbers of a range. Throws where one is missing or out of turn; returns the one that comes next. */
async function hear(listener: ReturnType<typeof start>, from: number, to: number): Promise<number> {
  for (let number = from; number < to; number += 1) {
    const heard = Number(await listener.next('heard'))
    if (heard !== number) throw new Error(`${heard} was heard instead of ${number}`)
  }
  return to
}
