// Reads one agent as `myelin up` would find it: files, variables and options together, and its home.

import { homeSources, recordPath } from '@myelin/agent/requirements'
import { isAgentHome, mergeConfiguration } from '@myelin/node/inspection'
import { type LintDocument, NoVerdict, type PlacedText, type Subject } from '../model/subject.ts'
import { addHome } from './agents.ts'
import { readDocument } from './documents.ts'
import { addUnread, type Reading } from './reading.ts'
import { pathsFrom, settingsSubject } from './settings-subject.ts'

/** The sources of one agent. Later ones override earlier ones. */
export interface LintSources {
  readonly files?: readonly string[] | undefined
  /** Variables such as `process.env`. */
  readonly environment?: Readonly<Record<string, string | undefined>> | undefined
  /** Values as typed, by path: `{ 'log.level': 'debug' }`. */
  readonly flags?: Readonly<Record<string, string>> | undefined
  /** The home if the settings name none. */
  readonly defaultHome?: string | undefined
}

export async function addOwnAgent(reading: Reading, sources: LintSources): Promise<void> {
  const { files = [], environment = {}, flags = {} } = sources
  const pathOf = pathsFrom('.')
  let documents: LintDocument[] = []
  for (const file of files) {
    const read = await readDocument(pathOf(file))
    if (read.ok) documents.push(read.value)
    else addUnread(reading, read)
  }
  const isWhole = documents.length === files.length
  if (isWhole) documents = await withHomeDocuments(documents, sources)
  const subject = await settingsSubject(reading, {
    name: (isWhole ? documents.map(({ file }) => file) : files).join(' and ') || 'the environment',
    place: documents.at(-1)?.placeOf([]) ?? {},
    documents,
    pathOf,
    variables: withoutPlaces(environment),
    flags: withoutPlaces(flags),
    moreIn: isWhole ? undefined : 'a file that cannot be read',
  })
  const named = homeOf(subject)
  const home = named === undefined ? sources.defaultHome : pathOf(named)
  if (home !== undefined && isAgentHome(home)) {
    const place = subject.place.file === undefined ? { file: home } : subject.place
    return await addHome(reading, home, { ...subject, place })
  }
  reading.subjects.push(subject)
  const place = subject.placeOf('home')
  // A file may be for an agent that is not created yet. A home that was asked for has to be there.
  if (home !== undefined && place?.file === undefined)
    addUnread(reading, { problem: 'There is no agent in this home.', place: { file: home } })
}

/** The files and requirements with which a command would start the agent. */
async function withHomeDocuments(
  documents: LintDocument[],
  { files: named, environment = {}, flags = {}, defaultHome }: LintSources,
): Promise<LintDocument[]> {
  const files = documents.map(({ file, content }) => ({ name: file, content }))
  const { home = defaultHome } = mergeConfiguration({ files, environment, flags }).value
  if (home === undefined || !isAgentHome(home)) return documents
  const local = named?.join() === 'myelin.toml' ? files[0] : undefined
  const chosen = await homeSources(home, { files: local ? [] : files, environment, flags }, local)
  const all: LintDocument[] = []
  for (const { name: file, content } of chosen.files) {
    const given = documents.find((one) => one.file === file)
    if (given !== undefined) all.push(given)
    if (given !== undefined || Object.keys(content ?? {}).length === 0) continue
    const read = file === recordPath(home) ? undefined : await readDocument(file)
    all.push({ file, text: '', placeOf: () => ({ file }), ...(read?.ok && read.value), content })
  }
  return all
}

function homeOf(subject: Subject): string | undefined {
  try {
    return subject.lookUp('home') as string | undefined
  } catch (error) {
    if (error instanceof NoVerdict) return undefined
    throw error
  }
}

function withoutPlaces(
  values: Readonly<Record<string, string | undefined>>,
): Map<string, PlacedText> {
  const given = Object.entries(values).filter(([, text]) => text !== undefined)
  return new Map(given.map(([name, text]) => [name, { text, place: {} }]))
}
