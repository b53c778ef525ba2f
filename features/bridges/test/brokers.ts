// Brokers on loopback, for the tests of bridges.

import { spawn } from 'node:child_process'
import { connect } from 'node:net'
import { eventually } from '@myelin/testkit'

/** Starts a broker and waits until its port answers. */
export async function startBroker(
  command: string,
  words: readonly string[],
  port: number,
): Promise<AsyncDisposable> {
  await using opened = new AsyncDisposableStack()
  const child = spawn(command, words, { stdio: 'ignore' })
  const exit = new Promise((done) => child.once('exit', done))
  opened.defer(async () => {
    child.kill('SIGKILL')
    await exit
  })
  const answers = () =>
    new Promise<boolean>((done) => {
      const socket = connect(port, '127.0.0.1', () => done(true))
      socket.once('connect', () => socket.destroy()).once('error', () => done(false))
    })
  await eventually(() => answers())
  return opened.move()
}
