// Makes a subject of the sources of one configuration, merged by the code that an agent uses. A value
// that is refused, or filled in later, is unknown: the rules that need it are not checked.

import { isAbsolute, join } from 'node:path'
import { expandHome } from '@myelin/feature'
import { defaultRules, type Rules, readPolicyDocument } from '@myelin/guard'
import type {
  Configuration,
  ConfigurationFault,
  Origin,
  PartialConfiguration,
} from '@myelin/node/inspection'
import {
  environmentName,
  expectation,
  mergeConfiguration,
  rulesOf,
  unknownRole,
} from '@myelin/node/inspection'
import type { LintPlace } from '../model/results.ts'
import {
  type LintDocument,
  NoVerdict,
  notApplicable,
  notChecked,
  type PlacedText,
  type Subject,
  valueAt,
} from '../model/subject.ts'
import { readDocument } from './documents.ts'
import { addUnread, detailsMend, type Reading } from './reading.ts'

export interface SettingsSources {
  readonly name: string
  readonly place: LintPlace
  readonly documents?: readonly LintDocument[]
  readonly variables?: ReadonlyMap<string, PlacedText>
  /** By the path of the setting. */
  readonly flags?: ReadonlyMap<string, PlacedText>
  readonly code?: PartialConfiguration | undefined
  /** Set if there is a source that was not read, and says which. */
  readonly moreIn?: string | undefined
  readonly pathOf: Subject['pathOf']
}

type PolicyParts = Pick<Subject, 'rules' | 'policyPlaceOf' | 'documents'>

/** The settings that become rules, unless a policy file replaces them. */
const ruleSettings = /^(?:access\.(?:allow|deny)|response\.(?!isWatching)\w+)$/

/** Lists of roles that an agent compares with its policy when it starts, unless `usedBy` is empty. */
const roleSettings: readonly { readonly setting: string; readonly usedBy: string }[] = [
  { setting: 'certificates.attestedRoles', usedBy: 'certificates.attestedRoles' },
  { setting: 'credentials.roles', usedBy: 'credentials.accept' },
]

export async function settingsSubject(
  reading: Reading,
  sources: SettingsSources,
): Promise<Subject> {
  const { name, place, documents = [], variables = new Map(), flags = new Map(), moreIn } = sources
  const textsOf = (all: ReadonlyMap<string, PlacedText>) =>
    Object.fromEntries([...all].map(([key, { text }]) => [key, text]))
  const { value, origins, faults } = mergeConfiguration({
    files: documents.map(({ file, content }) => ({ name: file, content })),
    environment: textsOf(variables),
    flags: textsOf(flags),
    features: reading.features,
    ...(sources.code !== undefined && { code: sources.code }),
  })
  const placeIn = ({ kind, name }: Origin, path: string): LintPlace | undefined =>
    kind === 'file'
      ? documents.findLast(({ file }) => file === name)?.placeOf(path.split('.'))
      : (kind === 'flag' ? flags : variables).get(name)?.place
  for (const fault of faults) {
    const found = { subject: name, place: placeIn(fault.origin, fault.path) ?? place }
    reading.faults.push({ rule: 'invalid-setting', ...found, ...wordsFor(fault, reading) })
  }
  const refused = faults.filter((fault) => !isRelation(fault, reading)).map(({ path }) => path)
  const lookUp = (path: string) => {
    const { kind } = origins.get(path) ?? notChecked(`this version has no setting ${path}`)
    const given = flags.get(path) ?? variables.get(environmentName(path))
    if (given !== undefined && given.text === undefined) notChecked(`${path} is filled in later`)
    if (refused.some((one) => one === '' || `${path}.`.startsWith(`${one}.`)))
      notChecked('a setting that the rule needs is not valid')
    if (moreIn !== undefined && kind !== 'flag' && kind !== 'environment')
      notChecked(`more settings are in ${moreIn}`)
    return valueAt(value, path.split('.'))
  }
  const placeOf = (path: string) => {
    const origin = origins.get(path)
    return origin && placeIn(origin, path)
  }
  const subject = { name, place, lookUp, placeOf, pathOf: sources.pathOf }
  const policy = await policyOf(reading, subject, value)
  addUnknownRoles(reading, { ...subject, rules: policy.rules })
  const rules = () => {
    for (const path of origins.keys()) if (ruleSettings.test(path)) lookUp(path)
    return policy.rules()
  }
  for (const { file, text } of documents) reading.texts.set(file, text)
  return { ...subject, ...policy, rules, documents: [...documents, ...policy.documents] }
}

/** A policy file by itself. */
export function policySubject(reading: Reading, document: LintDocument): Subject {
  const none = () => notApplicable('a policy has no settings')
  return {
    name: document.file,
    place: document.placeOf([]),
    isPolicy: true,
    lookUp: none,
    placeOf: () => undefined,
    pathOf: none,
    ...policyIn(reading, document, defaultRules),
  }
}

/** Resolves the names in settings against the folder in which the agent runs. */
export function pathsFrom(folder: string): Subject['pathOf'] {
  return (named) => {
    const path = expandHome(named)
    return isAbsolute(path) ? path : join(folder, path)
  }
}

export async function policyOf(
  reading: Reading,
  subject: Pick<Subject, 'lookUp' | 'pathOf'>,
  settings: Configuration,
): Promise<PolicyParts> {
  let path: string
  try {
    const named = subject.lookUp('access.policyFile') as string | undefined
    if (named === undefined) return { rules: () => rulesOf(settings), documents: [] }
    path = subject.pathOf(named)
  } catch (error) {
    const rules = () => {
      throw error
    }
    return { rules, documents: [] }
  }
  const read = await readDocument(path)
  if (read.ok) return policyIn(reading, read.value, rulesOf(settings))
  const isMissing = read.code === 'ENOENT' || read.code === 'ENAMETOOLONG'
  if (!isMissing) addUnread(reading, read)
  const why = `the file of access.policyFile ${isMissing ? 'is not here' : 'cannot be read'}`
  return { rules: () => notChecked(why), documents: [] }
}

function policyIn(reading: Reading, document: LintDocument, base: Rules): PolicyParts {
  const { file, text, content } = document
  const read = readPolicyDocument(content, base)
  reading.texts.set(file, text)
  for (const { path } of read.ok ? [] : read.faults)
    reading.faults.push({
      rule: 'invalid-setting',
      subject: file,
      place: document.placeOf(path.split('.')),
      message: 'The policy has a name or a value here that is not allowed.',
      mend: detailsMend.replace('config check', 'policy check'),
    })
  return {
    rules: () => (read.ok ? read.value : notChecked('the policy is not valid')),
    policyPlaceOf: (path) =>
      valueAt(content, path.slice(0, 2)) === undefined ? undefined : document.placeOf(path),
    documents: [document],
  }
}

function addUnknownRoles(
  reading: Reading,
  subject: Pick<Subject, 'name' | 'place' | 'lookUp' | 'placeOf' | 'rules'>,
): void {
  const listAt = (path: string) => subject.lookUp(path) as readonly string[]
  for (const { setting, usedBy } of roleSettings) {
    try {
      if (listAt(usedBy).length === 0) continue
      if (unknownRole(listAt(setting), subject.rules().policy) === undefined) continue
    } catch (error) {
      if (error instanceof NoVerdict) continue
      throw error
    }
    reading.faults.push({
      rule: 'invalid-setting',
      subject: subject.name,
      setting,
      place: subject.placeOf(setting) ?? subject.placeOf(usedBy) ?? subject.place,
      message: `The policy lacks a role of ${setting}.`,
      mend: 'Name only roles of the policy, or add the role to it.',
    })
  }
}

function isRelation({ problem }: ConfigurationFault, { declared }: Reading): boolean {
  return declared.relations.some((relation) => relation.problem === problem)
}

/** Uses only words of our own, because the fault quotes the value or the unknown name. */
function wordsFor(fault: ConfigurationFault, reading: Reading) {
  const { path, problem, expected, origin, reason } = fault
  const setting = reading.declared.leaves.get(path)
  const from = { environment: ' in the environment', flag: ' in an option' }[origin.kind as string]
  if (isRelation(fault, reading))
    return { setting: path, message: `${path} ${problem}.`, mend: `Expected: ${expected}.` }
  if (setting !== undefined) {
    const message = `The value of ${path}${from ?? ''} is not allowed.`
    return { setting: path, message, mend: `Expected: ${expectation(setting)}.` }
  }
  if (reason === 'unknown_setting')
    return { message: `A name${from ?? ' here'} is no setting.`, mend: `Expected: ${expected}.` }
  const message =
    origin.kind === 'default'
      ? 'There are more errors than are shown.'
      : 'A table of settings is expected here.'
  return { message, mend: detailsMend }
}
