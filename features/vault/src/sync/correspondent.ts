// What a copy remembers of a member, so that mail goes on where it was after a restart.

import { ByteReader, ByteWriter } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { readSeen, type SeenBatch, writeSeen } from '../batches/batch.ts'
import type { VaultStore } from '../ports.ts'

const version = 1

/** In the order of the record. */
const numbers = [
  /** The newest data key and list of gaps that the member has, by its last word. */
  ...['epoch', 'gapsNumber'],
  /** The mark of the last letter to it, and the newest key and list that letters have carried. */
  ...['sentCount', 'sentPlace', 'sentEpoch', 'sentGaps'],
  /** The newest of these marks that it has echoed. */
  ...['echoCount', 'echoPlace'],
  /** The mark of its last letter, and the count up to which none of its batches is missing. */
  ...['heardCount', 'heardPlace', 'unbrokenCount'],
  /** When letters last left, how often since its last one, and how many of these only asked. */
  ...['postedMs', 'postings', 'reminders'],
  /** When it last got batches a second time, and how often lately. */
  ...['repeatedMs', 'repeats'],
] as const

const flags = [
  /** Whether it has said what it has, so that `heads` means something. */
  'isMet',
  /** Whether it has written a letter. */
  'readsLetters',
  'wasWrittenTo',
  'wantsAnswer',
] as const

export type Correspondent = Record<(typeof numbers)[number], number> &
  Record<(typeof flags)[number], boolean> & { heads: readonly SeenBatch[] }

/** Counts begin at the time, so that an echo from before a restore hardly fits a new letter. */
export function newCorrespondent(wallMs: number): Correspondent {
  const blank = [...numbers.map((name) => [name, 0]), ...flags.map((name) => [name, false])]
  return { ...Object.fromEntries(blank), sentCount: wallMs, echoCount: wallMs, heads: [] }
}

/** A damaged record counts as none: the next letters tell everything again. */
export function loadCorrespondent(store: VaultStore, member: AgentId): Correspondent | undefined {
  const reader = new ByteReader(store.record(nameOf(member)) ?? new Uint8Array(0))
  if (reader.u8() !== version) return undefined
  const found = newCorrespondent(0)
  for (const name of numbers) found[name] = reader.u53()
  for (const name of flags) found[name] = reader.u8() === 1
  const heads = []
  while (reader.isValid && !reader.isComplete) heads.push(readSeen(reader))
  return reader.isValid ? { ...found, heads } : undefined
}

export function keepCorrespondent(store: VaultStore, member: AgentId, known: Correspondent): void {
  const writer = new ByteWriter().u8(version)
  for (const name of numbers) writer.u53(known[name])
  for (const name of flags) writer.u8(known[name] ? 1 : 0)
  for (const head of known.heads) writeSeen(writer, head)
  store.write(() => store.keepRecord(nameOf(member), writer.finish()))
}

function nameOf(member: AgentId): string {
  return `member/${member}`
}
