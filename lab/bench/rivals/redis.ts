// A redis-server of its own on a free loopback port, which syncs each write before it answers.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { synced } from '@myelin/fixtures/servers/servers'
import { freePort } from '@myelin/testkit'
import type { JetStreamServer } from './jetstream.ts'
import { findProgram } from './rivals.ts'

export async function startRedis(folder: string): Promise<JetStreamServer> {
  const program = findProgram('redis-server')
  if (program === undefined) throw new Error('there is no redis-server on the PATH')
  const port = await freePort()
  const place = ['--port', `${port}`, '--bind', '127.0.0.1', '--dir', folder, '--save', '']
  const child = spawn(program, [...place, ...synced])
  const kill = () => child.kill('SIGKILL')
  process.on('exit', kill)
  const ended = once(child, 'exit')
  await new Promise<void>((resolve, reject) => {
    createInterface({ input: child.stdout }).on(
      'line',
      (line) => line.includes('Ready to accept') && resolve(),
    )
    void ended.then(() => reject(new Error('redis-server has ended')))
  })
  const stop = async () => {
    process.off('exit', kill)
    kill()
    await ended
  }
  return { address: `redis://127.0.0.1:${port}`, pid: child.pid as number, stop }
}
