// examples/chat with the packed package: Vite and the server on this machine, and the reviewer on another.

import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import { Networks } from '@myelin/fixtures/networks/namespaces'
import type { Installation } from '@myelin/fixtures/samples/installation'
import { python } from '@myelin/fixtures/samples/python'
import { mcpPrograms } from '@myelin/fixtures/shares/mcp-programs'
import { Program } from '../../faults/deploys/program.ts'
import { chatLibraries } from './libraries.ts'

export class ChatSite implements AsyncDisposable {
  readonly server: Program
  readonly #vite: Program
  #reviewer: Program | undefined
  readonly #networks = new Networks('lan')
  readonly #far = [
    'ip',
    'netns',
    'exec',
    this.#networks.machine('far', { lan: '10.0.0.2' }).namespace,
  ]
  readonly #cwd: string
  readonly #env: Readonly<Record<string, string>>
  readonly #logs: string

  constructor({ folder: cwd, environment }: Installation, logs: string) {
    const PYTHONPATH = environment.PYTHONPATH + delimiter + mcpPrograms.python
    this.#cwd = cwd
    this.#env = { ...environment, HOME: cwd, PYTHONPATH }
    this.#logs = logs
    cpSync(join(import.meta.dirname, '../../../examples/chat'), cwd, { recursive: true })
    for (const name of chatLibraries.names) {
      const link = join(cwd, 'node_modules', name)
      mkdirSync(dirname(link), { recursive: true })
      symlinkSync(join(chatLibraries.modules, name), link)
    }
    this.server = this.#program('server', process.execPath, 'server.js')
    this.#vite = this.#program('vite', process.execPath, 'node_modules/vite/bin/vite.js')
  }

  async start(): Promise<void> {
    const { namespace } = this.#networks.switch
    this.run(...`ip link add lan type veth peer name site netns ${namespace}`.split(' '))
    this.#networks.switch.run('ip', ['link', 'set', 'site', 'master', 'lan', 'up'])
    for (const line of ['address add 10.0.0.1/24 dev lan', 'link set lo up', 'link set lan up'])
      this.run('ip', ...line.split(' '))
    await Promise.all([this.server.start().printed(/serving/), this.#vite.start().printed(/5173/)])
    const token = this.run('myelin', 'invite', '--role', 'worker', '--home', 'site').trim()
    this.#reviewer = this.#program('reviewer', ...this.#far, python, 'reviewer.py', token).start()
  }

  /** The lines that a program has printed in all its runs, and that begin with the text. */
  lines(name: 'server' | 'reviewer', start: string): string[] {
    const log = readFileSync(join(this.#logs, `${name}.log`), { encoding: 'utf8', flag: 'a+' })
    return log.split('\n').filter((line) => line.startsWith(start))
  }

  /** Drops the packets of the pages' connections from now on, as a router does that has forgotten them. */
  forgetConnections(): void {
    const open = this.run('ss', '-Htn', 'state', 'established', 'sport', '=', ':4682')
    const ports = [...open.matchAll(/:4682\s+\S+:(\d+)/g)].map(([, port]) => port).join()
    const rules = `tcp sport { ${ports} } drop; tcp dport { ${ports} } drop;`
    this.run(
      'nft',
      `table ip forgotten { chain in { type filter hook input priority 0; ${rules} }; }`,
    )
  }

  run(...[program = '', ...words]: string[]): string {
    const options = { cwd: this.#cwd, env: this.#env, encoding: 'utf8', stdio: 'pipe' } as const
    return execFileSync(program, words, options)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.server, this.#vite, this.#reviewer].map((one) => one?.close()))
    await this.#networks[Symbol.asyncDispose]()
  }

  #program(name: string, ...words: string[]): Program {
    const log = join(this.#logs, `${name}.log`)
    return new Program({ name, words, cwd: this.#cwd, env: this.#env, log })
  }
}
