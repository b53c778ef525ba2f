// A machine in a network of its own, on which a client can lose its address and get another one.

import { execFileSync } from 'node:child_process'

export const server = '10.9.0.1'
const [before, after] = ['10.9.0.2', '10.9.0.3'] as const

const ip = (...words: readonly string[]) => void execFileSync('ip', words)
/** Packets to the server leave with this address. */
const leaveWith = (address: string) =>
  ip('route', 'replace', 'local', server, 'dev', 'lo', 'table', 'local', 'src', address)

export function arrive(): void {
  ip('link', 'set', 'lo', 'up')
  for (const address of [server, before, after]) ip('address', 'add', `${address}/32`, 'dev', 'lo')
  leaveWith(before)
}

export function move(): void {
  leaveWith(after)
  ip('address', 'delete', `${before}/32`, 'dev', 'lo')
}
