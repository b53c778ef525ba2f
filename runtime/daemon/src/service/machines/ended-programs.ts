// Programs without a home that have ended. Their keys have ended with them, so they never come back.

import type { NodeAgent } from '@myelin/agent'
import { coreOf, counted } from '@myelin/agent'
import { RecentMap } from '@myelin/base'
import type { ViewAction, ViewBlock, ViewRow } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { lastContactOf, linkTo, type MachineReport, machineReports } from './machine-report.ts'

const rowsMax = 20
/** As many as an agent has contacts. */
const forgottenMax = 4096

export class EndedPrograms {
  readonly #agent: NodeAgent
  /** The mesh and discovery go on naming a member for a while. */
  readonly #forgotten = new RecentMap<AgentId, true>(forgottenMax)

  constructor(agent: NodeAgent) {
    this.#agent = agent
  }

  /** All machines and programs, without the forgotten ones. */
  reports(): MachineReport[] {
    return machineReports(this.#agent).filter(
      ({ id, session }) => session !== undefined || !this.#forgotten.peek(id),
    )
  }

  /** Forgets those of these programs that have ended. Returns a text for the person. */
  async forget(ids: readonly string[]): Promise<string> {
    const { trust, peerMemory: memory } = coreOf(this.#agent)
    const ended = this.reports().filter(({ id, hasEnded }) => hasEnded && ids.includes(id))
    for (const { id } of ended) {
      this.#forgotten.set(id, true)
      if (trust.get(id)?.source === 'token') await trust.remove(id)
      else trust.unlend(id)
      await memory.forget(id)
    }
    return `This agent has forgotten ${counted(ended.length, 'program')}.`
  }
}

/** The latest ones come first. */
export function endedBlocks(ended: readonly MachineReport[]): ViewBlock[] {
  if (ended.length === 0) return []
  const more = ended.length > rowsMax ? ` The latest ${rowsMax} of ${ended.length} are shown.` : ''
  return [
    {
      id: 'ended',
      title: 'Ended programs',
      kind: 'table',
      columns: ['Program', 'Last contact', 'Version', 'Roles'],
      rows: latestOf(ended).map(rowOf),
      note: `They had no home, so each start of them has a new key.${more}`,
    },
  ]
}

/** It names the programs that the page lists, so it forgets none that the person has not seen. */
export function forgetAllActions(all: readonly MachineReport[]): ViewAction[] {
  const ended = latestOf(all)
  if (ended.length === 0) return []
  const about = counted(ended.length, 'program')
  return [
    {
      name: 'forget',
      given: { ids: ended.map(({ id }) => id).join(' ') },
      label: `Forget ${counted(ended.length, 'ended program')}`,
      kind: 'destructive',
      about,
      confirm: `Forget ${about}`,
    },
  ]
}

function latestOf(ended: readonly MachineReport[]): MachineReport[] {
  return ended.toSorted((a, b) => (b.heardMs ?? 0) - (a.heardMs ?? 0)).slice(0, rowsMax)
}

function rowOf(program: MachineReport): ViewRow {
  const { id, name, version = '', roles } = program
  return {
    key: id,
    cells: [linkTo(program), lastContactOf(program), version, roles.join(', ')],
    actions: [
      {
        name: 'forget',
        given: { ids: id },
        label: 'Forget',
        kind: 'destructive',
        about: name,
        confirm: 'Forget it',
      },
    ],
  }
}
