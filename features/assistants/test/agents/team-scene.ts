// Machines of several owners in one process, each with one assistant.

import type { TestContext } from 'node:test'
import type { Assistant, MachineOwner, MachineTeam } from '@myelin/assistants'
import type { Store } from '@myelin/base'
import { memoryStore, systemRandom } from '@myelin/base/system'
import { openAgent } from '@myelin/fixtures/assistants/assistants-scene'
import { MeshKey } from '@myelin/identity'
import type { CreateAgentOptions, NodeAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'

export interface TeamMachine {
  readonly agent: NodeAgent
  readonly coder: Assistant
  readonly team: MachineTeam
  readonly human: MachineOwner
  readonly name: string
  /** The mesh key of its owner. */
  readonly key: string
  readonly settings: CreateAgentOptions & { readonly listen: string[] }
}

/** The mesh key of a new owner. */
export function newOwner(): string {
  using key = MeshKey.generate(systemRandom)
  return key.toText()
}

export async function openMachine(
  t: TestContext,
  name: string,
  key: string,
  options: CreateAgentOptions = {},
): Promise<TeamMachine> {
  const place: { store?: Store } = options.home === undefined ? { store: memoryStore() } : {}
  const settings = {
    name,
    mesh: { isOn: true, admission: 'accept', key },
    ...place,
    ...options,
  } as const
  const agent = await openAgent(t, settings)
  const coder = await agent.assistants.join({ name: 'coder', client: 'claude', project: 'shop' })
  const [team, human] = [await agent.assistants.team(), await agent.assistants.human()]
  const listen = agent.addresses.flatMap((one) => /^\/memory\/[^/]+/.exec(one) ?? [])
  return { agent, coder, team, human, name, key, settings: { ...settings, listen } }
}

/** The same machine after a restart. */
export async function reopen(t: TestContext, { agent, name, key, settings }: TeamMachine) {
  await agent.close({ drainMs: 0 })
  return await openMachine(t, name, key, settings)
}

/** Another machine of the same owner, which has called the first. */
export async function addMachine(
  t: TestContext,
  name: string,
  first: TeamMachine,
  options: CreateAgentOptions = {},
) {
  const machine = await openMachine(t, name, first.key, options)
  await machine.agent.connect(first.agent.addresses[0] ?? '')
  await sees(first, machine)
  return machine
}

/** Returns the key of the guest's owner. */
export async function invite(host: TeamMachine, guest: TeamMachine) {
  await guest.team.join((await host.team.invite()).token)
  return (await guest.team.list()).own.id
}

/** Resolves when the assistants of two machines see each other as present. */
export async function sees(one: TeamMachine, other: TeamMachine): Promise<void> {
  const isSeen = async (at: TeamMachine, { coder }: TeamMachine) =>
    (await at.coder.who()).some(({ id, presence }) => id === coder.id && presence !== 'away')
  await eventually(async () => (await isSeen(one, other)) && (await isSeen(other, one)))
}

/** Resolves when a machine neither trusts nor lists another. */
export async function shutsOut(at: TeamMachine, { agent, coder }: TeamMachine): Promise<void> {
  await eventually(
    async () =>
      at.agent.trust.get(agent.id) === undefined &&
      !at.agent.peers().some((peer) => peer.agent === agent.id) &&
      !(await at.coder.who()).some(({ id }) => id === coder.id),
  )
}

/** Sends a letter, and returns it as the reader gets it. */
export async function write(from: TeamMachine, to: TeamMachine): Promise<string> {
  const { id } = await from.coder.send({ to: `coder@${to.name}`, text: 'Hello.' })
  await eventually(async () => (await to.coder.inbox()).letters.some((one) => one.id === id))
  return (await to.coder.read([id]))[0]?.framed ?? ''
}
