// Ports for addresses that have to be known before anything listens, that are used again after a
// restart, or where nothing may listen.
//
// A port that the system chose for a listener on port 0 can go to any other process as soon as it is
// closed. These ports lie below the range from which systems choose, and test processes keep each
// other away from them: an odd port belongs to the process that listens on the even one before it.

import { randomInt } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer, type Server } from 'node:net'

const host = '127.0.0.1'
const portMin = 20_000
/** Linux chooses from 32,768 on, and macOS and Windows from 49,152. */
const portMax = 32_767
const attemptsMax = 100

/**
 * Returns a port of 127.0.0.1 that is free for TCP and UDP. Until this process ends, neither the
 * system nor another call of this function, in any process, gives it out.
 */
export async function freePort(): Promise<number> {
  for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
    const port = 2 * randomInt(portMin / 2, (portMax + 1) / 2) + 1
    const claim = await listenerOn(port - 1)
    if (claim === undefined) continue
    claim.unref()
    if (await isFree(port)) return port
    claim.close()
  }
  throw new Error(`found no free port between ${portMin} and ${portMax} on ${host}`)
}

async function listenerOn(port: number): Promise<Server | undefined> {
  const server = createServer((socket) => socket.destroy()).listen(port, host)
  return await once(server, 'listening').then(
    () => server,
    () => undefined,
  )
}

async function isFree(port: number): Promise<boolean> {
  await using server = await listenerOn(port)
  if (server === undefined) return false
  await using socket = createSocket('udp4')
  return await once(socket.bind(port, host), 'listening').then(
    () => true,
    () => false,
  )
}
