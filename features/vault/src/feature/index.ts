// Vaults as a feature of an agent.

import { type Feature, forwardTo, type Restoring, type StateCopiesCore } from '@myelin/feature'
import type { AnyReads } from '@myelin/feature/attached'
import type { Vaults } from './agent-vaults.ts'
import type { DoorVaults } from './attached/door-vault.ts'
import {
  invitationType,
  keyName,
  offersFolder,
  parcelType,
  questionType,
  restoredEnding,
  vaultsFolder,
} from './names.ts'
import type { VaultMethods } from './protocol.ts'

export type { VaultOffer } from './agent-vaults.ts'

const methods = [
  'ask',
  'check',
  'close',
  'create',
  'decline',
  'forget',
  'get',
  'join',
  'list',
  'offers',
  'open',
  'release',
  'resume',
  'unavailable',
] as const

export interface AgentVaults extends Pick<Vaults, (typeof methods)[number]> {}

export interface VaultMembers {
  /** Data that several agents share and change without a connection (docs/guides/state/crdt-vaults.md). */
  readonly vault: AgentVaults
}

interface Shape {
  readonly attached: { readonly members: VaultMembers }
  readonly common: { readonly vault: DoorVaults<AnyReads> }
  readonly methods: VaultMethods
  readonly core: StateCopiesCore
}

export const vaults: Feature<Vaults, Record<never, never>, Shape> = {
  name: 'vault',
  messageTypes: [parcelType, invitationType, questionType],
  stores: [
    { path: vaultsFolder, writers: 'own lock', save: 'copy', restore: 'catches up' },
    { path: offersFolder, writers: 'several', save: 'copy', restore: 'goes on' },
    { path: keyName, opensFeature: false, writers: 'several', save: 'copy', restore: 'goes on' },
  ],
  restore,
  migrate: async (host, found) => {
    if (found < 2) await (await import('./migrations/stored-offers.ts')).moveStoredOffers(host)
  },
  examine: async (_host, _environment, home) =>
    home === undefined ? [] : (await import('./stopped-vaults.ts')).examineVaults(home),
  attach: (host, slot) => {
    host.core.copySources.add(async () => {
      const running = await slot.openIfUsed()
      return running ? (await import('./locked-copies.ts')).lockedCopies(running, host) : []
    })
    return { members: { vault: forwardTo(slot, methods) } }
  },
  open: async (host) => (await import('./home-vaults.ts')).openHomeVaults(host),
  control: async () => (await import('./control.ts')).vaultControl,
  dashboard: {
    title: 'Vaults',
    tables: async (running, nameOf) =>
      (await import('./vault-tables.ts')).vaultTables(await running.list(), nameOf),
  },
  commandGroups: { vault: 'Replicated key-value stores (CRDTs) that work offline' },
  commands: {
    'vault create': async () => (await import('./commands/create.ts')).vaultCreate,
    'vault share': async () => (await import('./commands/share.ts')).vaultShare,
    'vault join': async () => (await import('./commands/join.ts')).vaultJoin,
    'vault list': async () => (await import('./commands/list.ts')).vaultList,
    'vault get': async () => (await import('./commands/get.ts')).vaultGet,
    'vault set': async () => (await import('./commands/set.ts')).vaultSet,
    'vault delete': async () => (await import('./commands/delete.ts')).vaultDelete,
    'vault add': async () => (await import('./commands/add.ts')).vaultAdd,
    'vault watch': async () => (await import('./commands/watch.ts')).vaultWatch,
    'vault history': async () => (await import('./commands/history.ts')).vaultHistory,
    'vault export': async () => (await import('./commands/export.ts')).vaultExport,
    'vault import': async () => (await import('./commands/import.ts')).vaultImport,
    'vault revoke': async () => (await import('./commands/revoke.ts')).vaultRevoke,
    'vault prove': async () => (await import('./commands/prove.ts')).vaultProve,
    'vault verify': async () => (await import('./commands/verify.ts')).vaultVerify,
    'vault conflicts': async () => (await import('./commands/conflicts.ts')).vaultConflicts,
    'vault recover': async () => (await import('./commands/recover.ts')).vaultRecover,
    'vault hand-over': async () => (await import('./commands/hand-over.ts')).vaultHandOver,
    'vault sync': async () => (await import('./commands/sync.ts')).vaultSync,
    'vault check': async () => (await import('./commands/check.ts')).vaultCheck,
    'vault clean': async () => (await import('./commands/clean.ts')).vaultClean,
    'vault resume': async () => (await import('./commands/resume.ts')).vaultResume,
    'vault decline': async () => (await import('./commands/decline.ts')).vaultDecline,
    'vault forget': async () => (await import('./commands/forget.ts')).vaultForget,
  },
}

async function restore({ folder, names }: Restoring): Promise<readonly string[]> {
  const ids = names.flatMap((name) => /^vaults\/([0-9a-f]{32})\.sqlite$/.exec(name)?.[1] ?? [])
  const { writeFile } = await import('node:fs/promises')
  for (const id of ids)
    await writeFile(`${folder}/${vaultsFolder}/${id}.${restoredEnding}`, '', { mode: 0o600 })
  return ids.map(
    (id) =>
      `Members of the vault ${id} may have been revoked after the backup, so they get nothing from this copy until it has met the founder, or, as the founder's, all members and at least two. To end the wait, check the members in "myelin vault list", end rights with "myelin vault revoke", and run "myelin vault resume ${id}".`,
  )
}
