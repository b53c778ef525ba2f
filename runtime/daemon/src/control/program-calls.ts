// The implementation of `doorMethods`.

import type { NodeAgent } from '@myelin/agent'
import { redactAddresses } from '@myelin/base'
import { AccessChecks, type DoorMethodTypes, DoorRights, forbidden } from '@myelin/door'
import type { SendOptions } from '@myelin/fabric'
import type { MethodCalls } from '@myelin/feature'
import { peerFault, quoted } from '@myelin/feature'
import type { DeadLetter } from '@myelin/mail'
import { isFeatureType } from '@myelin/wire'
import { commandMembers } from '../programs/command-programs.ts'
import { mailCalls } from './control-mail.ts'
import type { CallParts } from './control-parts.ts'
import { anyAgent } from './control-targets.ts'
import { Targets } from './program-targets.ts'

const ownersRights = new DoorRights('owner')

export const programCalls: MethodCalls<DoorMethodTypes, CallParts> = {
  health: (_params, { agent }) => agent.health(),
  'dead-letters': listDeadLetters,
  'dead-letter-end': endDeadLetter,
  'dead-letter-read': readDeadLetters,
  broadcast,
  connect: async ({ agent: written }, parts) => {
    const { agent, name, roles } = await parts.agent.connect(checksOf(parts).target(written), {
      signal: parts.signal,
    })
    return { agent, name, roles }
  },
  disconnect,
  'type-add': addType,
}

/** What the handler of a feature has thrown may quote its mail, which only the owner reads. */
async function listDeadLetters(
  params: DoorMethodTypes['dead-letters']['params'],
  parts: CallParts,
): Promise<DoorMethodTypes['dead-letters']['result']> {
  const { letters, count } = await mailCalls['dead-letters'](params, parts)
  const isHidden = (type: string) =>
    parts.rights?.isOwner === false && isFeatureType(parts.agent.types, type)
  const shown = letters.map((one) => (isHidden(one.type) ? { ...one, detail: undefined } : one))
  return { letters: shown, count }
}

async function* readDeadLetters(
  { after, limit }: DoorMethodTypes['dead-letter-read']['params'],
  { agent, rights = ownersRights }: CallParts,
): AsyncGenerator<DeadLetter> {
  for (const letter of agent.mail.box.deadLetters(after, limit))
    if (rights.isOwner) yield letter
    else if (!isFeatureType(agent.types, letter.mail.type))
      yield { ...letter, reason: redactAddresses(letter.reason) }
}

/** Reviving a mail sends or delivers it again, which a program may not do with that of a feature. */
function endDeadLetter(
  params: { number: number; isRevived: boolean },
  parts: CallParts,
): ReturnType<(typeof mailCalls)['dead-letter-end']> {
  const { agent, rights = ownersRights } = parts
  if (rights.isOwner) return mailCalls['dead-letter-end'](params, parts)
  const [letter] = agent.mail.box.deadLetters(Math.max(0, params.number - 1), 1)
  const isOfFeature =
    letter?.number === params.number && isFeatureType(agent.types, letter.mail.type)
  if (isOfFeature) throw forbidden('change the dead letter of a feature')
  return mailCalls['dead-letter-end'](params, parts)
}

function broadcast(
  { priority, ...parcel }: { type: string; payload: Uint8Array } & Pick<SendOptions, 'priority'>,
  parts: CallParts,
): ReturnType<NodeAgent['broadcast']> {
  const { agent, sender = commandMembers(agent), signal } = parts
  return sender.broadcast(parcel.type, checksOf(parts).decode(parcel), { priority, signal })
}

async function disconnect(params: { agent: string }, { agent }: CallParts): Promise<object> {
  const id = anyAgent(agent, params.agent)
  if (id === undefined)
    throw peerFault(`no agent is called ${quoted(params.agent)}; use its agent id`)
  await agent.disconnect(id)
  return {}
}

/** It does what a `listen` does first, under the same right. */
function addType({ type }: { type: string }, parts: CallParts): object {
  checksOf(parts).register(type)
  return {}
}

function checksOf({ agent, rights = ownersRights }: CallParts): AccessChecks {
  return new AccessChecks({ agent, rights, targets: new Targets(agent) })
}
