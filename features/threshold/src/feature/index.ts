// Membership in an authority without a single key holder, as a feature of an agent.

import { clusters } from '@myelin/cluster/feature'
import type { Feature } from '@myelin/feature'
import { callType, keyName, ledgerName } from '../names.ts'
import type { ThresholdMethods } from './control.ts'
import type { MemberCore, Membership } from './open.ts'

export const threshold: Feature<
  Membership,
  Record<never, never>,
  { readonly methods: ThresholdMethods; readonly core: MemberCore }
> = {
  name: 'threshold',
  partKind: 'authority',
  needs: [clusters],
  messageTypes: [callType],
  stores: [
    { path: ledgerName, writers: 'one', save: 'copy', restore: 'catches up' },
    { path: keyName, opensFeature: false, writers: 'several', save: 'copy', restore: 'goes on' },
  ],
  endWarning:
    'Without these shares their authority can create no issuer, and below its threshold it never signs again. Take a member out with "myelin ca reshare --members NAMES" first.',
  restore: async (restoring) =>
    restoring.names.includes(ledgerName) ? (await import('./open.ts')).restore(restoring) : [],
  open: async (host) => (await import('./open.ts')).openMembership(host, clusters),
  control: async () => (await import('./control.ts')).thresholdControl,
  commands: {
    'ca members': async () => (await import('./commands/members.ts')).caMembers,
    'ca approve': async () => (await import('./commands/approve.ts')).caApprove,
  },
}
