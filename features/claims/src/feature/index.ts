// Claims as a feature of an agent.

import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Feature, type FeatureHost, forwardTo, registerBytes } from '@myelin/feature'
import type { Claims } from './agent-claims.ts'
import type { DoorClaims } from './attached/attached-claims.ts'
import type { ClaimsCore } from './claim-network.ts'
import {
  claimsFolder,
  claimType,
  endedFolder,
  handoversFolder,
  joinedFile,
  kindFile,
} from './names.ts'
import type { ClaimMethods } from './protocol.ts'

const methods = [
  'close',
  'decide',
  'fund',
  'handOver',
  'list',
  'prove',
  'release',
  'resume',
  'spend',
  'start',
  'status',
  'take',
] as const

export interface AgentClaims extends Pick<Claims, (typeof methods)[number] | 'isMember'> {}

export interface ClaimMembers {
  /** Names that one agent has at a time, and budgets that are spent once (docs/guides/state/claims.md). */
  readonly claims: AgentClaims
}

interface Shape {
  readonly attached: { readonly members: ClaimMembers }
  readonly common: { readonly claims: DoorClaims }
  readonly methods: ClaimMethods
  readonly core: ClaimsCore
}

export const claims: Feature<Claims, Record<never, never>, Shape> = {
  name: 'claims',
  reservedTypes: [claimType],
  // A member that forgets its votes would vote again.
  stores: [
    {
      path: claimsFolder,
      writers: 'own lock',
      save: 'never',
      restore: 'starts anew',
      findDamage: async (path) =>
        (await import('@myelin/engines/replicas')).findReplicaDamage(path),
    },
    {
      path: endedFolder,
      opensFeature: false,
      writers: 'own lock',
      save: 'never',
      restore: 'starts anew',
    },
    {
      path: handoversFolder,
      opensFeature: false,
      outlivesEnd: true,
      writers: 'own lock',
      save: 'copy',
      restore: 'goes on',
    },
    {
      path: joinedFile,
      opensFeature: false,
      outlivesEnd: true,
      writers: 'own lock',
      save: 'copy',
      restore: 'goes on',
    },
  ],
  restore: async (restoring) => (await import('./joined-registers.ts')).restoreClaims(restoring),
  // A member that has lost its votes has only the list, and has to report that.
  isConfigured: (host) => !hasFolder(host) && wasMember(host),
  attach: (host, slot) => {
    registerBytes(host.fabric, claimType)
    const calls = forwardTo(slot, methods)
    let isStarting = false
    const claims: AgentClaims = {
      ...calls,
      get isMember() {
        return slot.running?.isMember ?? (isStarting || hasFolder(host))
      },
      start: (...given) => {
        isStarting = true
        return calls.start(...given).finally(() => {
          isStarting = false
        })
      },
    }
    return { members: { claims } }
  },
  open: async (host) => (await import('./agent-claims.ts')).openClaims(host),
  control: async () => (await import('./control.ts')).claimControl,
  commandGroups: { claim: 'Unique names and shared budgets, Byzantine fault tolerant' },
  commands: {
    'claim start': async () => (await import('./commands/start.ts')).claimStart,
    'claim end': async () => (await import('./commands/end.ts')).claimEnd,
    'claim take': async () => (await import('./commands/take.ts')).claimTake,
    'claim release': async () => (await import('./commands/release.ts')).claimRelease,
    'claim budget': async () => (await import('./commands/budget.ts')).claimBudget,
    'claim spend': async () => (await import('./commands/spend.ts')).claimSpend,
    'claim list': async () => (await import('./commands/list.ts')).claimList,
    'claim prove': async () => (await import('./commands/prove.ts')).claimProve,
    'claim verify': async () => (await import('./commands/verify.ts')).claimVerify,
  },
}

function hasFolder({ home: { path } }: Pick<FeatureHost, 'home'>): boolean {
  return path !== undefined && existsSync(join(path, claimsFolder, kindFile))
}

function wasMember({ home: { path } }: Pick<FeatureHost, 'home'>): boolean {
  const file = path === undefined ? undefined : join(path, joinedFile)
  return file !== undefined && existsSync(file) && readFileSync(file, 'utf8').includes('"current"')
}
