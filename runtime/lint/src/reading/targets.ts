// Finds out what a path is, and reads it. A file that was named has to be understood. In a folder,
// files of other programs are skipped and listed, but one that looks like ours and cannot be read fails.

import { existsSync } from 'node:fs'
import { readdir, stat } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { isAgentHome } from '@myelin/node/inspection'
import { folderEntriesMax } from '../model/limits.ts'
import type { LintPlace } from '../model/results.ts'
import {
  isTable,
  type LintDocument,
  notApplicable,
  notChecked,
  type Subject,
} from '../model/subject.ts'
import { addHome } from './agents.ts'
import { type EmbeddedFile, embeddedFilesIn, isManifest, launchesIn } from './containers.ts'
import { formatOf, parseManifests, parseStrictly, readText, type Unread } from './documents.ts'
import { launchSubject, variablesIn } from './launches.ts'
import { addUnread, type Reading } from './reading.ts'
import { pathsFrom, policySubject, settingsSubject } from './settings-subject.ts'

const foreignFolders = new Set(['node_modules', '.git'])
const variablesName = /^\.env(?:\.|$)|\.env$/i
const ownName = /^myelin(?![a-z])/i
const foreign = 'it has no settings of Myelin'

export async function addPath(reading: Reading, path: string): Promise<void> {
  const before = reading.subjects.length + reading.faults.length
  const info = await stat(path).catch(() => undefined)
  if (info?.isDirectory()) await addFolder(reading, path, { entries: 0 })
  else await addFile(reading, path, true)
  if (reading.subjects.length + reading.faults.length > before) return
  const problem = 'It has no settings, policy, container or home of Myelin.'
  addUnread(reading, { problem, place: { file: path } })
}

async function addFolder(reading: Reading, folder: string, seen: { entries: number }) {
  if (isAgentHome(folder)) return await addHome(reading, folder)
  if (existsSync(join(folder, 'register.sqlite')))
    return void reading.subjects.push(authoritySubject(folder))
  const entries = await readdir(folder, { withFileTypes: true }).catch(({ code }) => {
    addUnread(reading, { problem: `It cannot be read (${code}).`, place: { file: folder } })
    return []
  })
  for (const entry of entries.sort((a, b) => (a.name < b.name ? -1 : 1))) {
    const path = join(folder, entry.name)
    seen.entries += 1
    if (seen.entries === folderEntriesMax + 1) {
      const problem = `The search ended here, after ${folderEntriesMax} entries.`
      addUnread(reading, { problem, place: { file: path } })
    }
    if (seen.entries > folderEntriesMax) return
    if (foreignFolders.has(entry.name)) continue
    if (entry.isDirectory()) await addFolder(reading, path, seen)
    else if (formatOf(path) !== undefined || variablesName.test(entry.name))
      await addFile(reading, path, false)
    else if (entry.isSymbolicLink() && (await stat(path).catch(() => undefined))?.isDirectory())
      reading.skipped.push({ file: path, reason: 'links to folders are not followed' })
  }
}

function authoritySubject(folder: string): Subject {
  const none = () => notApplicable('an authority has no settings and no policy')
  const about = { name: folder, place: { file: folder }, authorityKeys: join(folder, 'keys') }
  return {
    ...about,
    documents: [],
    lookUp: none,
    placeOf: () => undefined,
    pathOf: none,
    rules: none,
  }
}

async function addFile(reading: Reading, file: string, isNamed: boolean): Promise<void> {
  const isOurs = isNamed || ownName.test(basename(file))
  const refuse = (unread: Unread) => {
    if (isOurs || unread.text === undefined || mentionsSettings(unread.text, reading))
      addUnread(reading, unread)
    else reading.skipped.push({ file, reason: 'it cannot be parsed, and names no setting' })
  }
  const read = await readText(file)
  if (!read.ok) return refuse(read)
  const [text, format] = [read.value, formatOf(file)]
  const before = reading.subjects.length + reading.faults.length
  const manifests = format === 'YAML' || format === 'JSON' ? manifestsIn(file, text) : undefined
  if (format === undefined && (variablesName.test(basename(file)) || /^MYELIN_\w+=/m.test(text)))
    await addVariables(reading, file, text)
  else if (manifests?.ok === false) return refuse(manifests)
  else if (manifests?.value.some(isManifest)) await addManifests(reading, manifests.value)
  else {
    const parsed = await parseStrictly(file, text)
    if (!parsed.ok) return refuse(parsed)
    await addDocument(reading, parsed.value, { isOurs, pathOf: pathsFrom(dirname(file)) })
  }
  if (reading.subjects.length + reading.faults.length > before) reading.texts.set(file, text)
  else if (!isNamed) reading.skipped.push({ file, reason: foreign })
}

/** Parsing twice is only worth it for a text that may be one. */
function manifestsIn(file: string, text: string) {
  return /\b(?:services|apiVersion)["']?\s*:/.test(text) ? parseManifests(file, text) : undefined
}

async function addDocument(
  reading: Reading,
  document: LintDocument,
  { isOurs, pathOf }: { readonly isOurs: boolean; readonly pathOf: Subject['pathOf'] },
): Promise<void> {
  const { file: name, content } = document
  if (isPolicy(content, isOurs)) reading.subjects.push(policySubject(reading, document))
  else if (isOurs || isConfiguration(content, reading)) {
    const sources = { name, place: document.placeOf([]), documents: [document], pathOf }
    reading.subjects.push(await settingsSubject(reading, sources))
  }
}

async function addVariables(reading: Reading, file: string, text: string): Promise<void> {
  const { variables, faulty } = variablesIn(file, text)
  if (faulty !== undefined)
    addUnread(reading, { problem: 'This line is not NAME=value.', place: faulty })
  const first = [...variables].find(([name]) => name.startsWith('MYELIN_'))
  if (first === undefined) return
  const [about, launch] = [
    { name: file, place: first[1].place },
    { variables, words: [] },
  ]
  const subject = await launchSubject(reading, about, launch, pathsFrom(dirname(file)))
  reading.subjects.push({ ...subject, variablesFile: file })
}

async function addManifests(reading: Reading, documents: readonly LintDocument[]): Promise<void> {
  for (const { launch, ...about } of launchesIn(documents, reading))
    reading.subjects.push(await launchSubject(reading, about, launch))
  const lines = documents[0]?.text.split('\n') ?? []
  for (const embedded of embeddedFilesIn(documents)) await addEmbedded(reading, embedded, lines)
}

async function addEmbedded(reading: Reading, embedded: EmbeddedFile, outer: readonly string[]) {
  const { name, text, place } = embedded
  const [format, { file = '', line = 1 }] = [formatOf(name), place]
  if (format === undefined) return
  // Only a literal block has its lines as they are, from the one after its key.
  const isBlock = /:\s*\|[-+\d]*\s*(?:#.*)?$/.test(outer[line - 1] ?? '')
  const moved = (inner: LintPlace) => (isBlock ? { file, line: line + (inner.line ?? 0) } : place)
  const isOurs = ownName.test(name)
  const parsed = await parseStrictly(file, text, format)
  if (!parsed.ok) {
    if (isOurs || mentionsSettings(text, reading))
      addUnread(reading, { ...parsed, place: moved(parsed.place) })
    return
  }
  const { content, placeOf } = parsed.value
  const shown = '\n'.repeat(isBlock ? line : line - 1) + (isBlock ? text : text.replace(/\n/g, ' '))
  const document: LintDocument = { file, text: shown, content, placeOf: (at) => moved(placeOf(at)) }
  const pathOf = () => notChecked('the files that it names are in the container')
  await addDocument(reading, document, { isOurs, pathOf })
}

/** `rates` and `response` are also groups of settings, but with other keys. */
function isPolicy(content: unknown, isOurs: boolean): boolean {
  if (!isTable(content)) return false
  const has = (table: unknown, ...keys: string[]) =>
    isTable(table) && keys.some((key) => key in table)
  const { roles, networks, rates, response } = content
  const sections = ['roles', 'requires', 'networks', 'rates', 'response']
  if (!Object.keys(content).every((key) => sections.includes(key)))
    return isTable(roles) && Object.values(roles).some((role) => has(role, 'sends', 'receives'))
  return (
    (isOurs && has(content, 'roles', 'requires', 'networks')) ||
    (isTable(roles) && Object.values(roles).some((role) => has(role, 'sends', 'receives'))) ||
    has(networks, 'allow', 'deny') ||
    has(rates, 'peer', 'types', 'network') ||
    has(response, 'onAlarm', 'onEvidence', 'durationsMs')
  )
}

/** At least half of its keys are settings, or it has one that no other program would have. */
function isConfiguration(content: unknown, { declared }: Reading): boolean {
  if (!isTable(content)) return false
  const paths = Object.entries(content).flatMap(([name, value]) =>
    isTable(value) ? Object.keys(value).map((key) => `${name}.${key}`) : [name],
  )
  const known = paths.filter((path) => declared.leaves.has(path))
  if (known.every((path) => path === 'name')) return false
  return 2 * known.length >= paths.length || known.some((path) => /\..*[A-Z]/.test(path))
}

function mentionsSettings(text: string, { declared }: Reading): boolean {
  if (/\bMYELIN_[A-Z]|["'\s]\/(?:ip[46]|dns[46]?)\/[^\s/]+\/(?:tcp|udp)\//.test(text)) return true
  const words = new Set(text.match(/\w+/g))
  if (words.has('sends') && words.has('receives') && words.has('roles')) return true
  if (!Object.keys(declared.root.members).some((group) => words.has(group))) return false
  return [...declared.leaves.keys()].some((path) => {
    const [group = '', name = ''] = path.split('.')
    const isDistinct = /[A-Z]/.test(name) || text.includes(`[${group}]`)
    return isDistinct && words.has(group) && words.has(name)
  })
}
