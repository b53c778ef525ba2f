// Ends the TCP connections that this machine has dialled from an address that it has left, as a
// laptop does when it changes networks. The system would keep them for minutes without delivering
// anything, while a new connection works at once.
//
// A link that is only down ends nothing, because it may come back with the same address. The machine
// has moved if the address is gone and the peer can be reached from another one.

import { createSocket } from 'node:dgram'
import type { Socket } from 'node:net'
import { networkInterfaces } from 'node:os'
import { TransportError } from '../errors.ts'
import { addressLookMs, addressLookShareMax } from '../limits.ts'

/** Sockets by their own address. */
const watched = new Map<string, Set<Socket>>()
let isLooking = false

export function endIfMoved(socket: Socket): void {
  const { localAddress: host = '::1' } = socket
  if (host === '::1' || host.startsWith('127.') || host.includes('%')) return
  const sockets = watched.get(host) ?? new Set()
  watched.set(host, sockets.add(socket))
  socket.once('close', () => {
    sockets.delete(socket)
    if (sockets.size === 0) watched.delete(host)
  })
  if (!isLooking) setTimeout(look, addressLookMs).unref()
  isLooking = true
}

function look(): void {
  const before = process.threadCpuUsage()
  const present = presentHosts()
  const { user, system } = process.threadCpuUsage(before)
  for (const [host, sockets] of watched)
    if (present?.has(host) === false) for (const socket of sockets) endIfRouted(socket, host)
  // A machine with hundreds of interfaces takes milliseconds to list them.
  const waitMs = Math.max(addressLookMs, (user + system) / 1_000 / addressLookShareMax)
  isLooking = watched.size > 0
  if (isLooking) setTimeout(look, waitMs).unref()
}

/** Undefined if the system does not tell, as in some sandboxes. */
function presentHosts(): ReadonlySet<string> | undefined {
  try {
    const all = Object.values(networkInterfaces()).flatMap((entries = []) => entries)
    return new Set(all.map(({ address }) => address))
  } catch {
    return undefined
  }
}

/** Connecting a UDP socket sends nothing, and shows the address that the system would use. */
function endIfRouted(socket: Socket, host: string): void {
  const { remoteAddress, remotePort, remoteFamily } = socket
  if (remoteAddress === undefined || remotePort === undefined) return
  const trial = createSocket(remoteFamily === 'IPv6' ? 'udp6' : 'udp4').unref()
  trial.once('error', () => trial.close())
  trial.once('connect', () => {
    const { address } = trial.address()
    trial.close()
    if (address === host) return
    const message = `this machine has moved from ${host} to ${address}; dial again`
    socket.destroy(new TransportError('TRANSPORT_RESET', message, { kind: 'recoverable' }))
  })
  trial.connect(remotePort, remoteAddress)
}
