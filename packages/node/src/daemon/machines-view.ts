// The view "Machines" of the dashboard: a list, a page for each machine, and their actions.

import { type Clock, describeError, withDeadline } from '@myelin/base'
import { type DashboardView, parameterFault } from '@myelin/feature'
import type { NodeAgent } from '../agent/node-agent.ts'
import { EndedPrograms } from './machines/ended-programs.ts'
import { machineList } from './machines/machine-list.ts'
import { machinePage } from './machines/machine-page.ts'
import {
  type MachineReport,
  machineReports,
  plainReason,
  roundTripText,
} from './machines/machine-report.ts'
import { TripProbes } from './machines/trip-probes.ts'

const actionMs = 15_000

export function machinesView(agent: NodeAgent, clock: Clock): DashboardView {
  const probes = new TripProbes(clock)
  const programs = new EndedPrograms(agent)
  const find = (id: string | undefined) => programs.reports().find((one) => one.id === id)
  return {
    isUsed: () => agent.trust.list().length > 0 || machineReports(agent).length > 0,
    async page({ path: [id, ...rest], query }) {
      if (id === undefined) return machineList(agent, query, { probes, known: programs.reports() })
      const machine = rest.length === 0 ? find(id) : undefined
      if (machine === undefined) return undefined
      probes.refresh([machine])
      return machinePage(agent, machine)
    },
    async act(name, given) {
      if (name === 'forget') return await programs.forget(given.id)
      const machine = find(given.id)
      if (machine === undefined) throw parameterFault('this agent does not know that machine')
      const limit = { clock, timeoutMs: actionMs, what: 'the machine' }
      return await withDeadline(perform(agent, name, machine), limit).catch((error: unknown) => {
        // The error of a dial names the address, which may hold a key.
        throw parameterFault(plainReason(describeError(error)))
      })
    },
  }
}

async function perform(agent: NodeAgent, action: string, machine: MachineReport): Promise<string> {
  const { id, name } = machine
  if (action === 'ping') return `${name} has answered in ${roundTripText(await agent.ping(id))}.`
  if (action !== 'connect') throw new Error(`there is no action "${action}"`)
  await agent.connect(id)
  return `${name} is connected.`
}
