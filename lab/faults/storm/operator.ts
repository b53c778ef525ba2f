// The operator of a storm, who has only the command and what it prints. In the worst of weather it upgrades machines one at a
// time, backs up running agents, restores lost machines, and replaces the spare by a new one while the old one goes on listening.

import { appendFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { AgentId } from '@myelin/identity'
import type { SeededRandom } from '@myelin/testkit'
import { commandsIn, followRestore } from './advice.ts'
import type { Myelin } from './authority.ts'
import { authorOf, keptKinds, type Pending } from './ledger.ts'
import type { Machine } from './machine.ts'
import { pendingIn } from './pending.ts'
import { notYetMs, roles, sharedName } from './scene.ts'
import type { Stage } from './stage.ts'

/** How long it goes on trying one thing once the weather is calm. */
const patienceMs = 240_000
const callMs = 75_000
const againMs = 1000
/** A round takes about a minute, and none begins that would end long after the storm. */
const roundMs = 70_000
const restMs = [10_000, 60_000] as const
/** How long a spare that only the elder has removed can still hear the others. */
const listenMs = 8000

export interface Spare {
  readonly machine: Machine
  readonly agent: AgentId
}

interface Backup {
  readonly backup: string
  readonly backupMs: number
  /** Removed since. */
  readonly removed: Spare
}

export class Operator {
  readonly counts = {
    upgrade: 0,
    backup: 0,
    restore: 0,
    removal: 0,
    /** Removed spares that had been calling the private domain. */
    revokedCaller: 0,
    replacement: 0,
  }
  readonly faults: string[] = []
  readonly #stage: Stage
  readonly #random: SeededRandom

  constructor(stage: Stage, random: SeededRandom) {
    this.#stage = stage
    this.#random = random
  }

  /** Starts the agents, and lets them use each feature in good weather. Resolves to the first spare, unless there is only mail. */
  async meet(): Promise<Spare | undefined> {
    const { machines, ledger, scene } = this.#stage
    for (const machine of machines) machine.begin(0)
    if (scene.isMailOnly) return void (await Promise.all(machines.map((one) => one.ready())))
    const spare = await this.#addSpare()
    await this.#welcomed(spare)
    await this.#called(spare)
    for (const kind of keptKinds)
      await this.#until(`there is a ${kind}`, () =>
        ledger.rows('did').some((row) => row.kind === kind),
      )
    return spare
  }

  /** Does each thing at least once, however long that takes. */
  async work(first: Spare): Promise<void> {
    const tasks = [this.#upgrade(), this.#rounds(first)]
    await Promise.all(
      tasks.map((task) => task.catch((error: Error) => this.faults.push(error.message))),
    )
  }

  /** Spread over the first half of the storm. */
  async #upgrade(): Promise<void> {
    const { scene, programs, hasReleased, ledger } = this.#stage
    if (!hasReleased) return
    for (const [index, name] of roles.old.entries()) {
      const share = (index + 1) / roles.old.length / 2
      await sleep(Math.max(0, scene.startMs + (scene.calmMs - scene.startMs) * share - Date.now()))
      await this.#until(`${name} has stored something with the released version`, () =>
        ledger.rows('did').some(({ item }) => item.startsWith(`${name}.`)),
      )
      const machine = this.#stage.machine(name)
      if (machine.programs === programs) continue
      await machine.whileDown(() => {
        machine.programs = programs
      })
      this.#note(`upgraded ${name}`)
      this.counts.upgrade += 1
      await machine.ready()
    }
  }

  /** The removal lies between the backup and the loss, so that the restore undoes it. */
  async #rounds(first: Spare): Promise<void> {
    const { scene, folder, ledger } = this.#stage
    let spare = first
    for (let round = 0; round === 0 || Date.now() + roundMs < scene.calmMs; round += 1) {
      await this.#welcomed(spare)
      if (await this.#called(spare)) this.counts.revokedCaller += 1
      const machine = this.#stage.machine(roles.unlucky[round % roles.unlucky.length] as string)
      const backup = join(folder, `backup-${round}`)
      const backupMs = await this.#backUp(machine, backup)
      const old = spare
      await this.#remove(old)
      await this.#noteRefused(old)
      spare = await this.#addSpare()
      this.counts.replacement += 1
      await this.#restore(machine, { backup, backupMs, removed: old })
      rmSync(backup, { recursive: true })
      const leftMs = Math.max(listenMs, scene.calmMs - roundMs - Date.now())
      await sleep(Math.min(leftMs, this.#random.between(...restMs)))
      await old.machine.end()
      await this.#noteRefused(old)
      for (const isDead of [false, true])
        for (const one of await this.#pendingAt(old.machine, isDead))
          ledger.add('stranded', { ...one, at: old.machine.name })
    }
    await this.#welcomed(spare)
  }

  #addSpare(): Promise<Spare> {
    return this.#insist('enrol a spare', () => this.#stage.addSpare())
  }

  /** A spare that has heard nothing would prove nothing by its silence after the removal. */
  async #welcomed({ machine: { name } }: Spare): Promise<void> {
    const { ledger } = this.#stage
    for (const kind of ['value', 'entry', 'note', 'letter'])
      await this.#until(`${name} has heard a ${kind}`, () =>
        ledger.rows('heard').some((row) => row.by === name && row.kind === kind),
      )
  }

  /** Whether it gets through to the private domain soon. Routes are the first thing that bad weather breaks. */
  async #called({ machine: { name } }: Spare): Promise<boolean> {
    const { ledger } = this.#stage
    for (const endMs = Date.now() + callMs; Date.now() < endMs; await sleep(againMs)) {
      const calls = ledger.rows('did').filter(({ kind }) => kind === 'call')
      if (calls.some(({ item }) => item.startsWith(`${name}.`))) return true
    }
    return false
  }

  /** Resolves to the time at which the backup began. */
  async #backUp(machine: Machine, backup: string): Promise<number> {
    const backupMs = await this.#insist(`back up ${machine.name}`, async () => {
      await machine.ready()
      const beganMs = Date.now()
      this.#note(await machine.myelin('backup', backup))
      return beganMs
    })
    this.counts.backup += 1
    return backupMs
  }

  /** First at the elder alone, whose items the others must then keep from it. */
  async #remove(spare: Spare): Promise<void> {
    const { ledger, machines } = this.#stage
    const { name } = spare.machine
    ledger.add('leaving', { name })
    const removeAt = async (machine: Machine) => {
      await this.#shutOut(spare, machine)
      ledger.add('removed', { name, at: machine.name, ms: Date.now() })
    }
    await removeAt(this.#stage.machine(roles.elder))
    await sleep(listenMs)
    await Promise.all(machines.filter((one) => one.name !== roles.elder).map(removeAt))
    this.counts.removal += 1
  }

  async #shutOut({ agent, machine: { name } }: Spare, machine: Machine): Promise<void> {
    const myelin = this.#at(machine)
    await this.#insist(`remove ${name} at ${machine.name}`, async () => {
      const printed = await myelin('trust', 'remove', agent, '--json')
      const { remaining = [], unchecked = [] } = JSON.parse(printed) as {
        remaining?: readonly { command?: string; at?: string; note?: string }[]
        unchecked?: readonly unknown[]
      }
      // The elder may end all parts, and has done so before the others are asked.
      if (machine.name !== roles.elder) return
      for (const { command = '', at, note = '' } of remaining) {
        const others = this.#stage.scene.agents.filter((one) => one.name !== machine.name)
        const other = this.#stage.machine(this.#random.pick(others).name)
        const run = note.includes('at another member') ? this.#at(other) : myelin
        for (const words of at === undefined ? commandsIn(command) : []) await run(...words)
      }
      if (unchecked.length > 0) throw new Error(printed)
    })
    if (machine.name === roles.host)
      await this.#insisting(machine)('dark', 'revoke', sharedName, name)
  }

  async #restore(machine: Machine, made: Backup): Promise<void> {
    const { ledger, myelin, scene } = this.#stage
    const { name, home } = machine
    let [printed, lostMs] = ['', 0]
    await machine.whileDown(async () => {
      lostMs = Date.now()
      ledger.add('losses', { name, backupMs: made.backupMs, lostMs })
      const pending = await this.#pendingAt(machine)
      rmSync(home, { recursive: true })
      // A new machine gets the current version, whichever made the backup.
      machine.programs = this.#stage.programs
      printed = await myelin('restore', made.backup, '--to', home)
      this.#note(printed)
      const saved = new Set((await this.#pendingAt(machine)).map((one) => JSON.stringify(one)))
      // A restored agent has no keys for the frames of a group.
      for (const one of pending)
        if (one.kind === 'note' || !saved.has(JSON.stringify(one)))
          ledger.add('stranded', { ...one, at: name })
      // Before it starts, or it would let in whom it has forgotten to refuse.
      if (printed.includes('myelin trust'))
        this.#note(await myelin('trust', 'remove', made.removed.agent, '--home', home))
    })
    const isHost = name === roles.host
    const keys = ledger.rows('revoked').filter(({ ms = 0 }) => isHost && ms > made.backupMs)
    await followRestore(printed, {
      myelin: this.#insisting(machine),
      elder: this.#insisting(this.#stage.machine(roles.elder)),
      agent: scene.agents.find((one) => one.name === name)?.agent ?? '',
      enrol: () => this.#insist(`enrol ${name}`, () => this.#enrol(machine)),
      revokedCallers: isHost ? [made.removed.machine.name] : [],
      revokedKeys: keys.map(({ item }) => item),
    })
    for (const book of ['counting', 'joined'] as const)
      await this.#until(`the restored ${name} is ${book}`, () =>
        ledger.rows(book).some((row) => row.name === name && row.ms > lostMs),
      )
    this.counts.restore += 1
  }

  /** The token comes last, because an error quotes the first words of a command. */
  async #enrol(machine: Machine): Promise<void> {
    await machine.ready()
    const token = await this.#stage.authority.token(machine.name)
    this.#note(await machine.myelin('enrol', '--timeout-ms', '20000', token))
  }

  /** A removal refuses what was still unread. Files that are being written may need a second look. */
  async #noteRefused(spare: Spare): Promise<void> {
    const { machines, ledger } = this.#stage
    for (const machine of machines) {
      const { name: at } = machine
      const refused = await this.#insist(`read ${at}`, () => this.#pendingAt(machine, true))
      for (const one of refused)
        if (authorOf(one.item) === spare.machine.name) ledger.add('stranded', { ...one, at })
    }
  }

  #pendingAt(machine: Machine, isDead = false): Promise<Pending[]> {
    const { scene, ledger } = this.#stage
    return pendingIn(machine, [...scene.agents, ...ledger.rows('spares')], isDead)
  }

  /** Repeats a command until it succeeds. What it revokes may be gone already. */
  #insisting(machine: Machine): Myelin {
    return (...words) =>
      this.#insist(`${words.join(' ')} at ${machine.name}`, () =>
        this.#at(machine)(...words).catch((error: Error) => {
          if (/has no key for this domain|there is no such key/.test(error.message)) return ''
          throw error
        }),
      )
  }

  /** The command at a machine, with what it prints kept in the log. */
  #at(machine: Machine): Myelin {
    return async (...words) => {
      const printed = await machine.myelin(...words)
      const isSecret = words[0] === 'htx' || words[0] === 'dark'
      this.#note(`${machine.name}$ myelin ${words.join(' ')}\n${isSecret ? '' : printed}`)
      return printed
    }
  }

  async #until(what: string, holds: () => boolean): Promise<void> {
    await this.#insist(`see that ${what}`, async () => {
      if (!holds()) throw new Error('not yet')
    })
  }

  async #insist<Value>(what: string, step: () => Promise<Value>): Promise<Value> {
    const { calmMs } = this.#stage.scene
    const endMs = Math.max(Date.now(), calmMs === notYetMs ? 0 : calmMs) + patienceMs
    for (let last = ''; ; await sleep(againMs)) {
      try {
        return await step()
      } catch (cause) {
        const fault = `the operator cannot ${what}: ${(cause as Error).message}`
        if (Date.now() > endMs) throw new Error(fault, { cause })
        if (fault !== last) this.#note(fault)
        last = fault
      }
    }
  }

  #note(text: string): void {
    const line = `${new Date().toISOString()} ${text.trimEnd()}\n`
    appendFileSync(join(this.#stage.folder, 'operator.log'), line)
  }
}
