// The coordinators of a swarm on one machine: one process, or three of which one leads and the
// others stand by.

import { join } from 'node:path'
import { CliError, printable } from '@myelin/command'
import type { LeadershipEvent, SwarmEvent } from '../../rounds/events.ts'
import { Child, type ChildExit, reasonOf } from './child.ts'
import type { CoordinatorLine } from './events.ts'
import { listenAddresses, type SwarmTransport } from './transports.ts'

export interface CoordinatorProcessesParts {
  readonly folder: string
  readonly transport: SwarmTransport
  readonly count: number
  /** Join tokens that each coordinator makes. */
  readonly tokens: number
  /** Further words for each coordinator. */
  readonly words: readonly string[]
  note(text: string): void
  started(pid: number): void
  /** Called once, with the tokens of each worker: one of each coordinator. */
  ready(tokens: readonly string[]): void
  /** What a coordinator says about its workers and the training. */
  says(
    line: Exclude<CoordinatorLine, { event: 'swarm' }> | { event: 'swarm'; swarm: SwarmEvent },
  ): void
  failed(error: Error): void
}

interface Coordinator {
  readonly label: string
  readonly home: string
  listen: string
  child: Child | undefined
  readonly tokens: string[]
}

export class CoordinatorProcesses {
  readonly #parts: CoordinatorProcessesParts
  readonly #all: readonly Coordinator[]
  readonly #killed = new Set<number>()
  #leader: Coordinator | undefined
  #listening = 0
  #standbys = 0
  #isReady = false
  #isStopping = false
  /** How often a killed coordinator was started again. */
  restarts = 0
  /** How often another coordinator has taken over. */
  takeovers = 0

  constructor(parts: CoordinatorProcessesParts) {
    this.#parts = parts
    const { folder, transport, count } = parts
    this.#all = Array.from({ length: count }, (_, i) => {
      const name = count === 1 ? 'swarm' : `swarm-${i + 1}`
      return {
        label: count === 1 ? 'coordinator' : `coordinator ${i + 1}`,
        home: count === 1 ? folder : join(folder, name),
        listen: listenAddresses[transport](join(folder, `${name}.sock`)),
        child: undefined,
        tokens: [],
      }
    })
  }

  start(): void {
    const [first, ...others] = this.#all
    const standbys = others.length === 0 ? [] : ['--standbys', String(others.length)]
    if (first !== undefined) this.#start(first, { words: standbys })
  }

  /** Kills the one that leads. Returns its process id, or undefined if there is none. */
  kill(round: number): number | undefined {
    const { label, child } = this.#leader ?? this.#all[0] ?? {}
    if (child === undefined) return undefined
    const which = this.#all.length === 1 ? 'the coordinator' : label
    this.#parts.note(`killing ${which} (process ${child.pid}) in the middle of round ${round}`)
    this.#killed.add(child.pid)
    child.kill('SIGKILL')
    return child.pid
  }

  async stop(graceMs: number): Promise<void> {
    this.#isStopping = true
    await Promise.all(this.#all.map(({ child }) => child?.stop(graceMs)))
  }

  #start(
    one: Coordinator,
    {
      words = [],
      input = '',
      tokens = this.#parts.tokens,
    }: {
      readonly words?: readonly string[]
      readonly input?: string
      readonly tokens?: number
    },
  ): void {
    const own = ['--home', one.home, '--listen', one.listen, '--tokens', String(tokens), ...words]
    const child = new Child({
      words: ['swarm', 'coordinate', '--json', ...own, ...this.#parts.words],
      input,
      onLine: (line) => {
        if ('error' in line) {
          const reason = printable(line.error.message)
          this.#parts.failed(new CliError('CLI_SWARM', `the ${one.label} failed: ${reason}`))
        } else if (line.event !== 'joined' && line.event !== 'work' && line.event !== 'engine')
          this.#says(one, line)
      },
      onExit: (exit) => this.#left(one, child, exit),
    })
    one.child = child
    this.#parts.started(child.pid)
  }

  #says(one: Coordinator, line: CoordinatorLine): void {
    if (line.event === 'listening') this.#listens(one, line.addresses[0] ?? '')
    else if (line.event === 'token') one.tokens.push(line.token)
    else if (line.event === 'standby') this.#standbys += 1
    else if (line.event === 'standby-token') {
      const next = this.#all.find(({ child }) => child === undefined)
      if (next !== undefined) this.#start(next, { words: ['--join', '-'], input: line.token })
    } else if (line.event === 'swarm' && isLeadership(line.swarm)) this.#leads(one, line.swarm)
    else this.#parts.says(line as Parameters<CoordinatorProcessesParts['says']>[0])
    this.#checkReady()
  }

  #listens(one: Coordinator, address: string): void {
    // A restarted coordinator must have the same address, so that workers find it.
    one.listen = address.replace(/\/p2p\/[^/]+$/, '')
    this.#listening += 1
    const again = this.restarts > 0 ? ' again' : ''
    this.#parts.note(`${one.label} (process ${one.child?.pid}) listens${again} on ${one.listen}`)
  }

  #leads(one: Coordinator, { kind }: LeadershipEvent): void {
    if (kind !== 'leading') return
    const verb = this.#leader === undefined ? 'leads' : 'takes over'
    if (this.#leader !== undefined) this.takeovers += 1
    this.#leader = one
    this.#parts.note(`${one.label} (process ${one.child?.pid}) ${verb}`)
  }

  #checkReady(): void {
    const { count, tokens, ready } = this.#parts
    const hasTokens = this.#all.every((one) => one.tokens.length === tokens)
    const isWhole = this.#listening >= count && this.#standbys >= count - 1 && hasTokens
    if (this.#isReady || !isWhole) return
    this.#isReady = true
    const ofWorker = (i: number) => this.#all.map((one) => one.tokens[i]).join('\n')
    ready(Array.from({ length: tokens }, (_, i) => ofWorker(i)))
  }

  #left(one: Coordinator, child: Child, { code, signal, stderr }: ChildExit): void {
    if (one.child !== child) return
    one.child = undefined
    if (this.#isStopping) return
    if (this.#killed.has(child.pid)) {
      if (this.#all.length > 1) return
      this.restarts += 1
      this.#start(one, { tokens: 0 })
    } else if (code !== 0) {
      const how = `${signal ?? `code ${code}`}${reasonOf(stderr)}`
      this.#parts.failed(new CliError('CLI_SWARM', `the ${one.label} ended: ${how}`))
    }
  }
}

function isLeadership(event: SwarmEvent): event is LeadershipEvent {
  return event.kind === 'leading' || event.kind === 'standing-by'
}
