// The options of frames: JSON objects, mostly absent. Checked strictly, like all parameters. Pure.

import { parseBoundedJson } from '@myelin/base'
import {
  type Check,
  count,
  either,
  listOf,
  oneOf,
  optional,
  type Schema,
  whole,
} from '@myelin/base/check'
import { optionCheck } from '@myelin/base/options'
import type { MailSendOptions, PathOptions, PublishOptions, SendOptions } from '@myelin/fabric'
import type { AnycastOptions } from '@myelin/feature'
import { controlTimeoutMsMax, option, shortText } from '@myelin/feature/methods'
import { mailPathNames, mailPriorities, mailTtlMsMax, type QueueReaderOptions } from '@myelin/mail'
import { balances } from '@myelin/overlay/basics'
import type { RequestOptions } from '@myelin/session'
import { misuse } from './door-faults.ts'
import { doorCreditBytes, doorCreditBytesMax, doorPatternsMax, listenedTypesMax } from './limits.ts'

interface Credit {
  readonly credit?: number | undefined
}

/** With a `topic`, a request is an anycast. */
export interface PoolOptions extends Pick<AnycastOptions, 'balance' | 'key' | 'isRepeatable'> {
  readonly topic?: string | undefined
}

/** `serves` joins the pool of a topic in the mesh, without its publications. */
export interface MeshOptions {
  readonly isMesh?: boolean | undefined
  readonly serves?: string | undefined
}

/** The options of each operation that has some. */
export interface DoorOptions {
  hello: {
    readonly version: number
    readonly isExact?: boolean | undefined
    readonly key?: string | undefined
    readonly types?: string[] | undefined
    readonly peers?: string[] | undefined
  }
  message: Pick<SendOptions, 'priority' | 'delivery' | 'ttlMs' | 'isRepeatable' | 'trace'> &
    Partial<Pick<MailSendOptions, 'receipt' | 'path' | 'idempotencyKey' | 'retries'>>
  request: Pick<SendOptions, 'priority' | 'trace'> &
    PoolOptions &
    PathOptions &
    Omit<RequestOptions, 'signal'>
  requestStream: DoorOptions['request'] & Credit
  publish: Pick<PublishOptions, 'priority' | 'type' | 'ifUnheard' | 'trace'> &
    Pick<MeshOptions, 'isMesh'>
  listen: Credit & {
    readonly isShared?: boolean | undefined
    readonly isCancellable?: boolean | undefined
    readonly piecesKey?: string | undefined
  }
  subscribe: Credit &
    MeshOptions & {
      readonly numbers?: boolean | undefined
      readonly gaps?: boolean | undefined
    }
  stream: PathOptions
  accept: Credit
  confirm: { readonly isBestEffort?: boolean | undefined }
  /** A channel that a feature declares. */
  channel: Credit
  inbox: Credit &
    Pick<QueueReaderOptions, 'attemptsMax'> & { readonly types?: string[] | undefined }
  /** A reader of a group or a retained topic. Its feature checks which of them apply. */
  read: Credit &
    QueueReaderOptions & {
      readonly from?: string | undefined
      readonly name?: string | undefined
      readonly after?: number | 'now' | undefined
      /** For the loop of an attached `group.messages`. */
      readonly isSole?: boolean | undefined
    }
  /** The `answer` or `fail` that ends a mail. */
  mailEnd: { readonly delayMs?: number | undefined; readonly isFailed?: boolean | undefined }
}

const checkOptions = optionCheck(misuse, true)

const priority = optional(oneOf(...mailPriorities))
const trace = optional(shortText)
const path = optional(oneOf('auto', 'circuit'))
const credit = { credit: optional(whole(0, doorCreditBytesMax)) }
const timeoutMs = optional(whole(1, controlTimeoutMsMax))

/** The options of an anycast, which its methods have too. */
export const anycastChecks = {
  balance: optional(oneOf(...balances)),
  key: optional(shortText),
  isRepeatable: option,
}

const request = {
  priority,
  trace,
  path,
  topic: optional(shortText),
  ...anycastChecks,
  timeoutMs,
  stallMs: timeoutMs,
  isJoined: option,
}

const schemas: { readonly [Name in keyof DoorOptions]: Schema<DoorOptions[Name]> } = {
  hello: {
    version: whole(1, 255),
    isExact: option,
    key: optional(shortText),
    types: optional(listOf(shortText, doorPatternsMax)),
    peers: optional(listOf(shortText, doorPatternsMax)),
  },
  message: {
    priority,
    trace,
    delivery: optional(oneOf('at-most-once', 'at-least-once')),
    ttlMs: optional(whole(1, mailTtlMsMax)),
    receipt: optional(oneOf('none', 'sent', 'stored', 'delivered', 'read')),
    path: optional(oneOf('auto', ...mailPathNames)),
    idempotencyKey: optional(shortText),
    retries: optional(count),
    isRepeatable: option,
  },
  request,
  requestStream: { ...request, ...credit },
  publish: {
    priority,
    trace,
    isMesh: option,
    type: optional(shortText),
    ifUnheard: optional(oneOf('fail', 'ignore')),
  },
  listen: {
    ...credit,
    isShared: option,
    isCancellable: option,
    piecesKey: optional(shortText),
  },
  subscribe: {
    ...credit,
    isMesh: option,
    serves: optional(shortText),
    numbers: option,
    gaps: option,
  },
  stream: { path },
  accept: credit,
  confirm: { isBestEffort: option },
  channel: credit,
  read: {
    ...credit,
    attemptsMax: optional(count),
    deadLetters: option,
    isSole: option,
    from: optional(shortText),
    name: optional(shortText),
    after: optional(either(count, oneOf('now'))),
  },
  inbox: {
    ...credit,
    types: optional(listOf(shortText, listenedTypesMax)),
    attemptsMax: optional(count),
  },
  mailEnd: { delayMs: optional(whole(0, mailTtlMsMax)), isFailed: option },
}

/** Reads the options of a frame. Throws `NODE_DOOR` if they are invalid. */
export function readOptions<Name extends keyof DoorOptions>(
  kind: Name,
  written: string,
  name: string = kind,
): DoorOptions[Name] & { readonly credit: number } {
  if (written === '') return { credit: doorCreditBytes } as DoorOptions[Name] & { credit: number }
  const parsed = parseBoundedJson(written)
  const value = parsed.ok ? parsed.value : undefined
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    throw misuse(`the options of ${name} must be a JSON object`)
  const schema: Readonly<Record<string, Check<unknown>>> = schemas[kind]
  const given = value as Readonly<Record<string, unknown>>
  checkOptions(name, given, schema)
  return { credit: doorCreditBytes, ...given } as DoorOptions[Name] & { credit: number }
}
