// Checks whether agents can find each other by multicast, with the sockets that agents use. No
// packet leaves the machine, and none reaches an agent.

import { readFile } from 'node:fs/promises'
import { networkInterfaces } from 'node:os'
import { describeError, type Logger } from '@myelin/base'
import type { Finding } from './finding.ts'

/** A packet from this machine to itself arrives at once or never. */
const echoMs = 300
/** IFF_MULTICAST of netdevice(7). */
const multicastFlag = 0x1000
/** The group of multicast DNS (RFC 6762 §3), by which agents find each other. */
const group = '/ip4/224.0.0.251/udp'
const mdnsPort = 5353

/**
 * Only the loopback interface is tried. Of the others only the flags are read, because other
 * machines would receive a packet or a join.
 */
export async function examineMulticast(): Promise<Finding> {
  const error = await echo().then(
    () => undefined,
    (thrown: unknown) => thrown,
  )
  return judgeMulticast(error, await multicastNetworks())
}

/** `error` says why this machine does not hear itself. `networks` are interfaces that claim multicast. */
export function judgeMulticast(error: unknown, networks: readonly string[]): Finding {
  const about = 'multicast'
  const others = networks.length === 0 ? '' : `; not tried, but switched on: ${networks.join(', ')}`
  if (error === undefined)
    return { about, state: 'ok', says: `agents on this machine can find each other${others}` }
  const says = `agents on this machine may not find each other (${describeError(error)})${others}`
  const isOff =
    process.platform === 'linux' &&
    networks.length === 0 &&
    Object(error).code !== 'TRANSPORT_IN_USE'
  const mend = isOff
    ? 'sudo ip link set lo up multicast on && sudo ip route add 224.0.0.0/4 dev lo'
    : 'add peers with --peer or discovery.bootstrap'
  return { about, state: 'warning', says, mend }
}

/** Throws unless the port of agents can be shared, and a member of the group hears what it sends. */
async function echo(): Promise<void> {
  const { udp } = await import('@myelin/transport')
  const outcome = Promise.withResolvers<void>()
  const logger: Logger = {
    log: (_level, _event, fields) => outcome.reject(new Error(`cannot send: ${fields?.error}`)),
    child: () => logger,
  }
  const transport = udp({ multicast: { interface: '127.0.0.1', ttl: 0, isLinkOnly: true }, logger })
  await (await transport.bind(`${group}/${mdnsPort}`)).close()
  const socket = await transport.bind(`${group}/0`)
  socket.attach({ message: () => outcome.resolve(), closed: () => {} })
  socket.send(Uint8Array.of(0), socket.localAddress)
  // On a busy machine, the timer and the packet may be due in the same turn.
  const giveUp = () => outcome.reject(new Error('a packet to the group does not arrive'))
  const timer = setTimeout(() => setImmediate(giveUp), echoMs)
  try {
    await outcome.promise
  } finally {
    clearTimeout(timer)
    await socket.close()
  }
}

/** The names of the interfaces to other machines that support multicast. */
async function multicastNetworks(): Promise<string[]> {
  const others = Object.entries(networkInterfaces())
    .filter(([, entries]) =>
      entries?.some(({ internal, family }) => !internal && family === 'IPv4'),
    )
    .map(([name]) => name)
  const flags = await Promise.all(
    others.map((name) => readFile(`/sys/class/net/${name}/flags`, 'utf8').catch(() => undefined)),
  )
  // This file exists only on Linux. Other systems have multicast on by default.
  return others.filter((_, i) => (Number(flags[i] ?? multicastFlag) & multicastFlag) !== 0)
}
