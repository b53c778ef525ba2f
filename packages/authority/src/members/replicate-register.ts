// Moves the register of an authority into the cluster of its members, or makes a replica of the one
// that is there. Each step can be repeated after a crash.

import { type Clock, silentLogger } from '@myelin/base'
import { systemClock, systemRandom } from '@myelin/base/system'
import { MembersError } from '../errors.ts'
import { CertificateRegister } from '../register/certificate-register.ts'
import { skipUsedNumbers } from '../register/restored-register.ts'
import { invalidTableOf } from '../replica/change-rules.ts'
import { RegisterReplica, type SnapshotOptions } from '../replica/register-replica.ts'
import { linkedLog } from './linked-log.ts'
import { awaitApproval, callMembers } from './member-calls.ts'
import type { MemberLink, MemberRequest } from './member-link.ts'

export interface ReplicationOptions {
  /** The file of the register. It is created if it does not exist. */
  readonly path: string
  readonly link: MemberLink
  /** Replaces the register in the cluster with this one. */
  readonly overwrites?: boolean | undefined
  readonly clock?: Clock
}

const request: MemberRequest = { kind: 'replication' }
const finalFaults: readonly string[] = ['cluster_full', 'register_unfit']

/** Resolves with true if the cluster has got its register from here. Throws `AUTHORITY_MEMBERS`. */
export async function replicateRegister(options: ReplicationOptions): Promise<boolean> {
  const { path, link, overwrites = false, clock = systemClock } = options
  const { hasRegister, isFounder, keys } = await callMembers(link, 'threshold-log-status', {})
  using register = CertificateRegister.open(path)
  const parts = { registerLog: linkedLog(link), clock, random: systemRandom, log: silentLogger }
  const replica = register.attach((database) => new RegisterReplica(database, parts))
  const hasIssuers = register.get('SELECT 1 FROM issuers') !== undefined
  const { isReplicated } = register
  const hasPosition = isReplicated && replica.store.state.position !== undefined
  const isSource = overwrites || !(hasRegister || hasPosition)
  if (isSource && !(hasIssuers && (isFounder || overwrites)))
    throw refusal(
      'register_elsewhere',
      overwrites
        ? 'this folder has no register to overwrite that of the cluster with'
        : 'the founder has the register; run "myelin ca replicate" there first',
    )
  if (!isSource && hasIssuers && !isReplicated)
    throw refusal(
      'register_replicated',
      'the cluster has a later register than this folder; move the folder away, and run "myelin ca replicate" again',
    )
  if (isSource && !hasPosition) await awaitApproval(link, request, clock)
  else await approveHere(link)
  if (!isReplicated) replica.store.create()
  // Like a backup, a replica may not know all numbers and tokens that were used.
  const prepare = (): void => void (overwrites && skipUsedNumbers(register))
  const snapshot = { keys, prepare, overwrites, isUndoable: !isReplicated, nowMs: clock.wallMs() }
  if (isSource) await upload(replica, snapshot)
  await replica.catchUp()
  return isSource
}

/** The member approves before it asks the others, whose answers do not matter for a replica. */
async function approveHere(link: MemberLink): Promise<void> {
  await link.call('threshold-propose', {
    authority: link.authority,
    request: JSON.stringify(request),
  })
}

/** `isUndoable` says that the register has just become a replica. */
async function upload(
  replica: RegisterReplica,
  options: SnapshotOptions & { readonly isUndoable: boolean; readonly nowMs: number },
): Promise<void> {
  try {
    const table = invalidTableOf(replica.store.snapshot(options.nowMs).changes, options)
    if (table !== undefined)
      throw refusal(
        'register_unfit',
        `an entry of the ${table} is not signed by a key of this member, so the others would refuse it; compare "myelin ca show" with "myelin ca members"`,
      )
    if (await replica.appendSnapshot(options)) return
  } catch (error) {
    // After any other error, the cluster may still take the register.
    const isFinal = error instanceof MembersError && finalFaults.includes(error.fault)
    if (isFinal && options.isUndoable) replica.store.remove()
    throw error
  }
  throw refusal('member_busy', 'the register in the cluster has changed meanwhile; try again')
}

function refusal(fault: string, says: string): MembersError {
  return new MembersError({ fault, says })
}
