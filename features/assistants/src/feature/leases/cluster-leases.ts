// The record of leases in the agent's cluster. A member confirms a lease only after a majority has
// stored it, so two sides of a partition cannot both do so. Keepers still decide. The record speaks
// for those that cannot be asked, and its writers are believed no more than keepers of other owners.

import { describeError, MyelinError, parseBoundedJson, utf8Decode, utf8Encode } from '@myelin/base'
import type { AgentCluster } from '@myelin/cluster/feature'
import type { AgentId } from '@myelin/identity'
import { AssistantError } from '../../errors.ts'
import { agentId, type Lease, readLease } from '../../leases.ts'
import { leasesMax, surveyedMax } from '../../limits.ts'

export type LeaseCluster = Pick<AgentCluster, 'isMember' | 'get' | 'put' | 'status'>

export interface RecordedLease extends Lease {
  readonly keeper: AgentId
  /** The member that has recorded it. */
  readonly writer: AgentId
}

export interface LeaseRecord {
  readonly revision: number
  readonly leases: readonly RecordedLease[]
  /** The members that are known to record their leases. Early versions do not. */
  readonly machines: readonly AgentId[]
}

export const leaseRecordKey = 'myelin/leases'

/** Returns undefined if the agent waits to be added, or was removed. Throws `ASSISTANT_LEASE`. */
export async function readRecord(
  cluster: LeaseCluster,
  nowMs: number,
): Promise<LeaseRecord | undefined> {
  const { at, members, isRecovering, isRemoved } = await cluster.status().catch(unusable)
  const isWaiting = at === undefined && members.voters.length === 0 && !isRecovering
  if (isWaiting || isRemoved) return undefined
  const stored = await cluster.get(leaseRecordKey).catch(unusable)
  const { leases, machines }: Readonly<Record<string, unknown>> = Object(parsed(stored?.value))
  const isMember = (id: AgentId) =>
    at !== undefined || members.voters.includes(id) || members.learners.includes(id)
  return {
    revision: stored?.revision ?? 0,
    leases: listOf(leases, leasesMax).flatMap((told) => {
      const lease = readLease(told, nowMs)
      const { keeper, writer }: Readonly<Record<string, unknown>> = Object(told)
      const isValid = lease !== undefined && lease.untilMs > nowMs
      return isValid && agentId.accepts(keeper) && agentId.accepts(writer)
        ? { ...lease, keeper, writer }
        : []
    }),
    machines: listOf(machines, surveyedMax).filter(agentId.accepts).filter(isMember),
  }
}

/** Returns false if the record has changed since it was read. Throws `ASSISTANT_LEASE`. */
export async function writeRecord(
  cluster: LeaseCluster,
  { revision, leases, machines }: LeaseRecord,
): Promise<boolean> {
  const value = utf8Encode(
    JSON.stringify({
      leases: leases.map(({ isForeign: _, ...lease }) => lease),
      machines: [...new Set(machines)],
    }),
  )
  return (await cluster.put(leaseRecordKey, value, { if: revision }).catch(unusable)).isDone
}

/** Any member can write any bytes. What is no record counts as an empty one. */
function parsed(value: Uint8Array | undefined): unknown {
  const json = parseBoundedJson(utf8Decode(value ?? new Uint8Array()) ?? '')
  return json.ok ? json.value : undefined
}

function listOf(value: unknown, lengthMax: number): unknown[] {
  return Array.isArray(value) ? value.slice(0, lengthMax) : []
}

function unusable(cause: unknown): never {
  const reason = cause instanceof MyelinError ? cause.code : describeError(cause)
  const message = `the cluster of this machine has to agree to leases, and cannot (${reason}); its owner sees why with: myelin cluster status`
  throw new AssistantError('ASSISTANT_LEASE', message, { kind: 'recoverable', cause })
}
