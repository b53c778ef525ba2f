// A change that a member wants to make, in a form that is valid in any epoch. If its commit loses
// against another one, the change is made again on the epoch that has won, as far as it still makes
// sense.

import { hexDecode, hexEncode, utf8Decode, utf8Encode } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { ClientState } from 'ts-mls/clientState.js'
import type { KeyPackage } from 'ts-mls/keyPackage.js'
import type { Proposal } from 'ts-mls/proposal.js'
import { memberOf, membersOf } from '../member.ts'
import {
  amendCharter,
  type Charter,
  decodeCharter,
  encodeCharter,
  isSameCharter,
} from './charter.ts'
import { encodeKeyPackage, readMessage } from './mls-message.ts'

export type Change =
  /** The new members have agreed and sent the keys with which they are added. */
  | {
      readonly kind: 'add'
      readonly keyPackages: readonly KeyPackage[]
      /** False if it must not bring back an agent that was removed in the meantime. */
      readonly isPardon?: boolean
    }
  | { readonly kind: 'remove'; readonly agents: readonly AgentId[] }
  /**
   * `before` is the charter that the change was based on. Changes that earlier versions have stored
   * do not have it.
   */
  | { readonly kind: 'charter'; readonly charter: Partial<Charter>; readonly before?: Charter }
  /** New keys for this agent. An attacker who has the old ones cannot read any more. */
  | { readonly kind: 'update' }

/** Returns undefined if nothing is left to do. */
export function proposalsOf(change: Change, state: ClientState): Proposal[] | undefined {
  const members = [...membersOf(state.ratchetTree)]
  const isMember = (agent: AgentId) => members.some(([, member]) => member.agent === agent)
  if (change.kind === 'update') return []
  const found = decodeCharter(state.groupContext.extensions)
  if (!found.ok) return undefined
  const charter = found.value
  if (change.kind === 'charter') {
    const { before = charter, charter: wanted } = change
    return [charterProposal(amendCharter(charter, before, { ...before, ...wanted }), state)]
  }
  const self = members.find(([leaf]) => leaf === state.privatePath.leafIndex)?.[1].agent
  const isAdmin = self !== undefined && charter.admins.includes(self)
  if (change.kind === 'add') {
    const isBarred = (agent: AgentId) =>
      change.isPardon === false && charter.removed.includes(agent)
    const added = change.keyPackages.filter(({ leafNode }) => {
      const { agent } = memberOf(leafNode)
      return !isMember(agent) && !isBarred(agent)
    })
    if (added.length === 0) return undefined
    const agents = new Set(added.map(({ leafNode }) => memberOf(leafNode).agent))
    const removed = charter.removed.filter((agent) => !agents.has(agent))
    const isForgiven = isAdmin && removed.length < charter.removed.length
    return [
      ...added.map((keyPackage) => ({ proposalType: 'add' as const, add: { keyPackage } })),
      ...(isForgiven ? [charterProposal({ ...charter, removed }, state)] : []),
    ]
  }
  const proposals: Proposal[] = members
    .filter(([, { agent }]) => change.agents.includes(agent))
    .map(([removed]) => ({ proposalType: 'remove', remove: { removed } }))
  return proposals.length === 0 ? undefined : proposals
}

/** Whether a change that is made again would leave the charter as it is. */
export function isAmendedAlready(change: Change, today: Charter): boolean {
  if (change.kind !== 'charter') return false
  const { before = today, charter: wanted } = change
  return isSameCharter(today, amendCharter(today, before, { ...before, ...wanted }))
}

function charterProposal(charter: Charter, { groupContext }: ClientState): Proposal {
  const extensions = encodeCharter(charter, groupContext.extensions)
  return { proposalType: 'group_context_extensions', groupContextExtensions: { extensions } }
}

/**
 * Encodes a change for the store: key packages as MLS messages in hexadecimal, the rest unchanged.
 * `order` is its place among this agent's changes.
 */
export function encodeChange(change: Change, order: number): Uint8Array {
  const plain =
    change.kind === 'add'
      ? {
          ...change,
          keyPackages: change.keyPackages.map((one) => hexEncode(encodeKeyPackage(one))),
        }
      : change
  return utf8Encode(JSON.stringify({ ...plain, order }))
}

/** Throws if the record is damaged. */
export function decodeChange(bytes: Uint8Array): { change: Change; order: number } {
  const { order, ...rest } = JSON.parse(utf8Decode(bytes) ?? '') as { order: number }
  const plain = rest as Change & { keyPackages?: string[] }
  if (!['add', 'remove', 'charter', 'update'].includes(plain.kind)) throw new TypeError('no change')
  if (plain.kind !== 'add') return { change: plain, order }
  const keyPackages = (plain.keyPackages as string[]).flatMap((text) => {
    const message = readMessage(hexDecode(text) ?? new Uint8Array(0))
    return message?.wireformat === 'mls_key_package' ? [message.keyPackage] : []
  })
  return { change: { ...plain, keyPackages }, order }
}
