// Changes to the files of one coding agent. Before the first change, a copy of the file is put beside
// it. The copy also tells what was there before, when Myelin is removed again.

import { existsSync, rmSync } from 'node:fs'
import { MyelinError } from '@myelin/base'
import type { CodingClient, FileEdit, MyelinCommand, Traces, UserPlace } from './coding-client.ts'
import { isBlank, restoredText } from './restored-text.ts'
import { readUserFile, requireWritable, writeUserFile } from './user-file.ts'

export interface FileChange extends Pick<FileEdit, 'path' | 'places'> {
  /** Undefined if there is no file. */
  readonly before: string | undefined
  readonly after: string | undefined
}

export interface Refusal {
  readonly path: string
  readonly reason: string
}

export interface ClientPlan {
  readonly client: CodingClient
  readonly changes: readonly FileChange[]
  readonly refusals: readonly Refusal[]
  /** The variables of its entries. One that is there stays, even if this run does not have it. */
  readonly environment: MyelinCommand['environment']
}

export interface ClientWish {
  readonly client: CodingClient
  readonly myelin: MyelinCommand
  /** False only plans the changes. With true, the result has those that were made. */
  readonly isApplied: boolean
}

export interface ClientTraces extends Traces {
  readonly refusals: readonly Refusal[]
}

const copySuffix = '.before-myelin'
/** A client that runs may save its file at any moment. */
const triesMax = 5

/** What the files of a client hold of Myelin. */
export function inspectClient(edits: readonly FileEdit[]): ClientTraces {
  const refusals: Refusal[] = []
  const all = edits.map((edit) =>
    refusing(edit, refusals, () => edit.inspect(readUserFile(edit.path) ?? '')),
  )
  const isConnected = all.some((one) => one?.isConnected)
  return { isConnected, server: all.find((one) => one?.server)?.server, refusals }
}

/** If one file of the client cannot be edited, none is. */
export function connectFiles(
  place: UserPlace,
  wish: ClientWish & { readonly isRecorded?: boolean },
): ClientPlan {
  const { client, myelin, isApplied } = wish
  const found = client.edits(place, myelin)
  const { server, ...traces } = inspectClient(found)
  // The user may have changed the entries until they no longer look like Myelin's.
  const isKnown = wish.isRecorded === true || hasCopy(found)
  const isConnected = traces.isConnected || (server !== undefined && isKnown)
  const environment = { ...server?.environment, ...myelin.environment }
  const edits = client.edits(place, { ...myelin, environment })
  const run = (isWritten: boolean) =>
    changeAll(edits, isWritten, {
      textOf: (edit, text) => edit.add(text ?? '', !isConnected),
      prepare: (edit, text) => keepCopy(edit, text, !isConnected),
    })
  const planned = run(false)
  if (planned.refusals.length > 0) return { client, environment, ...planned, changes: [] }
  return { client, environment, ...(isApplied ? run(true) : planned) }
}

/** `recorded` are the places at which the client is known to have been connected. */
export function disconnectFiles(
  place: UserPlace,
  wish: ClientWish & { readonly recorded: readonly UserPlace[] },
): ClientPlan {
  const { client, myelin, isApplied, recorded } = wish
  const others = [place, ...recorded].flatMap((one) => [
    client.edits(one, myelin),
    client.formerEdits?.(one, myelin) ?? [],
  ])
  // Entries that the user wrote, in files that were never changed, are not Myelin's.
  const connected = [
    ...recorded.flatMap((one) => client.edits(one, myelin)),
    ...others.filter(mayBeConnected).flat(),
  ]
  const edits = [...new Map(connected.map((edit) => [edit.path, edit])).values()]
  const result = changeAll(edits, isApplied, {
    textOf: (edit, text) =>
      text === undefined || !mentionsMyelin(text)
        ? text
        : restoredText(edit, text, readUserFile(edit.path + copySuffix)),
  })
  for (const { path } of isApplied ? edits : [])
    if (!result.refusals.some((one) => one.path === path) && existsSync(path + copySuffix))
      rmSync(path + copySuffix)
  return { client, environment: {}, ...result }
}

/** Also true for a damaged file that looks as if it had Myelin's entries. */
export function mayBeConnected(edits: readonly FileEdit[]): boolean {
  if (hasCopy(edits)) return true
  const { isConnected, refusals } = inspectClient(edits)
  const mentions = (edit: Refusal) => mentionsMyelin(readUserFile(edit.path) ?? '')
  return isConnected || refusals.some((one) => refusing(one, [], () => mentions(one)))
}

function hasCopy(edits: readonly FileEdit[]): boolean {
  return edits.some(({ path }) => existsSync(path + copySuffix))
}

function mentionsMyelin(text: string): boolean {
  return /myelin|--client/i.test(text)
}

interface Steps {
  textOf(edit: FileEdit, text: string | undefined): string | undefined
  prepare?(edit: FileEdit, text: string | undefined): void
}

function changeAll(edits: readonly FileEdit[], isWritten: boolean, { textOf, prepare }: Steps) {
  const refusals: Refusal[] = []
  const change = (edit: FileEdit): FileChange | undefined => {
    const { path, places } = edit
    for (let tries = 0; tries < triesMax; tries += 1) {
      const before = readUserFile(path)
      const after = textOf(edit, before)
      if (after === before) return undefined
      requireWritable(path)
      if (isWritten) prepare?.(edit, before)
      if (!isWritten || writeUserFile(path, { before, after }))
        return { path, places, before, after }
    }
    refusals.push({ path, reason: 'another program keeps changing it' })
    return undefined
  }
  const changes = edits.flatMap((edit) => refusing(edit, refusals, () => change(edit)) ?? [])
  return { changes, refusals }
}

/** A copy from an earlier connection, whose entries are gone, says nothing about this one. */
function keepCopy(edit: FileEdit, text: string | undefined, isFirst: boolean): void {
  if (text === undefined) return
  const path = edit.path + copySuffix
  if (!isFirst && existsSync(path)) return
  if (edit.inspect(text).isConnected && isBlank(edit.remove(text, ''))) return
  writeUserFile(path, { before: readUserFile(path), after: text, like: edit.path })
}

/** Turns a fault of the file or of the system into a refusal. */
function refusing<Value>(
  { path }: { readonly path: string },
  refusals: Refusal[],
  work: () => Value,
): Value | undefined {
  try {
    return work()
  } catch (error) {
    const { code, syscall } = error as NodeJS.ErrnoException
    if (error instanceof MyelinError) refusals.push({ path, reason: error.message })
    else if (syscall !== undefined) refusals.push({ path, reason: `${syscall} fails with ${code}` })
    else if (error instanceof RangeError)
      refusals.push({ path, reason: 'it is too large or too deep' })
    else throw error
    return undefined
  }
}
