// What the rule of hiding means for mail, and the hiding paths that receipts and dead letters keep.

import type { Hiding } from '@myelin/connections'
import type { AgentId } from '@myelin/identity'
import type { PathRequest } from './path-choice.ts'
import { type MailPathName, type MailStore, mailPathNames } from './ports.ts'

const answerPrefix = 'answer/'
const deadPrefix = 'dead-way/'

/** Whether a path hides who writes to whom. */
export function hides(path: PathRequest | undefined): path is MailPathName {
  return path === 'mix' || path === 'onion' || path === 'circuit'
}

/** The path that mail takes if it asks for `asked`, and the preferences for its recipient say `usual`. */
export function ruledPath(
  hiding: Hiding | undefined,
  to: AgentId,
  asked: PathRequest,
  usual: MailPathName | undefined,
): PathRequest {
  // Every other carrier would learn the id of the domain, which is its address.
  if (hiding?.routeTo(to) === 'dark') return asked === 'circuit' ? asked : 'direct'
  if (hides(asked)) return asked
  if (hides(usual)) return usual
  // No preference names the route while the first one is being built.
  if (hiding?.routeTo(to) === 'onion') return 'circuit'
  // An agent outside the mesh has no mixes. A session at least shows its name to no carrier.
  return hiding?.wantsMixes(to) ? 'direct' : asked
}

/** Stores the path of receipts, by the agent that gets them. */
export function keepAnswerPath(
  store: Pick<MailStore, 'note'>,
  to: AgentId,
  path: MailPathName,
): void {
  if (hides(path)) store.note(answerPrefix + to, path)
}

export function keptAnswerPaths(store: Pick<MailStore, 'notes'>): [AgentId, MailPathName][] {
  return keptPaths(store, answerPrefix) as [AgentId, MailPathName][]
}

/** The same for dead letters, by their numbers. */
export function keepDeadPath(
  store: Pick<MailStore, 'note'>,
  number: number,
  path: MailPathName | undefined,
): void {
  store.note(deadPrefix + number, path)
}

export function keptDeadPaths(store: Pick<MailStore, 'notes'>): [number, MailPathName][] {
  return keptPaths(store, deadPrefix).map(([number, path]) => [Number(number), path])
}

function keptPaths(store: Pick<MailStore, 'notes'>, prefix: string): [string, MailPathName][] {
  return [...store.notes(prefix)].flatMap(([key, text]) => {
    const path = pathOf(text)
    return path === undefined ? [] : [[key.slice(prefix.length), path]]
  })
}

export function pathOf(text: string): MailPathName | undefined {
  return mailPathNames.find((name) => name === text)
}
