// Makes a subject of the way a process is started: its variables and its command line.

import { builtInFeatures } from '@myelin/node/inspection'
import type { LintPlace } from '../model/results.ts'
import { type Launch, notChecked, type PlacedText, type Subject } from '../model/subject.ts'
import type { Reading } from './reading.ts'
import { settingsSubject } from './settings-subject.ts'

/** Options of `myelin up` that stand for a setting. */
const optionSettings = new Map<string, { readonly setting: string; readonly kind?: string }>([
  ['--listen', { setting: 'listen' }],
  ['--peer', { setting: 'peers' }],
  ['--mesh-key', { setting: 'mesh.keyFile' }],
  ...builtInFeatures
    .flatMap(({ daemonOptions = {} }) => Object.entries(daemonOptions))
    .map(([name, option]) => [`--${name}`, option] as const),
])

/** `${NAME}` and `$NAME` of Compose and shells, and `$(NAME)` of Kubernetes. `$$` is a dollar sign. */
export function isFilledLater(text: string): boolean {
  return /\$[{(A-Za-z_]/.test(text.replaceAll('$$', ''))
}

/** The value of a variable, which is known unless it has references. */
export function variableAt(
  place: LintPlace,
  value: string,
  isLater = isFilledLater(value),
): PlacedText {
  return isLater ? { text: undefined, template: value, place } : { text: value, place }
}

/** What is written out in a text: each reference becomes its default, or else a lone `$`. */
export function withoutReferences(template: string): string {
  const parts = /([$\\]\$)|(\$\{\w+:?[-+=]|\})|\$(?:\{[^}]*\}?|\([^)]*\)?|[A-Za-z_]\w*)/g
  return template.replace(parts, (_, escaped?: string, aroundDefault?: string) =>
    aroundDefault === undefined ? (escaped ?? '$') : '',
  )
}

/** Returns the value of each use of an option, written as `--name value` or `--name=value`. */
export function optionValues(words: readonly PlacedText[], ...names: string[]): PlacedText[] {
  return words.flatMap(({ text = '', place }, at) => {
    if (names.includes(text)) return words.slice(at + 1, at + 2)
    const name = names.find((one) => text.startsWith(`${one}=`))
    return name === undefined ? [] : [{ text: text.slice(name.length + 1), place }]
  })
}

export async function launchSubject(
  reading: Reading,
  about: { readonly name: string; readonly place: LintPlace },
  launch: Launch,
  pathOf: Subject['pathOf'] = () => notChecked('the files that it names are in the container'),
): Promise<Subject> {
  const { variables, words } = launch
  const known = (text: string | undefined) =>
    text === undefined || isFilledLater(text) ? undefined : text
  const flags = new Map<string, PlacedText>()
  for (const [name, { setting, kind }] of optionSettings) {
    const given = kind === 'flag' ? words.filter(({ text }) => text === name) : []
    const values = kind === 'flag' ? given.map((one) => ({ ...one, text: 'true' })) : undefined
    const all = values ?? optionValues(words, name)
    const text = known(all.map((one) => one.text).join(','))
    if (all[0] !== undefined) flags.set(setting, { text, place: all[0].place })
  }
  let { moreIn } = launch
  for (const { text = '', place } of optionValues(words, '--set', '-s')) {
    const [path = '', ...value] = text.split('=')
    if (isFilledLater(path)) moreIn = 'an option that is filled in later'
    else flags.set(path, { text: known(value.join('=')), place })
  }
  const mayBeOptions = ({ text = '' }: PlacedText, at: number) =>
    text.startsWith('$') && isFilledLater(text) && !/^-[^=]*$/.test(words[at - 1]?.text ?? '')
  if (words.some(mayBeOptions)) moreIn = 'a word of its command that is filled in later'
  if (variables.has('MYELIN_CONFIG') || optionValues(words, '--config', '-c').length > 0)
    moreIn ??= 'a configuration file that it names'
  const subject = await settingsSubject(reading, { ...about, variables, flags, moreIn, pathOf })
  return { ...subject, launch }
}

/** Reads lines of `NAME=value`, as Compose, systemd and shells have them in files. */
export function variablesIn(
  file: string,
  text: string,
): { readonly variables: Map<string, PlacedText>; readonly faulty: LintPlace | undefined } {
  const variables = new Map<string, PlacedText>()
  let faulty: LintPlace | undefined
  const entries =
    /^[ \t]*(?:export[ \t]+)?([\w.-]+)[ \t]*=[ \t]*(?:"((?:\\.|[^"\\])*)"|'([^']*)'|(.*)).*|^.*/gm
  let line = 1
  for (const [whole, name, double, single, bare] of text.matchAll(entries)) {
    const place = { file, line, column: 1 }
    line += whole.split('\n').length
    const value = double?.replace(/\\(["\\])/g, '$1') ?? bare?.replace(/\s#.*/, '').trim()
    if (name !== undefined)
      variables.set(name, value === undefined ? { text: single, place } : variableAt(place, value))
    else if (/^\s*(?:export\s+)?MYELIN_/.test(whole)) faulty ??= place
  }
  return { variables, faulty }
}
