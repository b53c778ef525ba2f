// Finds the notes of a mailbox that cannot be read, before anything is built on them. They are kept under
// another key and named in the log, and the mailbox opens without them.

import { base64Decode, emptyBytes, type Logger, parseBoundedJson } from '@myelin/base'
import { parseAgentId } from '@myelin/identity'
import { decodeMail } from './mail-codec.ts'
import { type MailStore, mailPriorities, receiptLevels } from './ports.ts'
import { decodeEntry, receiptReasons } from './receipts.ts'

/** `names` are the parts of the key after its prefix. */
type NoteCheck = (text: string, names: readonly string[]) => boolean

const isNumber = (text = '') => /^\d+(?:\.\d+)?$/.test(text)
const isAgent = (text = '') => parseAgentId(text).ok
const bytesOf = (text: string) => base64Decode(text) ?? emptyBytes

const checks: Readonly<Record<string, NoteCheck>> = {
  epoch: (text, names) => isNumber(text) && names.length === 2,
  forgotten: isNumber,
  held: (text) => decodeMail(bytesOf(text)).ok,
  lane: (text) => /^[1-9]\d{0,15}$/.test(text),
  newest: isNumber,
  owed: (text, [from]) => isAgent(from) && decodeEntry(bytesOf(text)) !== undefined,
  refused: (text, names) => isOneOf(receiptReasons, text) && isNumber(names.at(-1)),
  seen: isNumber,
  sent: isSentNote,
  since: isNumber,
  tries: isNumber,
  way: (_, [to, priority, sequence]) =>
    isAgent(to) && isOneOf(mailPriorities, priority) && isNumber(sequence),
}

export function setBadNotesAside(store: Pick<MailStore, 'note' | 'notes'>, logger: Logger): void {
  for (const [prefix, isSound] of Object.entries(checks))
    for (const [key, text] of store.notes(`${prefix}/`)) {
      if (isSound(text, key.split('/').slice(1))) continue
      store.note(`aside/${key}`, text)
      store.note(key, undefined)
      logger.log('error', 'mail-set-aside', { row: `note ${key}` })
    }
}

/** The members are those of sent-keys.ts. */
function isSentNote(text: string): boolean {
  const parsed = parseBoundedJson(text)
  const { p, s, l, e, at, r = '' } = Object(parsed.ok ? parsed.value : undefined)
  const isTimed = [p, s, e, at].every(Number.isFinite)
  return isTimed && p in mailPriorities && isOneOf(receiptLevels, l) && typeof r === 'string'
}

function isOneOf(words: readonly unknown[], word: unknown): boolean {
  return words.includes(word)
}
