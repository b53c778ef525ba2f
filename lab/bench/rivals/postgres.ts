// A PostgreSQL of its own on a free loopback port. With its defaults, it syncs each commit before it answers.

import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chownSync, globSync, realpathSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { eventually, freePort } from '@myelin/testkit'
import type { JetStreamServer } from './jetstream.ts'
import { findProgram } from './rivals.ts'

/** PostgreSQL does not run as root. */
const unprivileged = { uid: 65_534, gid: 65_534 }

export async function startPostgres(folder: string): Promise<JetStreamServer> {
  const program = findProgram('postgres') ?? globSync('/usr/lib/postgresql/*/bin/postgres')[0]
  if (program === undefined) throw new Error('there is no postgres: npm run install:servers')
  const isRoot = process.getuid?.() === 0
  if (isRoot) chownSync(folder, unprivileged.uid, unprivileged.gid)
  const options = { cwd: folder, env: { LC_ALL: 'C' }, ...(isRoot && unprivileged) }
  const initdb = join(dirname(realpathSync(program)), 'initdb')
  execFileSync(initdb, ['-D', folder, '-U', 'bench', '-A', 'trust', '-E', 'UTF8'], options)
  const port = await freePort()
  const child = spawn(
    program,
    ['-D', folder, '-h', '127.0.0.1', '-p', `${port}`, '-k', ''],
    options,
  )
  const quit = (): boolean => child.kill('SIGQUIT')
  process.on('exit', quit)
  const ended = once(child, 'exit')
  let log = ''
  child.stderr.on('data', (text) => (log = (log + text).slice(-4000)))
  await eventually(() => log.includes('ready to accept'), { what: 'the start of postgres' })
  return {
    address: `postgresql://bench@127.0.0.1:${port}/postgres`,
    pid: child.pid as number,
    stop: async () => {
      process.off('exit', quit)
      quit()
      await ended
    },
  }
}
