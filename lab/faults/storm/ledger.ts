// What the agents of a storm and their operator write down, outside of all homes and by the true clock: what was confirmed, what
// was heard, and what was done to whom. The checks read nothing else.

import { readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { AgentId } from '@myelin/identity'
import { linesOf } from '../outage/scene.ts'

/** Items that stay in a store, and items that travel to recipients. */
export const keptKinds = ['value', 'entry', 'claim', 'key', 'job'] as const
export const sentKinds = ['letter', 'note', 'bundle', 'call'] as const
export type KeptKind = (typeof keptKinds)[number]
export type SentKind = (typeof sentKinds)[number]
export type ItemKind = KeptKind | SentKind

/** The product has confirmed an item. Its name is that of its author and the time at which it was begun. */
export interface Deed {
  readonly kind: ItemKind
  readonly item: string
  readonly ms: number
  readonly to?: readonly string[]
  /** When a note was begun and confirmed, by the clock of its author. */
  readonly wallMs?: readonly [number, number]
  /** Of a note or job, and the agent that keeps the job. */
  readonly id?: string
  readonly keeper?: string
}

/** A machine was lost, and restored from a backup. */
export interface Loss {
  readonly name: string
  /** When the backup began. */
  readonly backupMs: number
  readonly lostMs: number
}

/** An item that a machine had not yet delivered or read. The name of a mail has its number, and that of an encrypted frame its date. */
export interface Pending {
  readonly kind: SentKind | 'mail'
  readonly item: string
  /** The recipient of a note. */
  readonly to?: string
}

/** The rows of each book. */
interface Books {
  readonly did: Deed
  readonly heard: {
    readonly kind: ItemKind
    readonly item: string
    readonly by: string
    readonly ms: number
    /** When the process began that has heard it. */
    readonly lifeMs?: number
  }
  /** The machines that take the fifth seat, one after the other. */
  readonly spares: { readonly name: string; readonly agent: AgentId; readonly home: string }
  /** The operator begins to remove a spare. */
  readonly leaving: { readonly name: string }
  /** `trust remove`, and all that it asked for, has succeeded at an agent. */
  readonly removed: { readonly name: string; readonly at: string; readonly ms: number }
  readonly losses: Loss
  /** What was pending on a removed machine or refused at its removal, or pending on a lost one and not in its backup. */
  readonly stranded: Pending & { readonly at: string }
  /** A copy of the vault has told its program that an entry counts no more. */
  readonly withdrawn: { readonly item: string; readonly by: string }
  readonly joined: { readonly name: string; readonly ms: number }
  /** A member of the cluster has found that it counts. */
  readonly counting: { readonly name: string; readonly ms: number }
  readonly callers: { readonly name: string; readonly address: string; readonly ms: number }
  /** Without `ms`, the revocation of a ticket key has only begun. */
  readonly revoked: { readonly item: string; readonly ms?: number }
  readonly accused: { readonly by: string; readonly agent: string; readonly of: string }
  /** No new item begins. */
  readonly over: { readonly ms: number }
}

/** What an agent finds in its stores. A kind is missing if the agent has no such store, or cannot read it. */
export type Holdings = Readonly<Partial<Record<KeptKind, readonly string[]>>>

export class Ledger {
  readonly folder: string

  constructor(folder: string) {
    this.folder = folder
  }

  add<Book extends keyof Books>(book: Book, row: Books[Book]): void {
    writeFileSync(join(this.folder, `${book}.lines`), `${JSON.stringify(row)}\n`, { flag: 'a' })
  }

  rows<Book extends keyof Books>(book: Book): Books[Book][] {
    return linesOf(this.folder, book).lines.map((line) => JSON.parse(line) as Books[Book])
  }

  hold(name: string, holdings: Holdings): void {
    const path = join(this.folder, `${name}-holds.json`)
    writeFileSync(`${path}.new`, JSON.stringify(holdings))
    renameSync(`${path}.new`, path)
  }

  holdings(name: string): Holdings {
    try {
      return JSON.parse(readFileSync(join(this.folder, `${name}-holds.json`), 'utf8')) as Holdings
    } catch {
      return {}
    }
  }
}

export const itemOf = (author: string, bornMs: number): string => `${author}.${bornMs}`
export const authorOf = (item: string): string => item.slice(0, item.indexOf('.'))
export const bornMsOf = (item: string): number => Number(item.slice(item.indexOf('.') + 1))
