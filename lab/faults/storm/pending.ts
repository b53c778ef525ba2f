// Reads from the files of a stopped agent which items it had not yet delivered or read. Only these may be missing after its
// machine was lost or removed.

import { cpSync, existsSync, globSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync, type SQLOutputValue } from 'node:sqlite'
import { fileStore, systemRandom } from '@myelin/base/system'
import { memoryGroupStore, sealedGroupStore } from '@myelin/groups'
import { type AgentId, openHomeKey, publicKeyOf } from '@myelin/identity'
import { decodeMail, decodeMails, type Mail } from '@myelin/mail'
import { itemOf, type Pending } from './ledger.ts'

type Member = { readonly name: string; readonly agent: AgentId }
type Stopped = { readonly name: string; readonly home: string }
type Row = Readonly<Record<string, SQLOutputValue>>

const outbox = `SELECT 'out' AS side, name, mail FROM outbox JOIN peer ON number = lane / 4`
const dead = `SELECT side, name, mail FROM dead JOIN peer ON peer.number = peer`
const held = `SELECT key, value FROM note WHERE key LIKE 'held/%'`
/** A row of either table stands for a run of mails that ends at its cursor. */
const unread = `SELECT name, mail, u.cursor - i.cursor + i.messages AS last, u.messages
  FROM unread u JOIN inbox i ON i.cursor >= u.cursor - u.messages + 1 AND i.cursor - i.messages < u.cursor
  JOIN peer ON number = i.peer`
const letters = `SELECT parcel FROM letter WHERE state IN ('held', 'sent', 'unread', 'handed')`
const refusedLetters = `SELECT parcel FROM letter WHERE note = 'its machine was removed'`
/** The second byte of a frame with a message of a group. */
const messageFrame = 6

/** With `isDead`, returns the dead letters instead, and the letters that a removal has refused. */
export async function pendingIn(
  { name, home }: Stopped,
  members: readonly Member[],
  isDead = false,
): Promise<Pending[]> {
  const mailed = globSync('{.,dark/*}/mail/mail.db', { cwd: home }).flatMap((file) =>
    mailsIn(join(home, file), isDead).flatMap(({ side, peer, mail }): Pending[] => {
      const { type, payload, createdMs } = mail
      const other = members.find(({ agent }) => agent === peer)?.name ?? peer
      const [from, to] = side === 'in' ? [other, name] : [name, other]
      if (type === 'assistant-letter') return named('letter', payload)
      if (type === 'group-frame' && payload[1] === messageFrame)
        return [{ kind: 'note', item: itemOf(from, createdMs), to }]
      // Mail and calls are confirmed only when another machine has them.
      if (type !== 'data' || side === 'out') return []
      if (file.startsWith('dark')) return named('call', payload)
      return [{ kind: 'mail', item: itemOf(from, Number(Buffer.from(payload).toString())) }]
    }),
  )
  const [parcels = []] = rowsOf(join(home, 'assistants.sqlite'), [
    isDead ? refusedLetters : letters,
  ])
  const [bundles = []] = isDead ? [] : rowsOf(join(home, 'bundles.db'), ['SELECT bytes FROM kept'])
  return [
    ...mailed,
    ...(isDead ? [] : await notesIn({ name, home }, members)),
    ...parcels.flatMap(({ parcel }) => named('letter', parcel as Uint8Array)),
    ...bundles.flatMap(({ bytes }) => named('bundle', bytes as Uint8Array)),
  ]
}

/** Notes that were unread, and own ones for each member that had not confirmed them. */
async function notesIn({ name, home }: Stopped, members: readonly Member[]): Promise<Pending[]> {
  const [rows = []] = rowsOf(join(home, 'groups.sqlite'), ['SELECT key, value FROM records'])
  if (rows.length === 0) return []
  const random = systemRandom
  const key = await openHomeKey({
    store: fileStore(home),
    path: 'groups.key',
    passphrase: undefined,
    random,
  })
  const sealed = memoryGroupStore()
  await sealed.write(new Map(rows.map(({ key, value }) => [String(key), value as Uint8Array])))
  const records = new Map(await sealedGroupStore(sealed, key, random).read(''))
  return [...records].flatMap(([path, value]) => {
    if (path.includes('/inbox/')) return named('note', value).map((one) => ({ ...one, to: name }))
    if (!path.includes('/copy/')) return []
    const readers = Buffer.from(records.get(path.replace('/copy/', '/unconfirmed/')) ?? [])
    return members
      .filter(({ agent }) => readers.includes(Buffer.from(publicKeyOf(agent))))
      .flatMap(({ name: to }) => named('note', value).map((one) => ({ ...one, to })))
  })
}

function mailsIn(path: string, isDead: boolean): { side: string; peer: string; mail: Mail }[] {
  const [whole = [], runs = [], notes = []] = rowsOf(path, isDead ? [dead] : [outbox, unread, held])
  const unpacked = ({ side = 'in', name, mail }: Row) => {
    const mails = decodeMails(mail as Uint8Array)
    if (!mails.ok) throw new Error(`${path} has a damaged mail`)
    return mails.value.map((mail) => ({ side: String(side), peer: String(name), mail }))
  }
  return [
    ...whole.flatMap(unpacked),
    ...runs.flatMap((row) =>
      unpacked(row).slice(Math.max(0, Number(row.last) - Number(row.messages)), Number(row.last)),
    ),
    ...notes.flatMap(({ key, value }) => {
      const mail = decodeMail(Buffer.from(String(value), 'base64'))
      return mail.ok
        ? [{ side: 'in', peer: String(key).split('/')[1] ?? '', mail: mail.value }]
        : []
    }),
  ]
}

function named(kind: Pending['kind'], bytes: Uint8Array): Pending[] {
  const [item] = /(?:agent|spare)-\d+\.\d{13}/.exec(Buffer.from(bytes).toString('latin1')) ?? []
  return item === undefined ? [] : [{ kind, item }]
}

/** Reads a copy, so that the agent finds its files as they were. */
function rowsOf(path: string, queries: readonly string[]): Row[][] {
  if (!existsSync(path)) return []
  const folder = mkdtempSync(join(tmpdir(), 'myelin-pending-'))
  try {
    for (const end of ['', '-wal'])
      if (existsSync(path + end)) cpSync(path + end, join(folder, `copy${end}`))
    using database = new DatabaseSync(join(folder, 'copy'))
    return queries.map((query) => database.prepare(query).all())
  } finally {
    rmSync(folder, { recursive: true })
  }
}
