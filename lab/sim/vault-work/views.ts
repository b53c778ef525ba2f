// What programs see of a copy, and the check that all members see the same.

import { VaultError } from '@myelin/vault'
import type { Checking } from './checking.ts'
import { textOf } from './ledger.ts'
import { allKeys, carrier } from './steps.ts'
import type { Member } from './team.ts'

export interface Entry {
  readonly value: unknown
  readonly updates: readonly string[]
}

/** Undefined if the copy lacks something of it. */
export function entryAt({ vault }: Member, key: string): Entry | undefined {
  try {
    return { value: vault.get(key), updates: vault.updates(key).map(textOf).sort() }
  } catch (error) {
    if (error instanceof VaultError && error.code === 'VAULT_UNKNOWN') return undefined
    throw error
  }
}

/** `lost` has the keys that need a value which every member has cleaned. */
export async function requireEqual(
  members: readonly Member[],
  { must, lost }: Checking & { readonly lost: ReadonlySet<string> },
): Promise<void> {
  const readers = members.filter(({ at }) => at !== carrier)
  const same = (what: string, among: readonly Member[], view: (member: Member) => unknown) => {
    const views = among.map((member) => JSON.stringify(view(member)))
    const shown = views.map((one, i) => `${among[i]?.at} has ${one}`).join(', ')
    must(new Set(views).size <= 1, `${what} differ: ${shown}`)
  }
  same('owners', members, ({ vault }) => vault.owners().toSorted())
  same('members', members, ({ vault }) => [...vault.members()].sort())
  const keys = allKeys.filter((key) => !lost.has(key))
  for (const key of keys) same(`entries of ${key}`, readers, (member) => entryAt(member, key))
  for (const member of readers) {
    const { vault, at } = member
    const isExcused = vault.lack === 'values' && lost.size > 0
    must(vault.lack === undefined || isExcused, `a copy lacks ${vault.lack}: at ${at}`)
    const followed = followedAt(member)
    const listed = vault.keys()
    for (const key of keys) {
      const entry = entryAt(member, key)
      const isThere = entry?.value !== undefined || entry?.updates.length !== 0
      must(listed.includes(key) === isThere, `keys differs from get: ${key} at ${at}`)
      const [is, should] = [followed.get(key) ?? { updates: [] }, entry].map((one) =>
        JSON.stringify(one),
      )
      must(
        is === should,
        `a reader of changes ends elsewhere: ${key} at ${at} is ${is}, not ${should}`,
      )
    }
  }
  for (const { vault, at } of members) {
    const { damaged, areEntriesWhole } = await vault.check()
    const unexcused = damaged.filter(({ valuesOf }) => valuesOf === undefined || lost.size === 0)
    must(unexcused.length === 0, `check finds damage: at ${at}`)
    must(areEntriesWhole || damaged.length > 0, `check finds wrong entries: at ${at}`)
  }
}

function followedAt({ changes }: Member): ReadonlyMap<string, Entry> {
  const known = new Map<string, Entry>()
  for (const { kind, key, value } of changes) {
    const { value: before, updates = [] } = known.get(key) ?? {}
    if (kind === 'reset') known.clear()
    else if (kind === 'delete') known.delete(key)
    else if (kind === 'append')
      known.set(key, { value: before, updates: [...updates, textOf(value as Uint8Array)].sort() })
    else known.set(key, { value, updates: kind === 'set' ? [] : updates })
  }
  return known
}
