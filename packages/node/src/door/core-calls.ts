// Calls that only the door has, for members of an agent that no frame and no other call reaches.

import type { DoorRights } from '@myelin/door'
import { AccessChecks, forbidden } from '@myelin/door'
import { mailPriorities, type SendOptions } from '@myelin/fabric'
import { controlTextBytesMax, type DoorCaller, peerFault, quoted } from '@myelin/feature'
import { type Check, checks, isFeatureType } from '@myelin/wire'
import type { NodeAgent } from '../agent/node-agent.ts'
import type { ParameterChecks } from '../control/control-lines.ts'
import { mailCalls } from '../control/control-mail.ts'
import type { CallParts } from '../control/control-parts.ts'
import { anyAgent } from '../control/control-targets.ts'
import { ownSchemas } from '../control/own-schemas.ts'
import { Targets } from './targets.ts'

type Parts = Pick<CallParts, 'agent' | 'clock' | 'signal'> & { readonly rights: DoorRights }

export interface CoreCall {
  readonly caller: DoorCaller
  readonly schema: ParameterChecks
  /** Takes parameters that have passed the schema. */
  run(params: never, parts: Parts): unknown
}

const text = checks.text(controlTextBytesMax)
const bytes: Check<Uint8Array> = {
  expects: 'bytes',
  isOptional: false,
  accepts: (value) => value instanceof Uint8Array,
}

/** All but `type-add` concern every peer and type, so a program with limits has none of them. */
export const coreCalls: Readonly<Record<string, CoreCall>> = {
  health: { caller: 'whole', schema: {}, run: (_params, { agent }) => agent.health() },
  'dead-letters': {
    caller: 'whole',
    schema: ownSchemas['dead-letters'],
    run: mailCalls['dead-letters'],
  },
  'dead-letter-end': { caller: 'whole', schema: ownSchemas['dead-letter-end'], run: endDeadLetter },
  broadcast: {
    caller: 'whole',
    schema: {
      type: text,
      payload: bytes,
      priority: checks.optional(checks.oneOf(...mailPriorities)),
    },
    run: broadcast,
  },
  disconnect: { caller: 'whole', schema: { agent: text }, run: disconnect },
  'type-add': { caller: 'any', schema: { type: text }, run: addType },
}

/** Reviving a mail sends or delivers it again, which a program may not do with that of a feature. */
function endDeadLetter(params: { number: number; isRevived: boolean }, parts: Parts): unknown {
  const { agent, rights } = parts
  const [letter] = agent.mail.box.deadLetters(Math.max(0, params.number - 1), 1)
  const isOfFeature =
    letter?.number === params.number && isFeatureType(agent.types, letter.mail.type)
  if (isOfFeature && !rights.isOwner) throw forbidden('change the dead letter of a feature')
  return mailCalls['dead-letter-end'](params, parts)
}

function broadcast(
  { priority, ...parcel }: { type: string; payload: Uint8Array } & Pick<SendOptions, 'priority'>,
  parts: Parts,
): ReturnType<NodeAgent['broadcast']> {
  const { agent, signal } = parts
  return agent.broadcast(parcel.type, checksOf(parts).decode(parcel), { priority, signal })
}

async function disconnect(params: { agent: string }, { agent }: Parts): Promise<object> {
  const id = anyAgent(agent, params.agent)
  if (id === undefined)
    throw peerFault(`no agent is called ${quoted(params.agent)}; use its agent id`)
  await agent.disconnect(id)
  return {}
}

/** It does what a `listen` does first, under the same right. */
function addType({ type }: { type: string }, parts: Parts): object {
  checksOf(parts).register(type)
  return {}
}

function checksOf({ agent, rights }: Parts): AccessChecks {
  return new AccessChecks({ agent, rights, targets: new Targets(agent) })
}
