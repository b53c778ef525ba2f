// A SoftHSM of one test file: its own folder, its own token, nothing of the machine's.

import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after } from 'node:test'
import { skipWithoutTool } from '@myelin/testkit'

const modules = [
  '/usr/lib/softhsm/libsofthsm2.so',
  '/usr/lib/x86_64-linux-gnu/softhsm/libsofthsm2.so',
  '/usr/lib64/libsofthsm2.so',
  '/opt/homebrew/lib/softhsm/libsofthsm2.so',
]

export const pin = '7391-never-shown'
export const modulePath = modules.find((path) => existsSync(path)) ?? ''
/** For the `skip` of a test. */
export const softhsmMissing =
  modulePath === ''
    ? 'SoftHSM is not there: npm run install:servers (Debian: softhsm2)'
    : skipWithoutTool('softhsm2-util')

export interface SoftHsm {
  readonly folder: string
  addToken(label: string): void
}

/** Also sets SOFTHSM2_CONF, which the module reads when it is loaded. */
export function softHsm(): SoftHsm {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-hsm-'))
  after(() => rmSync(folder, { recursive: true, force: true }))
  mkdirSync(join(folder, 'tokens'))
  const configuration = join(folder, 'softhsm2.conf')
  writeFileSync(
    configuration,
    `directories.tokendir = ${join(folder, 'tokens')}\nlog.level = ERROR\n`,
  )
  process.env.SOFTHSM2_CONF = configuration
  return {
    folder,
    addToken: (label) => {
      const about = ['--init-token', '--free', '--label', label, '--so-pin', 'so-pin', '--pin', pin]
      execFileSync('softhsm2-util', about, { stdio: 'pipe' })
    },
  }
}
