// The processes of a trial: their homes, who has invited whom, and how each is killed and started again.

import { randomBytes } from 'node:crypto'
import { existsSync, watch, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Server } from '@myelin/fixtures/servers/servers'
import { createAgent, type NodeAgent } from '@myelin/node'
import { freePort } from '@myelin/testkit'
import { ActorProcess } from '../outage/actor-process.ts'
import type { Actor, Order, Scene } from './scene.ts'

/** In `sqlite` each submitter keeps its queue, and in `sqlite-at` a third agent does. */
export const stores = ['sqlite', 'sqlite-at', 'redis', 'nats'] as const
export type Store = (typeof stores)[number]

export interface SceneOptions {
  readonly folder: string
  readonly store: Store
  readonly broker: Server | undefined
  readonly leaseMs: number
}

const trusted = { roles: ['worker'], source: 'manual', addedMs: Date.now() } as const
const isWorker = ({ role }: Actor) => role === 'worker'
const pileMs = 100
const counts = { submitter: 2, worker: 3, auditor: 1 } as const

export async function setScene({ folder, store, broker, leaseMs }: SceneOptions): Promise<Scene> {
  await using opened = new AsyncDisposableStack()
  const hostRole = store === 'sqlite-at' ? 'keeper' : 'submitter'
  const actors: Actor[] = []
  const hosts: NodeAgent[] = []
  const cast = Object.entries({ keeper: hostRole === 'keeper' ? 1 : 0, ...counts })
  for (const [role, count] of cast as [Actor['role'], number][])
    for (let number = 1; number <= count; number += 1) {
      const name = `${role}-${number}`
      const home = join(folder, name)
      const listen = role === hostRole ? [`/ip4/127.0.0.1/tcp/${await freePort()}`] : []
      const agent = opened.use(await createAgent({ name, home, listen }))
      // At a broker, a reader accepts the results of those workers only that it trusts itself.
      for (const worker of role === 'auditor' ? actors.filter(isWorker) : [])
        await agent.trust.add({ ...trusted, agent: worker.agent, name: worker.name })
      if (role === hostRole) hosts.push(agent)
      else
        for (const host of hosts)
          await agent.join(await host.invite({ roles: ['member'] }), { roles: ['member'] })
      actors.push({ name, role, home, listen, agent: agent.id })
    }
  const keeper = actors.find(({ role }) => role === 'keeper')
  const keyFile = join(folder, 'jobs.key')
  writeFileSync(keyFile, randomBytes(32).toString('hex'), { mode: 0o600 })
  const place = broker ? { at: broker.url, keyFile } : keeper && { at: keeper.agent }
  const scene = { folder, actors, jobs: { ...place, leaseMs } }
  writeFileSync(sceneFile(folder), JSON.stringify(scene))
  return scene
}

const sceneFile = (folder: string) => join(folder, 'scene.json')

interface Body {
  start(): Promise<void>
  kill(): Promise<void>
}

/** A process, life after life. */
export class Mortal {
  readonly name: string
  readonly role: Actor['role']
  state: 'down' | 'starting' | 'up' | 'frozen' = 'down'
  /** Why it could not start. */
  failure: unknown
  readonly #body: Body
  #life = 0

  constructor({ name, role }: Pick<Actor, 'name' | 'role'>, body: Body) {
    this.name = name
    this.role = role
    this.#body = body
  }

  /** Does nothing if it is killed before the delay is over. */
  async start(delayMs = 0): Promise<void> {
    const life = this.#life
    await sleep(delayMs)
    if (life !== this.#life) return
    this.state = 'starting'
    try {
      await this.#body.start()
      if (life === this.#life) this.state = 'up'
    } catch (error) {
      if (life === this.#life) this.failure = error
    }
  }

  async kill(): Promise<void> {
    this.#life += 1
    this.state = 'down'
    await this.#body.kill()
  }
}

export type MortalActor = Mortal & {
  readonly process: ActorProcess<Order>
  /** Resolves as soon as it writes a large change to its queue, if it keeps one. */
  writing(): Promise<void>
}

export function mortalActor(
  actor: Actor,
  { program: file, folder, order }: { program: string; folder: string; order(): Order },
): MortalActor {
  const log = join(folder, `${actor.name}.errors`)
  const process = new ActorProcess<Order>({ file, args: [sceneFile(folder), actor.name], log })
  const start = () => {
    process.begin(order())
    return process.said('ready')
  }
  const writing = async () => {
    const log = join(actor.home, 'jobs.sqlite-wal')
    if (!existsSync(log)) return
    // Calls pile up meanwhile, so that many answers depend on one commit.
    await process.stand(pileMs)
    const { promise, resolve } = Promise.withResolvers<void>()
    const watcher = watch(log, () => resolve())
    await Promise.race([promise, sleep(pileMs)])
    watcher.close()
  }
  const mortal = new Mortal(actor, { start, kill: () => process.end() })
  return Object.assign(mortal, { process, writing })
}
