// A software TPM of one test file: swtpm on a socket in a folder of its own.

import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after } from 'node:test'
import { eventually } from '@myelin/testkit'

const programs = ['swtpm', 'tpm2']
const missing = programs.filter((program) => !isThere(program))

/** For the `skip` of a test. */
export const tpmMissing =
  missing.length > 0
    ? `${missing.join(' and ')} not there: npm run install:servers (Debian: swtpm, tpm2-tools)`
    : false

function isThere(program: string): boolean {
  try {
    execFileSync(program, ['--version'], { stdio: 'ignore' })
    return true
  } catch {
    return false
  }
}

export interface SoftwareTpm {
  readonly tcti: string
  /** As a machine that is switched off and on. */
  restart(): Promise<void>
  stop(): Promise<void>
}

/** `name` tells the TPMs of one file apart. */
export async function softwareTpm(): Promise<SoftwareTpm> {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-swtpm-'))
  const [state, socket] = [join(folder, 'state'), join(folder, 'socket')]
  mkdirSync(state)
  let child = await start()
  after(async () => {
    await stop()
    rmSync(folder, { recursive: true, force: true })
  })
  return {
    tcti: `swtpm:path=${socket}`,
    stop,
    restart: async () => {
      await stop()
      child = await start()
    },
  }

  async function start(): Promise<ChildProcess> {
    const address = (path: string) => `type=unixio,path=${path}`
    const sockets = ['--server', address(socket), '--ctrl', address(`${socket}.ctrl`)]
    const flags = ['--flags', 'not-need-init,startup-clear']
    const args = ['socket', '--tpm2', '--tpmstate', `dir=${state}`, ...sockets, ...flags]
    const process = spawn('swtpm', args, { stdio: 'ignore' })
    await eventually(() => existsSync(`${socket}.ctrl`) || process.exitCode !== null)
    return process
  }

  async function stop(): Promise<void> {
    if (child.exitCode !== null || child.signalCode !== null) return
    const gone = new Promise((resolve) => child.once('exit', resolve))
    child.kill()
    await gone
    rmSync(socket, { force: true })
    rmSync(`${socket}.ctrl`, { force: true })
  }
}
