// A machine in a network of its own, on which a client can lose its address and get another one.

import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { patientMs, runTool } from '@myelin/testkit'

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

/** A network of its own, with the right to change it. */
const namespace = ['--user', '--map-root-user', '--net']

/** Why no such machine can be made here, for the option `skip` of a test. */
export function noNamespaces(): string | false {
  const isPossible = spawnSync('unshare', [...namespace, 'ip', 'link']).status === 0
  return !isPossible && 'this system permits no network namespaces'
}

/** Runs a program on such a machine. */
export async function outputOf(file: string): Promise<string> {
  const conditions = process.execArgv.filter((word) => /condition/.test(word))
  const words = [...namespace, process.execPath, ...conditions, file]
  const { code, stdout, stderr } = await runTool('unshare', words, { timeoutMs: patientMs(60_000) })
  assert.equal(code, 0, stderr)
  return stdout
}
