// What the list of shares and the page of one share both say.

import { type Cell, type Phrase, plainReason, type Tone, type ViewAddress } from '@myelin/feature'
import { roleText } from '../../names.ts'
import { isForward, type ShareEntry } from './share-entries.ts'
import type { ViewHost } from './share-users.ts'

const namesMax = 4
const kinds: Readonly<Record<string, string>> = {
  mcp: 'Tool server',
  port: 'Port',
  files: 'Folder',
  stage: 'Stage',
  forward: 'Forward',
}
const tones: Readonly<Record<ShareEntry['state'], Tone>> = {
  running: 'good',
  starting: 'active',
  paused: 'quiet',
  stopped: 'warning',
  waiting: 'bad',
  damaged: 'bad',
}

/** A stored share that does not run can have the title of one that a command shares. */
export function addressOf({ title, isStored }: ShareEntry): Required<Pick<ViewAddress, 'path'>> {
  return { path: [isStored ? 'stored' : 'temporary', ...title.split('/')] }
}

export function whatOf(host: ViewHost, entry: ShareEntry): Cell {
  const { title, target, peers } = entry
  const kind = kinds[title.slice(0, title.indexOf('/'))] ?? ''
  if (target === undefined) return kind
  if (isForward(entry))
    return `${kind} to the port ${target} of ${peers.map((id) => host.nameOf(id)).join()}`
  const [, folder, quota] = /^(.*), up to (\d+) bytes$/s.exec(target) ?? []
  if (folder === undefined) return [`${kind}: `, { text: target, isCode: true }]
  return [`${kind}: `, { text: folder, isCode: true }, ', up to ', { bytes: Number(quota) }]
}

export function stateOf({ state, failure }: ShareEntry): Phrase {
  if (failure !== undefined) return { badge: 'failing', tone: 'warning' }
  return { badge: state, tone: tones[state] }
}

export function troubleOf(
  { nameOf }: ViewHost,
  { state, problem, failure }: ShareEntry,
): string | undefined {
  if (failure !== undefined)
    return `The last connection has failed: ${plainReason(failure, nameOf)}`
  if (state === 'stopped') return 'Stored shares run only in an agent that a command has started.'
  return problem && `It does not run: ${plainReason(problem, nameOf)}`
}

export function useOf({ state, connections, usedMs, isStage }: ShareEntry): Cell {
  if (isStage && state === 'running') return 'see "Stages"'
  if (connections > 0)
    return `${connections} open ${connections === 1 ? 'connection' : 'connections'}`
  if (usedMs !== undefined) return ['last opened ', { atMs: usedMs }]
  return state === 'running' ? 'not used yet' : 'none'
}

export function ruleOf(host: ViewHost, entry: ShareEntry): string {
  if (entry.state === 'damaged') return 'unknown'
  if (isForward(entry)) return 'every program on this machine'
  const roles = entry.roles.map(roleText)
  return listed([...roles, ...entry.peers.map((id) => host.nameOf(id))])
}

export function listed(names: readonly string[]): string {
  const more = names.length > namesMax ? ` and ${names.length - namesMax} more` : ''
  return names.slice(0, namesMax).join(', ') + more || 'nobody'
}
