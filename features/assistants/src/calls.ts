// What each call of an assistant or the owner accepts. Both check their parameters with this table themselves, so
// it holds for every way in: the library, MCP, commands and the page of the dashboard. The
// last two carry JSON, and call by name.

import { between, expecting, matching, anyText as someText, where } from '@myelin/base/check'
import { type Check, checks, type Schema } from '@myelin/wire'
import type { Assistant, Newcomer } from './assistant.ts'
import { AssistantError } from './errors.ts'
import { type Lease, leasePattern, leaseSchema } from './leases.ts'
import { letterId } from './letter.ts'
import {
  addressBytesMax,
  choiceBytesMax,
  choicesMax,
  idsMax,
  letterTextBytesMax,
  nameBytesMax,
  pathBytesMax,
  patternBytesMax,
  projectBytesMax,
  subjectBytesMax,
} from './limits.ts'
import type { MachineOwner } from './machine-owner.ts'
import { plainLine } from './plain-text.ts'

/** The longest time that `wait` takes, in ms. */
export const letterWaitMsMax = 30 * 60_000

type Calls<Target> = {
  readonly [Name in keyof Target]?: {
    readonly schema: Schema<Record<string, unknown>>
    run(target: Target, params: never, signal: AbortSignal): Promise<unknown>
  }
}

const { count, flag, listOf, optional, text } = checks
const id = text(64)
const ids = listOf(id, idsMax)
const anyText = expecting('text', someText)
const letterText = text(letterTextBytesMax)
const address = text(addressBytesMax)
const trace = optional(text(64))
const choices = optional(listOf(text(choiceBytesMax), choicesMax))
const pattern = where(
  anyText,
  (value) =>
    value.length <= letterTextBytesMax &&
    !/\p{Cc}/u.test(value) &&
    // An absolute path gets shorter when it counts from the top of its project.
    text(/^(?:[/\\]|file:|[a-z]:)/i.test(value) ? pathBytesMax : patternBytesMax).accepts(
      leasePattern(value),
    ),
  `one path or name of at most ${patternBytesMax} bytes of UTF-8; make a call for each`,
)

const draftSchema = {
  id: optional(letterId),
  text: letterText,
  subject: optional(text(subjectBytesMax)),
  replyTo: optional(id),
  trace,
}

const newcomerSchema = {
  name: optional(anyText),
  client: line(nameBytesMax),
  project: optional(checks.either(line(projectBytesMax), emptyText())),
  folder: optional(text(pathBytesMax)),
  isGuest: optional(flag),
}

/** Fits the check of a call whose parameters `run` declares. */
function call<Target, Params>(
  schema: { readonly [Field in keyof Params]-?: Check<Exclude<Params[Field], undefined>> },
  run: (target: Target, params: Params, signal: AbortSignal) => Promise<unknown>,
) {
  return { schema: schema as Schema<Record<string, unknown>>, run: run as never }
}

const assistantCalls: Calls<Assistant> = {
  who: call({}, (assistant: Assistant) => assistant.who()),
  send: call(
    { ...draftSchema, to: checks.either(address, emptyText()) },
    (assistant: Assistant, draft: Parameters<Assistant['send']>[0]) => assistant.send(draft),
  ),
  sendToProject: call(
    draftSchema,
    (assistant: Assistant, draft: Parameters<Assistant['sendToProject']>[0]) =>
      assistant.sendToProject(draft),
  ),
  inbox: call(
    { after: optional(count), limit: optional(atLeast(0)), isAll: optional(flag) },
    (assistant: Assistant, options: NonNullable<Parameters<Assistant['inbox']>[0]>) =>
      assistant.inbox(options),
  ),
  read: call(
    { ids, isPeek: optional(flag) },
    (assistant: Assistant, { ids, ...options }: { ids: string[]; isPeek?: boolean }) =>
      assistant.read(ids, options),
  ),
  shown: call({ ids }, (assistant: Assistant, params: { ids: string[] }) =>
    assistant.shown(params.ids),
  ),
  wait: call(
    { waitMs: atLeast(Number.NEGATIVE_INFINITY), listener: optional(text(64)) },
    (assistant: Assistant, given: { waitMs: number; listener?: string }, signal) =>
      assistant.wait({ ...given, waitMs: Math.min(given.waitMs, letterWaitMsMax), signal }),
  ),
  announceAgain: call(
    { cursors: listOf(count, idsMax), listener: optional(text(64)) },
    (assistant: Assistant, given: { cursors: number[]; listener?: string }) =>
      assistant.announceAgain(given.cursors, given.listener),
  ),
  ask: call(
    { id: optional(letterId), text: letterText, choices, trace },
    (assistant: Assistant, question: Parameters<Assistant['ask']>[0]) => assistant.ask(question),
  ),
  lease: call(
    { pattern, forMs: atLeast(1), isShared: optional(flag), handTo: optional(address) },
    (assistant: Assistant, wish: Parameters<Assistant['lease']>[0]) => assistant.lease(wish),
  ),
  release: call({ pattern }, (assistant: Assistant, params: { pattern: string }) =>
    assistant.release(params.pattern),
  ),
  leases: call({}, (assistant: Assistant) => assistant.leases()),
  status: call(
    { task: optional(anyText), done: optional(ids), sent: optional(ids) },
    (assistant: Assistant, news: NonNullable<Parameters<Assistant['status']>[0]>) =>
      assistant.status(news),
  ),
  prompted: call({}, (assistant: Assistant) => assistant.prompted()),
}

const humanCalls: Calls<MachineOwner> = {
  overview: call({}, (assistant: MachineOwner) => assistant.overview()),
  thread: call({ id }, (assistant: MachineOwner, params: { id: string }) =>
    assistant.thread(params.id),
  ),
  answer: call(
    { id, text: letterText },
    (assistant: MachineOwner, params: { id: string; text: string }) =>
      assistant.answer(params.id, params.text),
  ),
  write: call(
    { to: address, text: letterText },
    (assistant: MachineOwner, draft: { to: string; text: string }) => assistant.write(draft),
  ),
  decide: call(
    { id, isAllowed: flag },
    (assistant: MachineOwner, params: { id: string; isAllowed: boolean }) =>
      assistant.decide(params.id, params.isAllowed),
  ),
  setApproving: call(
    { isApproving: flag },
    (assistant: MachineOwner, params: { isApproving: boolean }) =>
      assistant.setApproving(params.isApproving),
  ),
  endLease: call(
    { project: leaseSchema.project, pattern, holder: leaseSchema.holder },
    (assistant: MachineOwner, lease: Pick<Lease, 'project' | 'pattern' | 'holder'>) =>
      assistant.endLease(lease),
  ),
}

/** Throws `ASSISTANT_STATE` for a wrong parameter of a method of an assistant. */
export function checkAssistantCall(name: keyof Assistant, params: object): void {
  checkFields(String(name), withoutLetter(assistantCalls[name]?.schema), params)
}

/** Throws `ASSISTANT_STATE` for a wrong parameter of a method of the owner. */
export function checkOwnerCall(name: keyof MachineOwner, params: object): void {
  checkFields(name, withoutLetter(humanCalls[name]?.schema), params)
}

/** Throws `ASSISTANT_STATE` if an assistant cannot join like this. */
export function checkNewcomer(newcomer: Newcomer): void {
  checkFields('join', newcomerSchema, newcomer)
}

/** Calls a method of an assistant. Throws `ASSISTANT_STATE` for an unknown call or a wrong parameter. */
export function callAssistant(
  assistant: Assistant,
  name: string,
  params: object,
  signal: AbortSignal,
): Promise<unknown> {
  return callByName(assistantCalls, assistant, { name, params, signal })
}

/** Calls a method of the owner. Throws `ASSISTANT_STATE` for an unknown call or a wrong parameter. */
export function callOwner(
  assistant: MachineOwner,
  name: string,
  params: object,
  signal: AbortSignal,
): Promise<unknown> {
  return callByName(humanCalls, assistant, { name, params, signal })
}

async function callByName<Target>(
  calls: Calls<Target>,
  target: Target,
  { name, params, signal }: { name: string; params: object; signal: AbortSignal },
): Promise<unknown> {
  const found = Object.hasOwn(calls, name) ? calls[name as keyof Target] : undefined
  if (found === undefined) throw wrong(`there is no call ${JSON.stringify(name.slice(0, 40))}`)
  const given = params as Readonly<Record<string, unknown>>
  for (const field of Object.keys(given))
    if (!Object.hasOwn(found.schema, field))
      throw wrong(`${name} has no parameter "${field.slice(0, 40)}"`)
  checkFields(name, found.schema, given)
  return await found.run(target, given as never, signal)
}

/** `writeLetter` checks the parts of a letter by the same limits, and throws `WIRE_PAYLOAD_INVALID`. */
function withoutLetter(schema: Schema<Record<string, unknown>> = {}) {
  const { text: _text, subject: _subject, choices: _choices, trace: _trace, ...rest } = schema
  return rest
}

function checkFields(name: string, schema: Schema<Record<string, unknown>>, params: object): void {
  for (const [field, check] of Object.entries(schema)) {
    const value = (params as Readonly<Record<string, unknown>>)[field]
    if (value === undefined && check.isOptional) continue
    if (!check.accepts(value)) throw wrong(`${name}: ${field} must be ${check.expects}`)
  }
}

/** Accepts text that fits also as the plain line that is kept of it. */
function line(bytesMax: number): Check<string> {
  const fitting = text(bytesMax)
  return where(fitting, (value) => fitting.accepts(plainLine(value)))
}

function emptyText(): Check<string> {
  return matching(/^$/, 'empty')
}

/** The agent shortens what is more than it grants. */
function atLeast(min: number): Check<number> {
  return between(min, Infinity, Number.isFinite(min) ? `a number from ${min}` : 'a number')
}

function wrong(message: string): AssistantError {
  return new AssistantError('ASSISTANT_STATE', message, { kind: 'usage' })
}
