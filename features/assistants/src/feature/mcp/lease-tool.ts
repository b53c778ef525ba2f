// The tool `lease`. Each outcome has a first line of its own, so that a model cannot take one for another.

import type { Assistant, LeaseOutcome } from '../../assistant.ts'
import { AssistantError } from '../../errors.ts'
import { frameText, showAge } from '../../framing.ts'
import type { Lease } from '../../leases.ts'
import { leaseMsMax } from '../../limits.ts'
import { joined } from './tool-text.ts'

interface LeaseGiven {
  readonly path?: string
  readonly minutes?: number
  readonly shared?: boolean
  readonly release?: boolean
  readonly hand_to?: string
}

const leaseMinutes = 30
/** Leases in one part of an answer, so that it fits the context of a model. */
const listedMax = 40

export const leaseTool = {
  name: 'lease',
  description:
    'Reserve files or a name before you change something that others may change too, so that they keep off. Without path, list what is reserved.',
  properties: {
    path: { type: 'string', minLength: 1, description: 'Such as src/api/** or deploy' },
    minutes: { type: 'integer', minimum: 1, maximum: leaseMsMax / 60_000 },
    shared: { type: 'boolean', description: 'Others may share it.' },
    release: { type: 'boolean', description: 'Give it back.' },
    hand_to: { type: 'string', minLength: 1, description: 'Give it to this agent.' },
  },
  required: [],
  isReadOnly: false,
  run: async (
    given: LeaseGiven,
    { assistant, nowMs }: { readonly assistant: Assistant; readonly nowMs: number },
  ): Promise<string> => {
    const { path: pattern, minutes = leaseMinutes, shared, release, hand_to: handTo } = given
    if (release && handTo !== undefined) throw misuse('set either release or hand_to')
    if (pattern === undefined && (release || handTo !== undefined))
      throw misuse('nothing was changed; set path, which is ** to release all your leases')
    const view = { holder: assistant.id, nowMs }
    if (pattern === undefined) return listText(await assistant.leases(), view)
    if (release) return releaseText(await assistant.release(pattern), view)
    const wish = { pattern, forMs: minutes * 60_000, isShared: shared, handTo }
    return (handTo === undefined ? takeText : handText)(await assistant.lease(wish), view)
  },
}

interface View extends Pick<Lease, 'holder'> {
  readonly nowMs: number
}

function takeText(outcome: LeaseOutcome, view: View): string {
  if (outcome.isHeld) return textOf(['Reserved.', ...leaseLines(outcome.leases, view)], outcome)
  return textOf([...byHolder(outcome.leases, view, 'Yours:'), 'You did not get it.'], outcome)
}

function handText(outcome: LeaseOutcome, view: View): string {
  const { isHeld, leases } = outcome
  if (isHeld) {
    const next = 'It is handed over. Its new holder has not been told: send a letter.'
    return textOf(['Reserved.', ...leaseLines(leases, view), next], outcome)
  }
  const lines = byHolder(leases, view, 'Yours, which you can hand over only whole:')
  return textOf([...lines, 'Nothing was handed over.'], outcome)
}

function listText(outcome: LeaseOutcome, view: View): string {
  const lines = byHolder(outcome.leases, view, 'Yours:')
  return textOf(lines.length === 0 ? ['No leases.'] : lines, outcome)
}

function releaseText(outcome: LeaseOutcome, view: View): string {
  const { released = [], remaining = [] } = outcome
  const patterns = released.map(({ pattern, isForeign }) =>
    isForeign ? frameText(pattern) : pattern,
  )
  const head =
    released.length === 0
      ? ['Nothing was released: you hold no lease on this path or inside it.']
      : ['Released.', ...bounded(patterns)]
  return textOf([...head, ...byHolder(remaining, view, 'Still yours:')], outcome)
}

function byHolder(leases: readonly Lease[], view: View, ownHead: string): string[] {
  const isOwn = ({ holder }: Lease) => holder === view.holder
  const part = (head: string, some: readonly Lease[]) =>
    some.length === 0 ? [] : [head, ...leaseLines(some, view)]
  const others = leases.filter((lease) => !isOwn(lease))
  return [...part(ownHead, leases.filter(isOwn)), ...part('Reserved by others:', others)]
}

function leaseLines(leases: readonly Lease[], { nowMs }: View): string[] {
  const ownFirst = leases.toSorted((a, b) => Number(a.isForeign ?? 0) - Number(b.isForeign ?? 0))
  return bounded(
    ownFirst.map(({ pattern, holderName, isShared, fence, untilMs, isForeign }) => {
      const kind = isShared ? 'shared' : 'exclusive'
      const terms = joined(holderName, kind, `${showAge(untilMs - nowMs)} left`, `fence ${fence}`)
      return isForeign ? `${terms}:\n${frameText(pattern)}` : joined(pattern, terms)
    }),
  )
}

function bounded(lines: string[]): string[] {
  const more = lines.length - listedMax
  return more > 0 ? [...lines.slice(0, listedMax), `And ${more} more.`] : lines
}

function textOf(lines: readonly string[], { keeper, note }: LeaseOutcome): string {
  return [...lines, `Kept by ${keeper}.`, ...(note === undefined ? [] : [note])].join('\n')
}

function misuse(message: string): AssistantError {
  return new AssistantError('ASSISTANT_LEASE', message, { kind: 'usage' })
}
