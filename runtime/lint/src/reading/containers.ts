// Finds the agents in a Compose file and in manifests of Kubernetes, with their variables and
// command lines. A container counts if its image or command is Myelin, or if it has one of its settings.

import { environmentName } from '@myelin/node/inspection'
import type { LintPlace } from '../model/results.ts'
import {
  isTable,
  type KeyPath,
  type Launch,
  type LintDocument,
  type PlacedText,
  valueAt,
} from '../model/subject.ts'
import { isFilledLater, variableAt } from './launches.ts'
import { isFenced } from './network-policies.ts'
import type { Reading } from './reading.ts'

export interface FoundLaunch {
  readonly name: string
  readonly place: LintPlace
  readonly launch: Launch
}

/** An entry of a ConfigMap or Secret that is a file. */
export interface EmbeddedFile {
  readonly name: string
  readonly text: string
  /** That of its key. */
  readonly place: LintPlace
}

/** A value of a document, with the way to it. */
interface Part {
  readonly document: LintDocument
  readonly path: KeyPath
}

/** Where the workloads of Kubernetes have their pod. */
const podPaths: readonly KeyPath[] = [
  [],
  ['spec', 'template'],
  ['spec', 'jobTemplate', 'spec', 'template'],
]
const program = /(?:^|\/)myelin$/

export function isManifest({ content }: LintDocument): boolean {
  if (!isTable(content)) return false
  return isTable(content.services) || ('apiVersion' in content && 'kind' in content)
}

export function launchesIn(documents: readonly LintDocument[], reading: Reading): FoundLaunch[] {
  const objects = objectsIn(documents)
  const settings = new Set([...reading.declared.leaves.keys()].map(environmentName))
  for (const name of ['MYELIN_PASSPHRASE', 'MYELIN_PIN', 'MYELIN_CONFIG']) settings.add(name)
  const policies = objects.map((one) => at(one))
  return objects
    .flatMap((one) => [...servicesOf(one), ...containersOf(one, policies), ...dataOf(one)])
    .filter(
      ({ isMyelin, launch }) =>
        isMyelin || [...launch.variables.keys()].some((name) => settings.has(name)),
    )
}

export function embeddedFilesIn(documents: readonly LintDocument[]): EmbeddedFile[] {
  return objectsIn(documents).flatMap((object) =>
    [...entriesOf(object)].flatMap(([name, { text, place }]) =>
      text === undefined ? [] : [{ name, text, place }],
    ),
  )
}

type Candidate = FoundLaunch & { readonly isMyelin: boolean }

function objectsIn(documents: readonly LintDocument[]): Part[] {
  return documents.flatMap((document) => {
    const whole = { document, path: [] }
    return at(whole, 'kind') === 'List' ? partsOf(whole, 'items') : [whole]
  })
}

function servicesOf(file: Part): Candidate[] {
  return partsOf(file, 'services').map((service) => {
    const variables = new Map<string, PlacedText>()
    for (const entry of partsOf(service, 'environment')) {
      const key = entry.path.at(-1)
      const [name = '', ...rest] = typeof key === 'string' ? [key] : textOf(at(entry)).split('=')
      const listed = rest.length === 0 ? undefined : rest.join('=')
      variables.set(name, variableOf(typeof key === 'string' ? at(entry) : listed, entry))
    }
    const more = ['env_file', 'extends'].find((key) => at(service, key) !== undefined)
    const name = `service ${shownName(service.path.at(-1))}`
    const moreIn = more && `its ${more}`
    return candidate(service, name, ['entrypoint', 'command'], { variables, moreIn })
  })
}

function containersOf(object: Part, objects: readonly unknown[]): Candidate[] {
  return podPaths.flatMap((path) => {
    const pod = { ...object, path: [...object.path, ...path] }
    const all = ['initContainers', 'containers'].flatMap((key) => partsOf(pod, 'spec', key))
    const namespace = at(object, 'metadata', 'namespace')
    return all.map((container) => {
      const variables = new Map(
        partsOf(container, 'env').map((entry) => {
          const value = at(entry, 'valueFrom') === undefined ? (at(entry, 'value') ?? '') : null
          return [textOf(at(entry, 'name')), variableOf(value, entry, isFilledInPod)]
        }),
      )
      const names = [at(object, 'metadata', 'name'), at(container, 'name')].map(shownName)
      return candidate(container, `container ${names.join('/')}`, ['command', 'args'], {
        variables,
        moreIn: at(container, 'envFrom') === undefined ? undefined : 'its envFrom',
        isFenced: (port) => isFenced({ pod: at(pod), namespace, port }, objects),
      })
    })
  })
}

/** The variables of a ConfigMap or a Secret, which containers take by `envFrom`. */
function dataOf(object: Part): Candidate[] {
  const variables = entriesOf(object)
  const name = `${shownName(at(object, 'kind'))} ${shownName(at(object, 'metadata', 'name'))}`
  return variables.size === 0 ? [] : [candidate(object, name, [], { variables })]
}

function entriesOf(object: Part): Map<string, PlacedText> {
  const kind = at(object, 'kind')
  if (kind !== 'ConfigMap' && kind !== 'Secret') return new Map()
  return new Map(
    [...partsOf(object, 'data'), ...partsOf(object, 'stringData')].map((entry) => {
      const written = textOf(at(entry) ?? '')
      const isEncoded = kind === 'Secret' && entry.path.at(-2) === 'data'
      const text = isEncoded ? Buffer.from(written, 'base64').toString() : written
      const name = String(entry.path.at(-1))
      // A tool such as envsubst fills these in before they are applied.
      const isLater = !name.includes('.') && /^\$\{\w+\}$/.test(written)
      return [name, { text: isLater ? undefined : text, place: placeOf(entry) }]
    }),
  )
}

function candidate(
  container: Part,
  name: string,
  commandKeys: readonly string[],
  launch: Omit<Launch, 'words'>,
): Candidate {
  const written = commandKeys.flatMap((key) => {
    const isLine = typeof at(container, key) === 'string'
    const parts = isLine ? [{ ...container, path: [...container.path, key] }] : undefined
    return (parts ?? partsOf(container, key)).map((part) => ({ part, isLine }))
  })
  const commands: PlacedText[][] = [[]]
  for (const [index, { part, isLine }] of written.entries()) {
    const [text, place] = [textOf(at(part)), placeOf(part)]
    const before = written[index - 1]
    const isScript = before !== undefined && /^-[a-z]*c$/.test(textOf(at(before.part)))
    if (isLine || (isScript && /\s/.test(text))) addScript(commands, text, place)
    else commands.at(-1)?.push({ text, place })
  }
  const own = commands.flatMap((words) => {
    // The program is not the value of an option, such as the folder /var/lib/myelin.
    const start = words.findIndex(
      ({ text = '' }, index) =>
        program.test(text) &&
        !/^-(?![a-z]*c$)./.test(words[index - 1]?.text ?? '') &&
        text[0] !== '-',
    )
    return start < 0 ? [] : [words.slice(start + 1)]
  })
  const isMyelin = own.length > 0 || /(?:^|\/)myelin(?:[:@]|$)/.test(textOf(at(container, 'image')))
  const words = own.length > 0 ? own.flat() : commands.flat()
  const title = `${container.document.file}, ${name}`
  const ownWords = new Set(own.flat())
  const outerWords = commands.flat().filter((word) => !ownWords.has(word))
  const place = placeOf(container)
  // A shell sets these for the command, so they replace the variables of the container.
  const variables = new Map(launch.variables)
  for (const word of outerWords) {
    const [, name, value = ''] = /^([A-Z][A-Z0-9_]*)=(.*)$/s.exec(word.text ?? '') ?? []
    if (name === undefined) continue
    variables.set(name, variableAt(word.place, value))
  }
  return { name: title, place, launch: { ...launch, variables, words, outerWords }, isMyelin }
}

/** Splits the text of a shell into commands and words. Quotes hold words together. */
function addScript(commands: PlacedText[][], script: string, place: LintPlace): void {
  const tokens = /#.*|[\n;|&]|(?:"[^"]*"|'[^']*'|[^\s;|&"'])+/g
  for (const [token] of script.replaceAll('\\\n', ' ').matchAll(tokens)) {
    const text = token.replace(/"([^"]*)"|'([^']*)'/g, '$1$2')
    const isScript = /^-[a-z]*c$/.test(commands.at(-1)?.at(-1)?.text ?? '') && /\s/.test(text)
    if (/^[#\n;|&]/.test(token)) commands.push([])
    else if (isScript && text !== token) addScript(commands, text, place)
    else commands.at(-1)?.push({ text, place })
  }
}

function variableOf(value: unknown, entry: Part, isLater = isFilledLater): PlacedText {
  const [text, place] = [textOf(value), placeOf(entry)]
  if (value === null || value === undefined) return { text: undefined, place }
  return variableAt(place, text, isLater(text))
}

/** Kubernetes expands `$(NAME)`, and a tool such as envsubst `${NAME}`. `$NAME` stays as it is. */
function isFilledInPod(text: string): boolean {
  return /\$[({]/.test(text.replaceAll('$$', ''))
}

function at({ document, path }: Part, ...below: KeyPath): unknown {
  return valueAt(document.content, [...path, ...below])
}

/** The items of a list, or the values of a table. */
function partsOf(part: Part, ...below: KeyPath): Part[] {
  const value = at(part, ...below)
  const keys = Array.isArray(value) ? [...value.keys()] : isTable(value) ? Object.keys(value) : []
  return keys.map((key) => ({ ...part, path: [...part.path, ...below, key] }))
}

function placeOf({ document, path }: Part): LintPlace {
  return document.placeOf(path)
}

function shownName(name: unknown): string {
  return typeof name === 'string' && /^[\w.-]{1,63}$/.test(name) ? name : '?'
}

/** `String` would throw for a table with the key `toString`. */
function textOf(value: unknown): string {
  return typeof value === 'object' && value !== null ? '(no text)' : String(value)
}
