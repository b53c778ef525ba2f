// Three servers, each in a network namespace of its own on one bridge, and what can happen to them.

import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync } from 'node:fs'
import { join } from 'node:path'
import { eventually } from '@myelin/testkit'
import type { Standing, Store } from './stores.ts'

const hosts = ['10.9.0.11', '10.9.0.12', '10.9.0.13']
const agentsHost = '10.9.0.1'
const recoveryMsMax = 120_000

/** Each returns what ends it. */
export const mishaps = {
  killed: async (server: Server) => {
    await server.kill()
    return () => server.start()
  },
  frozen: (server: Server) => {
    server.signal('SIGSTOP')
    return () => server.signal('SIGCONT')
  },
  'cut off from the servers': (server: Server) => server.cut(hosts),
  'cut off from the agents': (server: Server) => server.cut([agentsHost]),
  'cut off from all': (server: Server) => server.cut([...hosts, agentsHost]),
} as const satisfies Record<string, (server: Server) => Promise<() => void> | (() => void)>

export interface ServersOptions {
  readonly store: Store
  readonly program: string
  readonly folder: string
  /** Undefined leaves it to the agents. */
  readonly replicas: number | undefined
}

export interface Servers extends AsyncDisposable {
  readonly store: Store
  readonly all: readonly Server[]
  readonly version: string
  /** The address for an agent, which begins with another server for each. */
  url(agent: number): string
  /** Resolves when all three have caught up. */
  whole(): Promise<readonly Standing[]>
}

export async function startServers(options: ServersOptions): Promise<Servers> {
  const { store, program } = options
  // The names of namespaces are files, which must not outlive this run.
  execFileSync('mount', ['-t', 'tmpfs', 'tmpfs', '/run'])
  for (const line of ['link set lo up', 'link add trial type bridge', 'link set trial up']) ip(line)
  ip(`address add ${agentsHost}/24 dev trial`)
  const all = hosts.map((host, i) => new Server(host, `server${i}`, options))
  const standings = async () => {
    const found = await Promise.all(hosts.map((host) => store.standing(host))).catch(() => [])
    const isLed = found.filter(({ leadsValues }) => leadsValues).length <= 1
    return found.length > 0 && isLed && found.every(({ isWell }) => isWell) ? found : undefined
  }
  const whole = () =>
    eventually(standings, {
      what: 'the servers to catch up',
      withinMs: recoveryMsMax,
      everyMs: 100,
    })
  for (const server of all) server.start()
  await whole()
  if (options.replicas) await store.prepare?.(hosts[0] as string, options.replicas)
  const turned = (by: number) => hosts.map((_, i) => `${hosts[(i + by) % 3]}:${store.port}`)
  return {
    store,
    all,
    whole,
    version: execFileSync(program, ['--version'], { encoding: 'utf8' }).split('\n')[0] ?? program,
    url: (agent) => `${store.scheme}://${turned(agent).join(',')}`,
    [Symbol.asyncDispose]: async () => void (await Promise.all(all.map((one) => one.kill()))),
  }
}

export class Server {
  readonly #host: string
  readonly #namespace: string
  readonly #options: ServersOptions
  #child: ChildProcess | undefined

  constructor(host: string, namespace: string, options: ServersOptions) {
    this.#host = host
    this.#namespace = namespace
    this.#options = options
    ip(`netns add ${namespace}`)
    ip(`link add ${namespace} type veth peer name trial netns ${namespace}`)
    ip(`link set ${namespace} master trial up`)
    for (const line of [`address add ${host}/24 dev trial`, 'link set trial up', 'link set lo up'])
      ip(`-n ${namespace} ${line}`)
    process.once('exit', () => this.signal('SIGKILL'))
  }

  start(): void {
    const { store, program, folder } = this.#options
    const log = openSync(join(folder, `${this.#host}.log`), 'a')
    const words = [program, ...store.words(this.#host, hosts, folder)]
    this.#child = spawn('ip', [...this.#inside, ...words], { stdio: ['ignore', log, log] })
    closeSync(log)
  }

  async kill(): Promise<void> {
    const child = this.#child
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return
    child.kill('SIGKILL')
    await once(child, 'exit')
  }

  signal(signal: NodeJS.Signals): void {
    this.#child?.kill(signal)
  }

  /** Drops all packets from and to these hosts without a word. Returns what ends that. */
  cut(from: readonly string[]): () => void {
    const others = `{ ${from.filter((host) => host !== this.#host).join(', ')} }`
    const chain = (hook: string, side: string) =>
      `chain ${hook} { type filter hook ${hook} priority 0; ip ${side} ${others} drop; }`
    const nft = (input: string) => void execFileSync('ip', [...this.#inside, 'nft', input])
    nft(`table ip cut { ${chain('input', 'saddr')}; ${chain('output', 'daddr')}; }`)
    return () => nft('delete table ip cut')
  }

  get #inside(): readonly string[] {
    return ['netns', 'exec', this.#namespace]
  }
}

function ip(line: string): void {
  execFileSync('ip', line.split(' '))
}
