// What a storm needs before it begins: an authority, agents with certificates of it in homes of their own, a broker, and a
// machine for each agent.

import { execFile } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { Server } from '@myelin/fixtures/servers/servers'
import type { AgentId } from '@myelin/identity'
import { freePort } from '@myelin/testkit'
import { bundlePrograms } from '../../../scripts/bundle.ts'
import { type EngineName, engineServers } from '../outage/broker.ts'
import { type Myelin, myelinIn, StormAuthority } from './authority.ts'
import { canMount, SmallDisk } from './disk.ts'
import { Ledger } from './ledger.ts'
import { Machine } from './machine.ts'
import { bundleReleased, releasedCommit } from './released.ts'
import { notYetMs, roles, type StormActor, type StormScene, writeStorm } from './scene.ts'

const names = ['relay', 'agent-1', 'agent-2', 'agent-3', 'agent-4'] as const
const sources = {
  agent: 'lab/faults/storm/agent/main.ts',
  enrol: 'lab/faults/storm/agent/enrol.ts',
}

export interface StageOptions {
  /** Undefined if it follows the machine. */
  readonly pace: number | undefined
  readonly hasSnapshots: boolean
  readonly minutes: number
  readonly engine: EngineName
  readonly seed: string
  readonly isMailOnly: boolean
}

export class Stage {
  readonly folder: string
  readonly ledger: Ledger
  /** The folder with the programs of this tree. */
  readonly programs: string
  /** Whether some machines begin with the released version. */
  readonly hasReleased: boolean
  readonly myelin: Myelin
  readonly authority: StormAuthority
  readonly broker: Server
  readonly scene: StormScene
  /** Those of the relay and the agents. */
  readonly machines: readonly Machine[]
  readonly #spares: Machine[] = []

  private constructor(
    parts: Pick<
      Stage,
      'folder' | 'programs' | 'hasReleased' | 'authority' | 'broker' | 'scene' | 'machines'
    >,
  ) {
    this.folder = parts.folder
    this.ledger = new Ledger(parts.folder)
    this.programs = parts.programs
    this.hasReleased = parts.hasReleased
    this.myelin = myelinIn(join(parts.programs, 'main.mjs'))
    this.authority = parts.authority
    this.broker = parts.broker
    this.scene = parts.scene
    this.machines = parts.machines
  }

  static async set({ engine, isMailOnly, hasSnapshots, pace = 1 }: StageOptions): Promise<Stage> {
    const [programs, released] = await Promise.all([
      bundlePrograms(sources),
      isMailOnly ? undefined : bundleReleased(sources),
    ])
    if (released === undefined && !isMailOnly)
      console.log(`no upgrades: this clone lacks ${releasedCommit}`)
    const folder = mkdtempSync(join(tmpdir(), 'myelin-storm-'))
    const authority = await StormAuthority.open(folder, join(programs, 'main.mjs'))
    try {
      const machines = names.map((name) => {
        const place = join(folder, name)
        const disk = canMount() && name !== roles.elder ? new SmallDisk(place) : undefined
        const version = roles.old.includes(name) ? (released ?? programs) : programs
        return new Machine({ folder, name, home: join(place, 'home'), programs: version, disk })
      })
      const actors = machines.map(async (machine): Promise<StormActor> => {
        const { name, home } = machine
        const agent = await enrol(authority, machine)
        return {
          name,
          home,
          agent,
          port: name === 'relay' || !machine.isMortal ? await freePort() : 0,
        }
      })
      const [relay, ...agents] = (await Promise.all(actors)) as [StormActor, ...StormActor[]]
      const broker = await engineServers[engine]()
      const scene = {
        agents,
        relay,
        engine: broker.url,
        isMailOnly,
        hasSnapshots,
        pace,
        mailsDue: 0,
        startMs: notYetMs,
        calmMs: notYetMs,
      }
      writeStorm(folder, scene)
      const hasReleased = released !== undefined
      return new Stage({ folder, programs, hasReleased, authority, broker, scene, machines })
    } catch (error) {
      await authority.kill()
      throw error
    }
  }

  /** The storm begins now, and ends after so many minutes. */
  begin(minutes: number): void {
    const startMs = Date.now()
    this.change({ startMs, calmMs: startMs + minutes * 60_000 })
  }

  change(changes: Partial<StormScene>): void {
    writeStorm(this.folder, Object.assign(this.scene, changes))
  }

  machine(name: string): Machine {
    const found = this.machines.find((machine) => machine.name === name)
    if (found === undefined) throw new Error(`no machine is called ${name}`)
    return found
  }

  /** A new machine with a new identity, which runs. */
  async addSpare(): Promise<{ readonly machine: Machine; readonly agent: AgentId }> {
    const { folder, programs } = this
    const name = `spare-${this.ledger.rows('spares').length + 1}`
    const machine = new Machine({ folder, name, home: join(folder, name), programs })
    const agent = await enrol(this.authority, machine)
    this.#spares.push(machine)
    this.ledger.add('spares', { name, agent, home: machine.home })
    machine.begin(0)
    return { machine, agent }
  }

  /** No process is left. */
  async end(): Promise<void> {
    await Promise.all([...this.machines, ...this.#spares].map((machine) => machine.end()))
    await this.authority.kill()
    await this.broker[Symbol.asyncDispose]()
  }

  /** Small disks go with the storm: what is on them is kept for whoever looks for a fault. */
  clear(isWhole: boolean): void {
    for (const { disk } of this.machines) {
      if (disk === undefined) continue
      if (!isWhole) cpSync(disk.path, `${disk.path}-kept`, { recursive: true, filter: isFile })
      disk.remove()
    }
    if (isWhole) rmSync(this.folder, { recursive: true, force: true })
  }
}

async function enrol(authority: StormAuthority, machine: Machine): Promise<AgentId> {
  const { name, home, programs } = machine
  mkdirSync(home, { recursive: true })
  const env = { ...process.env, STORM_TOKEN: await authority.token(name) }
  const words = [join(programs, 'enrol.mjs'), name, home]
  const { stdout } = await promisify(execFile)(process.execPath, words, { env })
  return stdout.trim() as AgentId
}

/** No sockets. */
function isFile(path: string): boolean {
  const found = statSync(path, { throwIfNoEntry: false })
  return found?.isFile() === true || found?.isDirectory() === true
}
