// What is used of the documents and headers of an ACME authority (RFC 8555 §6.7, §7.1, RFC 9773). A member of another type
// than the standard gives it counts as missing.

import { parseBoundedJson } from '@myelin/base'
import { acmeDetailLengthMax, refusalMsMax } from '../limits.ts'

export interface Problem {
  readonly type: string | undefined
  /** One short line, which is safe in a log. */
  readonly detail: string | undefined
}

/** When the authority wants a certificate renewed, in Unix time (RFC 9773 §4.2). */
export interface RenewalWindow {
  readonly startMs: number
  readonly endMs: number
}

/** A directory, an order, an authorization or renewal information. */
export interface Resource {
  readonly newNonce: string | undefined
  readonly newAccount: string | undefined
  readonly newOrder: string | undefined
  readonly renewalInfo: string | undefined
  readonly window: RenewalWindow | undefined
  /** One short line, like `detail`. */
  readonly status: string | undefined
  readonly authorizations: readonly string[]
  readonly finalize: string | undefined
  readonly certificate: string | undefined
  /** The challenge that is answered over HTTP (§8.3). */
  readonly challenge: { readonly url: string | undefined; readonly token: string } | undefined
  /** Why it or one of its challenges has failed. */
  readonly detail: string | undefined
}

type Members = Readonly<Record<string, unknown>>

/** Throws if the text is no JSON. */
export function readResource(text: string): Resource {
  const parsed = parseBoundedJson(text)
  if (!parsed.ok) throw new Error(`an answer of the authority cannot be read (${parsed.fault})`)
  const found = membersOf(parsed.value)
  const challenges = listOf(found.challenges).map(membersOf)
  const { url, token } = challenges.find(({ type }) => type === 'http-01') ?? {}
  const isToken = typeof token === 'string' && /^[\w-]{1,1024}$/.test(token)
  const error = found.error ?? challenges.find((one) => one.error)?.error
  return {
    newNonce: textOf(found.newNonce),
    newAccount: textOf(found.newAccount),
    newOrder: textOf(found.newOrder),
    renewalInfo: textOf(found.renewalInfo),
    window: windowOf(found.suggestedWindow),
    status: lineOf(found.status),
    authorizations: listOf(found.authorizations).flatMap((one) => textOf(one) ?? []),
    finalize: textOf(found.finalize),
    certificate: textOf(found.certificate),
    challenge: isToken ? { url: textOf(url), token } : undefined,
    detail: lineOf(membersOf(error).detail),
  }
}

export function readProblem(text: string): Problem {
  const parsed = parseBoundedJson(text)
  const { type, detail } = membersOf(parsed.ok ? parsed.value : undefined)
  return { type: textOf(type), detail: lineOf(detail) }
}

/**
 * `Retry-After` is a number of seconds or a date (RFC 9110 §10.2.3). A date counts from `sent`, the header
 * `Date`, because the clock of this machine may differ from the authority's.
 */
export function readPauseMs(header: string | undefined, nowMs: number, sent?: string): number {
  if (header === undefined) return 0
  const fromMs = httpDateMs(sent ?? '') || nowMs
  const ms = /^\d+$/.test(header) ? 1000 * Number(header) : httpDateMs(header) - fromMs
  return ms > 0 ? Math.min(ms, refusalMsMax) : 0
}

/** The oldest of the three forms names no zone, and means GMT too (RFC 9110 §5.6.7). */
function httpDateMs(text: string): number {
  if (!/^[A-Z][a-z]{2}/.test(text)) return Number.NaN
  return Date.parse(text.endsWith('GMT') ? text : `${text} GMT`)
}

function windowOf(value: unknown): RenewalWindow | undefined {
  const { start, end } = membersOf(value)
  const msOf = (time: unknown) => Date.parse(/^\d{4}-.*/.exec(textOf(time) ?? '')?.[0] ?? '')
  const [startMs, endMs] = [msOf(start), msOf(end)]
  return startMs < endMs ? { startMs, endMs } : undefined
}

/** Returns words of the authority without line ends and terminal codes, and shortened. */
export function lineOf(value: unknown): string | undefined {
  return textOf(value)
    ?.slice(0, acmeDetailLengthMax)
    .replace(/[\p{C}\p{Zl}\p{Zp}]/gu, ' ')
}

function membersOf(value: unknown): Members {
  return typeof value === 'object' && value !== null ? (value as Members) : {}
}

function listOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : []
}

function textOf(value: unknown): string | undefined {
  return typeof value === 'string' ? value : undefined
}
