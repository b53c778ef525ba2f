// Programs without a home that have ended. Their keys have ended with them, so they never come back.

import { RecentMap } from '@myelin/base'
import type { ViewAction, ViewBlock, ViewRow } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import type { NodeAgent } from '../../agent/node-agent.ts'
import { coreOf } from '../../control/known-machines.ts'
import { counted } from '../../health/health-lines.ts'
import { linkTo, type MachineReport, machineReports } from './machine-report.ts'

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

  /** Forgets one ended program, or all of them. Returns a text for the person. */
  async forget(only: string | undefined): Promise<string> {
    const { trust, memory } = coreOf(this.#agent)
    const ended = this.reports().filter(({ id, hasEnded }) => hasEnded && (only ?? id) === id)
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
  const latest = ended.toSorted((a, b) => (b.contact.endedMs ?? 0) - (a.contact.endedMs ?? 0))
  const more = ended.length > rowsMax ? ` The latest ${rowsMax} of ${ended.length} are shown.` : ''
  return [
    {
      id: 'ended',
      title: 'Ended programs',
      kind: 'table',
      columns: ['Program', 'Last contact', 'Version', 'Roles'],
      rows: latest.slice(0, rowsMax).map(rowOf),
      note: `They had no home, so each start of them has a new key.${more}`,
    },
  ]
}

export function forgetAllActions(ended: readonly MachineReport[]): ViewAction[] {
  if (ended.length === 0) return []
  const about = counted(ended.length, 'program')
  return [
    {
      name: 'forget',
      given: {},
      label: 'Forget ended programs',
      about,
      confirm: `Forget ${about}`,
    },
  ]
}

function rowOf(program: MachineReport): ViewRow {
  const { id, name, contact, version = '', roles } = program
  return {
    key: id,
    cells: [
      linkTo(program),
      contact.endedMs === undefined ? '' : { atMs: contact.endedMs },
      version,
      roles.join(', '),
    ],
    actions: [
      { name: 'forget', given: { id }, label: 'Forget', about: name, confirm: 'Forget it' },
    ],
  }
}
