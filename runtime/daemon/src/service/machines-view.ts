// The view "Machines" of the dashboard: a list, a page for each machine, and their actions.

import type { NodeAgent } from '@myelin/agent'
import { describeError, withDeadline } from '@myelin/base'
import { type DashboardView, parameterFault, plainReason } from '@myelin/feature'
import type { CallParts, ControlParts } from '../control/control-parts.ts'
import { callControlMethod } from '../control/method-table.ts'
import { PeerNames } from '../control/peer-names.ts'
import { EndedPrograms } from './machines/ended-programs.ts'
import { Invitations } from './machines/invitations.ts'
import { machineList } from './machines/machine-list.ts'
import { machinePage, removedPage } from './machines/machine-page.ts'
import { type MachineReport, machineReports, roundTripText } from './machines/machine-report.ts'
import { TripProbes } from './machines/trip-probes.ts'

const actionMs = 15_000

export function machinesView(control: ControlParts): DashboardView {
  const { agent, clock } = control
  const parts = { ...control, signal: new AbortController().signal }
  const probes = new TripProbes(clock)
  const programs = new EndedPrograms(agent)
  const invitations = new Invitations(parts)
  const find = (id: string | undefined) => programs.reports().find((one) => one.id === id)
  return {
    // An agent that listens can invite its first machine here.
    isUsed: () =>
      agent.addresses.length + agent.trust.list().length > 0 || machineReports(agent).length > 0,
    async page({ path: [id, ...rest], query }) {
      if (id === undefined)
        return machineList(agent, query, { probes, invitations, known: programs.reports() })
      const machine = rest.length === 0 ? find(id) : undefined
      if (machine === undefined) return rest.length === 0 ? removedPage(agent, id) : undefined
      probes.refresh([machine])
      return machinePage(agent, machine)
    },
    async act(name, given) {
      if (name === 'invite') return await invitations.create()
      if (name === 'withdraw') return await invitations.withdraw(given.invitation ?? '')
      if (name === 'forget') return await programs.forget(given.ids?.split(' ') ?? [])
      const machine = find(given.id)
      if (machine === undefined) throw parameterFault('this agent does not know that machine')
      if (name === 'remove') return await remove(parts, machine)
      const limit = { clock, timeoutMs: actionMs, what: 'the machine' }
      return await withDeadline(reach(agent, name, machine), limit).catch((error: unknown) => {
        // The error of a dial names the address, which may hold a key.
        throw parameterFault(plainReason(describeError(error), new PeerNames(agent).nameOf))
      })
    },
  }
}

async function reach(agent: NodeAgent, action: string, machine: MachineReport): Promise<string> {
  const { id, name } = machine
  if (action === 'ping')
    return `${name} has answered in ${roundTripText(await agent.sessions.ping(id))}.`
  if (action !== 'connect') throw new Error(`there is no action "${action}"`)
  await agent.connect(id)
  return `${name} is connected.`
}

/** Does what `myelin trust remove` does, and says what that has left. */
async function remove(parts: CallParts, { id, name }: MachineReport): Promise<string> {
  const outcome = await callControlMethod('trust-remove', { agent: id }, parts)
  const { isConfigured, ended = [], remaining = [], unchecked = [] } = outcome
  const kinds = (all: readonly { readonly kind: string }[]) =>
    [...new Set(all.map(({ kind }) => kind))].join(', ')
  return [
    `${name} is removed and blocked.`,
    ended.length > 0 &&
      `That has ended its part in: ${ended.map(({ kind, note }) => (note ? `${kind} (${note})` : kind)).join(', ')}.`,
    isConfigured && 'Take it out of the setting "peers", too.',
    remaining.length > 0 && `It still has a part in: ${kinds(remaining)}.`,
    unchecked.length > 0 && `These could not be checked: ${kinds(unchecked)}.`,
    remaining.length + unchecked.length > 0 && `For details, run: myelin trust remove ${id}`,
  ]
    .filter(Boolean)
    .join(' ')
}
