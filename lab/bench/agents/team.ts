// The processes of one contender in one row: a sender, its receivers and, for NATS, the server. They
// stay for all rounds and rest while another contender has its turn.

import { type ChildProcess, spawn } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { Host, Hosts } from '../peers/host.ts'
import { processorUsOf } from '../peers/processor-time.ts'
import { startServer } from '../rivals/nats.ts'
import type { Terms } from './client.ts'
import type { Orders } from './side.ts'
import { isStored, type Traffic } from './traffic.ts'

export interface Figures {
  /** Messages that each receiver has got and checked, from the first call until the last arrival. */
  readonly perSecond: number
  /** For one message, in all processes. */
  readonly processorUs: number
  /** The median time of a call that is alone and waits for an answer. */
  readonly callUs: number
}

export interface Team extends AsyncDisposable {
  turn(durationMs: number): Promise<Figures>
}

export interface Stage {
  readonly hosts: Hosts
  /** All contenders keep their files below it, so they use the same disk. */
  readonly folder: string
  readonly traffic: Traffic
}

export interface Entrant extends Pick<Terms, 'product' | 'isTuned'> {
  /** More settings for JetStream. */
  readonly jetStream?: string
}

/** A turn that takes longer than this hangs. */
const answerMsMax = 60_000

export async function openTeam(entrant: Entrant, stage: Stage): Promise<Team> {
  const { hosts, traffic } = stage
  const { product, isTuned, jetStream = '' } = entrant
  await using opened = new AsyncDisposableStack()
  const folder = mkdtempSync(join(stage.folder, `${product}-`))
  opened.defer(() => rmSync(folder, { recursive: true, force: true }))
  const store = `jetstream {\nstore_dir: ${JSON.stringify(folder)}\n${jetStream}\n}\n`
  const settings = isStored(traffic) ? store : ''
  const broker = product === 'nats' ? await startServer(settings, hosts.far) : undefined
  opened.defer(async () => await broker?.stop())
  const start = (host: Host) => opened.use(new Side(product, host, stage.folder))
  const sender = start(hosts.near)
  const receivers = Array.from({ length: traffic.receivers ?? 1 }, () => start(hosts.far))
  const shared = { product, isTuned, traffic, host: hosts.near.address, broker: broker?.address }
  const termsOf = (name: string): Terms => ({ ...shared, folder: join(folder, name) })
  const invitations = await sender.ask('openSender', termsOf('sender'))
  const joining = receivers.map((receiver, i) =>
    receiver.ask('openReceiver', termsOf(`receiver-${i}`), invitations[i] ?? ''),
  )
  await sender.ask('ready', await Promise.all(joining))
  const processorUs = async () => {
    const own = await Promise.all([sender, ...receivers].map((side) => side.ask('processorUs')))
    return own.reduce((sum, one) => sum + one, broker ? processorUsOf(broker.pid) : 0)
  }
  let sentBefore = 0
  const turn = async (durationMs: number): Promise<Figures> => {
    const usedBeforeUs = await processorUs()
    const startMs = performance.now()
    const { sent, callUs } = await sender.ask('run', durationMs)
    await Promise.all(receivers.map((receiver) => receiver.ask('requireAll', sent)))
    const seconds = (performance.now() - startMs) / 1000
    const count = sent - sentBefore
    sentBefore = sent
    const usedUs = (await processorUs()) - usedBeforeUs
    return { perSecond: count / seconds, processorUs: usedUs / count, callUs }
  }
  const kept = opened.move()
  return { turn, [Symbol.asyncDispose]: () => kept.disposeAsync() }
}

interface Answer {
  readonly value?: unknown
  readonly failure?: string
}

/** A process of side.ts. It takes one order at a time. */
class Side implements AsyncDisposable {
  readonly #product: string
  readonly #child: ChildProcess
  readonly #ended: Promise<Answer>

  constructor(product: string, host: Host, folder: string) {
    const words = ['--conditions=@myelin/source', join(import.meta.dirname, 'side.ts')]
    // The cache only shortens the start.
    const env = { ...process.env, NODE_COMPILE_CACHE: join(folder, 'compiled') }
    const [program, all] = host.command(process.execPath, words)
    // Its standard output is our standard error, because ours carries the result.
    const child = spawn(program, all, { env, stdio: ['ignore', 2, 2, 'ipc'] })
    this.#product = product
    this.#child = child
    this.#ended = new Promise((resolve) => {
      child.once('exit', (code) => resolve({ failure: `a process has ended with ${code}` }))
      child.on('error', ({ message }) => resolve({ failure: message }))
    })
  }

  async ask<Name extends keyof Orders>(
    name: Name,
    ...words: Parameters<Orders[Name]>
  ): Promise<Awaited<ReturnType<Orders[Name]>>> {
    const { promise, resolve } = Promise.withResolvers<Answer>()
    const timer = setTimeout(resolve, answerMsMax, { failure: `no answer to ${name}` })
    this.#child.once('message', resolve)
    this.#child.send([name, ...words])
    const { value, failure } = await Promise.race([promise, this.#ended])
    clearTimeout(timer)
    if (failure !== undefined) throw new Error(`${this.#product}: ${failure}`)
    return value as Awaited<ReturnType<Orders[Name]>>
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const timer = setTimeout(() => this.#child.kill('SIGKILL'), 2_000)
    if (this.#child.connected) this.#child.disconnect()
    await this.#ended
    clearTimeout(timer)
  }
}
