// Finds the router through which this machine reaches the internet over IPv4. Only Linux tells it
// without another program.

import { readFile } from 'node:fs/promises'
import { endianness, networkInterfaces } from 'node:os'
import type { Router } from '../port-control.ts'

export async function defaultRouter(): Promise<Router | undefined> {
  const table = await readFile('/proc/net/route', 'latin1').catch(() => '')
  // The columns begin with interface, destination and gateway. The best route comes first.
  const [, name = '', gateway] = /^(\S+)\t00000000\t(?!00000000)([0-9A-F]{8})\t/m.exec(table) ?? []
  const own = networkInterfaces()[name]?.find(({ family }) => family === 'IPv4')
  if (gateway === undefined || own === undefined) return undefined
  const bytes = Buffer.from(gateway, 'hex')
  return { host: (endianness() === 'LE' ? bytes.reverse() : bytes).join('.'), ownHost: own.address }
}
