// The operations on whole queues. Each is declared here with its form between agents and its call of the
// keeper, from which the local backend, the backend of a peer and the keeper's server are derived.
// A broker implements `QueueOperations` itself.

import type { JobFilter, JobStatus, QueueBackend } from '../backend.ts'
import { hasNames } from '../job-names.ts'
import * as limits from '../limits.ts'
import type { ListOptions } from '../options.ts'
import { type Call, call } from '../rpc/calls.ts'
import { flag, listOf, nothing, optional, record } from '../rpc/fields.ts'
import { forms, rateLimitField } from '../rpc/records.ts'
import type { Caller } from './caller.ts'
import type { Keeper } from './keeper.ts'

export interface KeeperAccess {
  /** Opens the keeper's file, or creates it. */
  open(): Keeper
  openIfUsed(): Keeper | undefined
}

interface Operation<Params, Result> {
  /** Its number must not be one of `submitterCalls`. */
  readonly call: Call<Params, Result>
  run(access: KeeperAccess, caller: Caller, params: Params): Result | Promise<Result>
  /** About the most that its answer takes, in bytes, if that can be much. */
  answerBytes?(params: Params): number
}

const operation = <Params, Result>(one: Operation<Params, Result>): Operation<Params, Result> => one

const { queue, filter, status, queueStatus } = forms

const listBytes = ({ limit }: JobFilter): number => limit * (300 + 4 * limits.reasonLengthMax)

export const queueOperations = {
  /** Lists jobs, the newest first. */
  list: operation({
    call: call(198, filter, listOf(status, limits.listedMax)),
    run: (access, caller, params) => access.openIfUsed()?.list(caller, params) ?? [],
    answerBytes: listBytes,
  }),
  /** The same with more conditions. */
  search: operation({
    call: call(40, forms.search, listOf(status, limits.listedMax)),
    run: (access, caller, params) => access.openIfUsed()?.search(caller, params) ?? [],
    answerBytes: listBytes,
  }),
  queues: operation({
    call: call(199, nothing, listOf(queueStatus, 100_000)),
    run: (access, caller) => access.openIfUsed()?.queues(caller) ?? [],
  }),
  setPaused: operation({
    call: call(9, record({ queue, isPaused: flag }), nothing),
    run: (access, caller, params) => access.open().setPaused(caller, params.queue, params.isPaused),
  }),
  /** The starts under an earlier limit still count. */
  setRateLimit: operation({
    call: call(13, record({ queue, limit: optional(rateLimitField) }), nothing),
    run: (access, caller, params) => access.open().setRateLimit(caller, params.queue, params.limit),
  }),
} as const

export type QueueOperations = {
  readonly [Name in keyof typeof queueOperations]: (typeof queueOperations)[Name] extends Operation<
    infer Params,
    infer Result
  >
    ? (params: Params) => Promise<Result>
    : never
}

/** A backend whose queues can be listed and managed. */
export interface ManagedBackend extends QueueBackend {
  readonly operations: QueueOperations
}

/** The options have been checked. */
export function listJobs(
  { operations }: ManagedBackend,
  options: ListOptions,
): Promise<readonly JobStatus[]> {
  const { queue, state, before, limit = limits.listedDefault } = options
  const { idempotencyKey, search, version } = options
  const labels = Object.keys(options.labels ?? {}).length > 0 ? options.labels : undefined
  const [filter, query] = [
    { queue, state, before, limit },
    { idempotencyKey, labels, search, version },
  ]
  const isSearch = hasNames(query) || (search ?? version) !== undefined
  return isSearch ? operations.search({ ...filter, ...query }) : operations.list(filter)
}

/** Makes all operations from one way to carry them out. */
export function operationsBy(
  carryOut: (operation: Operation<unknown, unknown>, params: unknown) => unknown,
): QueueOperations {
  const all = Object.entries(queueOperations).map(([name, one]) => [
    name,
    async (params: unknown) => await carryOut(one as Operation<unknown, unknown>, params),
  ])
  return Object.fromEntries(all)
}

export const allQueueOperations = Object.values(queueOperations) as Operation<unknown, unknown>[]
