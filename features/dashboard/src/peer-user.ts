// Which user of this machine has opened a connection. Every user can reach a port on loopback, and
// see the command lines of others, such as the link with which a browser is started. Linux lists the
// owner of each socket (proc(5)): in /proc/net/tcp, or in tcp6 if the socket is one of IPv6, also if it
// talks to an address of IPv4.

import { readFile } from 'node:fs/promises'
import { isIPv4, type Socket } from 'node:net'
import { endianness } from 'node:os'
import { socketLooksMax } from './limits.ts'

/** A connection, as the server sees it. */
export type Connection = Pick<Socket, 'localAddress' | 'localPort' | 'remoteAddress' | 'remotePort'>

const tables = ['/proc/net/tcp', '/proc/net/tcp6']
/** What an address of IPv4 begins with in IPv6 (RFC 4291 §2.5.5.2). */
const mappedPrefix = [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff]

/**
 * Whether the connection is one of root or of the user of this process. On Linux, one whose user
 * cannot be found is not. Other systems do not tell, so there every connection is.
 */
export async function isOwnUser(connection: Connection): Promise<boolean> {
  if (process.platform !== 'linux') return true
  for (let look = 0; look < socketLooksMax; look += 1) {
    for (const path of tables) {
      const user = findUser(await readFile(path, 'latin1').catch(() => ''), connection)
      if (user !== undefined) return user === 0 || user === process.getuid?.()
    }
  }
  return false
}

/** Finds the user of the client's socket, in a table of either kind. The server listens on IPv4. */
export function findUser(table: string, connection: Connection): number | undefined {
  const from = spellings(connection.remoteAddress, connection.remotePort)
  const to = spellings(connection.localAddress, connection.localPort)
  for (const line of table.split('\n').slice(1)) {
    const [, local = '', remote = '', , , , , user = '', , inode = '0'] = line.trim().split(/\s+/)
    // A socket that its program has closed has no inode, and is listed as one of root.
    const isOpen = inode !== '0' && /^\d+$/.test(user)
    if (isOpen && from.includes(local) && to.includes(remote)) return Number(user)
  }
  return undefined
}

/** The tables have addresses as words of 32 bits in the byte order of the machine. */
function spellings(address = '', port?: number): string[] {
  if (!isIPv4(address) || port === undefined) return []
  const bytes = address.split('.').map(Number)
  return [bytes, [...mappedPrefix, ...bytes]].map((whole) => {
    const words = endianness() === 'LE' ? Buffer.from(whole).swap32() : Buffer.from(whole)
    return `${words.toString('hex')}:${port.toString(16).padStart(4, '0')}`.toUpperCase()
  })
}
