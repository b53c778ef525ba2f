// Reads the mail that an earlier visit of the page has stored. An entry that cannot be read moves to
// the table `entries`, under `mail-aside/`, and the other mail goes on.

import { hexEncode, type Logger, type Random } from '@myelin/base'
import { positiveCount } from '@myelin/base/check'
import { parseAgentId } from '@myelin/identity'
import {
  decodeMail,
  encodeMail,
  type Mail,
  type MailEntry,
  type MailKey,
  mailEpochBytes,
  mailPriorities,
  standInMail,
} from '@myelin/mail'
import { commit, type HomeDatabase, read } from './database.ts'

export const epochPath = 'mail-epoch'

export interface StoredMail {
  readonly epoch: Uint8Array
  readonly entries: readonly MailEntry[]
}

type Check = (names: readonly unknown[], value: unknown) => boolean

const isAgent = (value: unknown) => typeof value === 'string' && parseAgentId(value).ok
const isLane = ([to, priority]: readonly unknown[]) =>
  isAgent(to) && mailPriorities.some((known) => known === priority)

/** By the first part of the key; `names` are its other parts. */
const checks: Readonly<Record<MailKey[0], Check>> = {
  note: ([name], text) => typeof name === 'string' && typeof text === 'string',
  next: (names, next) => isLane(names) && positiveCount.accepts(next),
  out: (names, mail) => isLane(names) && isMail(mail) && mail.sequence === names[2],
  in: ([cursor], mail) =>
    positiveCount.accepts(cursor) &&
    isMail(mail) &&
    Object(mail).cursor === cursor &&
    isAgent(Object(mail).from),
  read: ([cursor]) => positiveCount.accepts(cursor),
  dead: ([number], letter) =>
    positiveCount.accepts(number) &&
    Object(letter).number === number &&
    isMail(Object(letter).mail),
  letters: (_, count) => positiveCount.accepts(count),
}

/** Begins a store if there is none. */
export async function readStoredMail(
  database: HomeDatabase,
  random: Random,
  logger: Logger,
): Promise<StoredMail> {
  const [known, keys, values] = await Promise.all([
    read<unknown>(database, 'entries', (table) => table.get(epochPath)),
    read(database, 'mail', (table) => table.getAllKeys()),
    read(database, 'mail', (table) => table.getAll()),
  ])
  const found = keys.map((key, i) => ({ key: key as unknown as MailKey, value: values[i] }))
  const bad = new Set(found.filter((entry) => !isSound(entry)))
  // Without the next number, new mail could get one that its recipient has confirmed before.
  const isNumbered = ![...bad].some(({ key }) => key[0] === 'next')
  const isKept = known instanceof Uint8Array && known.length === mailEpochBytes && isNumbered
  if (isKept && bad.size === 0) return { epoch: known, entries: found }
  const epoch = isKept ? known : random.fill(new Uint8Array(mailEpochBytes))
  const standIns = new Map([...bad].map((entry) => [entry, standInFor(entry, random)]))
  await database.attempt(() => {
    const transaction = database.transaction(['entries', 'mail'], 'readwrite')
    const [others, mail] = [transaction.objectStore('entries'), transaction.objectStore('mail')]
    return commit(transaction, () => {
      others.put(epoch, epochPath)
      for (const [entry, standIn] of standIns) {
        const key = entry.key as unknown as IDBValidKey
        others.put(entry, `mail-aside/${hexEncode(random.fill(new Uint8Array(8)))}`)
        if (standIn === undefined) mail.delete(key)
        else mail.put(standIn.value, key)
      }
    })
  })
  for (const { key } of bad) logger.log('error', 'mail-set-aside', { row: [key].flat().join(' ') })
  const entries = found.flatMap((entry) => (bad.has(entry) ? (standIns.get(entry) ?? []) : entry))
  return { epoch, entries }
}

function isSound({ key, value }: MailEntry): boolean {
  const [kind = '', ...names] = Array.isArray(key) ? key : []
  return Object.hasOwn(checks, kind) && checks[kind as MailKey[0]](names, value)
}

function isMail(value: unknown): value is Mail {
  const { id, payload, type } = Object(value)
  if (!(id instanceof Uint8Array && payload instanceof Uint8Array)) return false
  try {
    return typeof type === 'string' && decodeMail(encodeMail(value as Mail)).ok
  } catch {
    return false
  }
}

/** A mail that waited keeps its number. */
function standInFor({ key }: MailEntry, random: Random): MailEntry | undefined {
  if (key[0] !== 'out' || !isLane(key.slice(1)) || !positiveCount.accepts(key[3])) return undefined
  return { key, value: standInMail({ priority: key[2], sequence: key[3] }, random) }
}
