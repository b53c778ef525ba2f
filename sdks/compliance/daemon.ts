// An agent of `myelin up` that the cases stop, kill and start again. Programs reach it through a symbolic
// link, so a case decides when they find it, however long its start takes.

import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, rmSync, symlinkSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { eventually } from '@myelin/testkit'
import { environment } from './environment.ts'

const init = ['init', '--home=home', '--name=daemon', '--listen=/ip4/127.0.0.1/tcp/0']
const up = ['up', '--set=mesh.isOn=true']

export class Daemon implements AsyncDisposable {
  /** The socket of the agent. */
  readonly socket: string
  /** The link to it. */
  readonly link: string
  readonly #folder: string
  #process: ChildProcess | undefined

  constructor(folder: string) {
    this.#folder = join(folder, 'daemon')
    this.socket = join(this.#folder, 'home/door.sock')
    this.link = join(folder, 'daemon.sock')
    mkdirSync(this.#folder)
  }

  /** Does a command of the cases; README.md lists them. */
  async run(command: string): Promise<void> {
    if (command === 'stop') return await this.#end('SIGTERM')
    if (command === 'kill') return await this.#end('SIGKILL')
    assert.match(command, /^start(?:-unlinked)?$/)
    if (this.#process === undefined) await this.#start()
    if (command === 'start' && !existsSync(this.link)) symlinkSync(this.socket, this.link)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#end('SIGKILL')
  }

  async #start(): Promise<void> {
    if (!existsSync(join(this.#folder, 'home')))
      assert.deepEqual(await once(this.#spawn(init), 'exit'), [0, null])
    this.#process = this.#spawn(up)
    await eventually(() => isListening(this.socket))
  }

  #spawn(command: readonly string[]): ChildProcess {
    const [program = '', ...words] = environment.MYELIN_COMMAND.split(' ')
    return spawn(program, [...words, ...command], {
      cwd: this.#folder,
      env: { ...process.env, HOME: this.#folder },
      stdio: 'ignore',
    })
  }

  async #end(signal: NodeJS.Signals): Promise<void> {
    const running = this.#process
    this.#process = undefined
    rmSync(this.link, { force: true })
    if (running?.kill(signal)) await once(running, 'exit')
  }
}

async function isListening(path: string): Promise<boolean> {
  const socket = connect(path)
  const isConnected = await once(socket, 'connect').catch(() => false)
  socket.destroy()
  return isConnected !== false
}
