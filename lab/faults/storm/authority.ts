// The certificate authority of a storm: the commands that a person would type, and `myelin ca serve`, which is killed too.

import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync } from 'node:fs'
import { join } from 'node:path'
import { answers } from '@myelin/fixtures/servers/servers'
import { freePort, runTool } from '@myelin/testkit'

/** So short that agents renew every minute or so: certificates begin five minutes before they are made. */
const lifetime = '6m'

/** The command, as one types it. Throws where it fails. */
export type Myelin = (...words: readonly string[]) => Promise<string>

export function myelinIn(program: string): Myelin {
  return async (...words) => {
    const { code, stdout, stderr } = await runTool(process.execPath, [program, ...words])
    if (code === 0) return stdout
    throw new Error(`myelin ${words.slice(0, 3).join(' ')} exits with ${code}: ${stderr || stdout}`)
  }
}

export class StormAuthority {
  readonly home: string
  readonly #myelin: Myelin
  readonly #program: string
  readonly #ports: readonly [http: number, https: number]
  #child: ChildProcess | undefined

  private constructor(folder: string, program: string, ports: readonly [number, number]) {
    this.home = join(folder, 'authority')
    this.#program = program
    this.#myelin = myelinIn(program)
    this.#ports = ports
  }

  static async open(folder: string, program: string): Promise<StormAuthority> {
    const authority = new StormAuthority(folder, program, [await freePort(), await freePort()])
    const at = ['--ca', authority.home]
    const url = `http://127.0.0.1:${authority.#ports[0]}`
    await authority.#myelin('ca', 'init', '--url', url, ...at)
    await authority.#myelin('ca', 'intermediate', 'storm', ...at)
    await authority.start()
    return authority
  }

  /** Resolves when it answers. */
  async start(): Promise<void> {
    const [http, https] = this.#ports.map((port) => `127.0.0.1:${port}`)
    const words = ['ca', 'serve', '--ca', this.home, '--http', http, '--https', https] as string[]
    const log = openSync(`${this.home}.log`, 'a')
    this.#child = spawn(process.execPath, [this.#program, ...words], {
      stdio: ['ignore', log, log],
    })
    closeSync(log)
    while (!(await answers(this.#ports[1]))) {
      if (this.#child.exitCode !== null)
        throw new Error(`the authority ended; see ${this.home}.log`)
      await new Promise((resolve) => setTimeout(resolve, 50))
    }
  }

  async kill(): Promise<void> {
    const child = this.#child
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return
    const gone = once(child, 'exit')
    child.kill('SIGKILL')
    await gone
  }

  /** A join token for one certificate. */
  async token(name: string): Promise<string> {
    const at = ['--at', `https://127.0.0.1:${this.#ports[1]}`, '--ca', this.home]
    const words = ['ca', 'token', name, '--can', 'all', '--lifetime', lifetime, ...at, '--json']
    return (JSON.parse(await this.#myelin(...words)) as { token: string }).token
  }

  async revoke(name: string): Promise<void> {
    await this.#myelin('ca', 'revoke', name, '--reason', 'keyCompromise', '--ca', this.home)
  }

  /** How many certificates came after the first one of an agent. */
  async renewed(): Promise<number> {
    const shown = await this.#myelin('ca', 'show', '--json', '--limit', '100000', '--ca', this.home)
    const { certificates } = JSON.parse(shown) as { certificates: readonly { subject: string }[] }
    return certificates.length - new Set(certificates.map(({ subject }) => subject)).size
  }
}
