// An SSH server on Ann's machine, with keys of its own.

import * as fs from 'node:fs'
import { join } from 'node:path'
import type { Daemons } from './daemons.ts'

/** Returns the options with which `ssh` and `scp` log in. */
export async function startSshd(daemons: Daemons): Promise<string[]> {
  const { folder, prefixes } = daemons
  const options = (...all: string[]): string[] => all.flatMap((option) => ['-o', option])
  await daemons.run(['ssh-keygen', '-qt', 'ed25519', '-N', '', '-f', 'key'])
  fs.mkdirSync('/run/sshd', { recursive: true })
  const sshd = ['/usr/sbin/sshd', '-De', '-f', '/dev/null', '-h', join(folder, 'key')]
  const keys = options(
    `AuthorizedKeysFile=${folder}/key.pub`,
    'StrictModes=no',
    'PasswordAuthentication=no',
  )
  await daemons.start(
    [...prefixes.ann, ...sshd, ...keys, ...options('PidFile=none', 'Subsystem=sftp internal-sftp')],
    /listening/,
  )
  const trust = options('StrictHostKeyChecking=accept-new', `UserKnownHostsFile=${folder}/hosts`)
  return ['-F', 'none', '-i', 'key', ...options('BatchMode=yes'), ...trust]
}
