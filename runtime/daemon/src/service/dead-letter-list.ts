// The dead letters as the dashboard shows them, with enough of their content to decide about them.

import { inspect } from 'node:util'
import { hexEncode } from '@myelin/base'
import { plainReason, type ViewRequest, withNames } from '@myelin/feature'
import { type DeadLetter, isCancelledLetter, type Mail } from '@myelin/mail'
import { isFeatureType, type MessageTypes } from '@myelin/wire'
import { withoutTextMark } from '@myelin/wire/values'

const contentLengthMax = 2000
/** The list is read every few seconds, so a larger payload is not decoded. */
const decodedBytesMax = 65_536
const hexBytesMax = 256

const reasonWords: ReadonlyMap<string, string> = new Map([
  ['handler-refused', 'the handler has refused it'],
  ['handler-failed', 'the handler has failed in every attempt'],
  ['handler-timeout', 'the handler has not finished in time'],
  ['payload-invalid', 'its content does not fit its type'],
  ['type-unknown', 'the recipient does not know its type'],
  ['forbidden', 'the sender may not send this type'],
  ['expired', 'it has expired'],
])

export interface ShownDeadLetter extends Pick<DeadLetter, 'number' | 'side' | 'atMs' | 'reason'> {
  readonly agent: DeadLetter['peer']
  readonly name: string
  readonly type: string
  readonly bytes: number
  readonly isCancelled: boolean
  /** Missing for the mail of a feature, which may hold keys. */
  readonly content?: { readonly text: string; readonly isWhole: boolean }
}

export function showDeadLetter(
  letter: DeadLetter,
  { types, nameOf }: { readonly types: MessageTypes } & Pick<ViewRequest, 'nameOf'>,
): ShownDeadLetter {
  const { number, side, peer, atMs, reason, detail, mail } = letter
  const words = plainReason(reasonWords.get(reason) ?? reason, nameOf)
  return {
    number,
    side,
    atMs,
    agent: peer,
    name: nameOf(peer),
    type: mail.type,
    bytes: mail.payload.length,
    reason: detail ? `${words}: ${withNames(detail, nameOf)}` : words,
    isCancelled: isCancelledLetter(letter),
    ...(!isFeatureType(types, mail.type) && { content: contentOf(types, mail) }),
  }
}

function contentOf(
  types: MessageTypes,
  { type, payload }: Mail,
): Required<ShownDeadLetter>['content'] {
  const bytes = withoutTextMark(types, type, payload)
  const decoded = bytes.length <= decodedBytesMax ? types.get(type)?.decode(bytes) : undefined
  const value = decoded?.ok ? decoded.value : bytes
  const text = textOf(value)
  if (text === undefined)
    return { text: hexEncode(bytes.subarray(0, hexBytesMax)), isWhole: bytes.length <= hexBytesMax }
  const isWhole = text.length <= contentLengthMax && bytes.length <= decodedBytesMax
  return { text: text.slice(0, contentLengthMax).toWellFormed(), isWhole }
}

/** Undefined for bytes that are no text. */
function textOf(value: unknown): string | undefined {
  if (typeof value === 'string') return value
  if (!(value instanceof Uint8Array))
    return inspect(value, { depth: null, maxArrayLength: contentLengthMax })
  const start = value.subarray(0, decodedBytesMax)
  const text = new TextDecoder().decode(start, { stream: start.length < value.length })
  return /\uFFFD|[^\P{Cc}\t\r\n]/u.test(text) ? undefined : text
}
