// Questions about the records of stored shares. Pure.

import { isDeepStrictEqual } from 'node:util'
import type { AgentId } from '@myelin/identity'
import { inputError } from '../../errors.ts'
import type { Plan } from '../share-plans.ts'
import type { Found, ShareRecord } from './share-records.ts'

/** A forward that names no port keeps the one that it has. */
export function withEarlierPort(plan: Plan, all: ReadonlyMap<string, Found>): Plan {
  if (plan.method !== 'share-forward' || plan.terms.port !== 0) return plan
  const { peer, name } = plan.terms
  for (const one of all.values())
    if ('terms' in one && one.terms.peer === peer && one.terms.name === name)
      return { ...plan, terms: { peer, name, port: one.terms.port ?? 0 } }
  return plan
}

export function peersOf({ terms: { peer, peers = [] } }: ShareRecord): AgentId[] {
  return (peer === undefined ? peers : [peer]) as AgentId[]
}

/** Whether two records differ only in what a running share can change. */
export function isSameTarget(one: ShareRecord, other: ShareRecord): boolean {
  const changeable = { peers: [], roles: [], description: '', connectionsMax: 0 }
  // The process of a stage learns its callers when it starts.
  const open = one.method === 'share-stage' ? {} : changeable
  const fixed = (record: ShareRecord): unknown =>
    JSON.parse(JSON.stringify({ ...record, terms: { ...record.terms, ...open } }))
  return isDeepStrictEqual(fixed(one), fixed(other))
}

/** The kind can be left out if only one share has the name. */
export function titleIn(all: ReadonlyMap<string, Found>, written: string): string {
  const found = [...all.keys()].filter((one) => one === written || one.endsWith(`/${written}`))
  if (found.length > 1)
    throw inputError(`several shares have this name; write ${found.join(' or ')}`)
  if (found[0] !== undefined) return found[0]
  throw inputError('no stored share has this name; "myelin share list" shows them')
}
