// Merges one configuration from its sources and validates it: defaults < files < environment <
// flags < code. Pure: the caller reads the files (`readConfigurationFile`) and passes the
// environment. Errors of all sources are reported together, also in values that a later source
// overrides, because they would cause trouble later.

import { isPlainObject } from '@myelin/base'
import { nearestName } from '@myelin/base/options'
import { type Group, quote, type Relation, type Setting } from '@myelin/feature'
import { type ConfigurationFault, FaultList, type Origin } from './config-faults.ts'
import { checkValue, checkWrittenValue, type Verdict } from './config-values.ts'
import { isDefault } from './defaults.ts'
import { suggestionsMax } from './limits.ts'

/** The prefix of all variables that set something. */
const environmentPrefix = 'MYELIN_'

/** Variables of Myelin that are not settings but belong to the command line or to tests. */
const environmentReserved: readonly string[] = [
  'MYELIN_COMMAND',
  'MYELIN_CONFIG',
  'MYELIN_DEBUG',
  'MYELIN_PASSPHRASE',
  'MYELIN_PIN',
  'MYELIN_SHARED',
]

/** The content of one file, parsed but not yet checked. */
export interface ConfigurationFile {
  /** The path as the user wrote it, for errors. */
  readonly name: string
  readonly content: unknown
}

export interface SettingSources {
  /** A later file overrides an earlier one. */
  readonly files?: readonly ConfigurationFile[]
  /** Variables such as `process.env`. `MYELIN_LOG__LEVEL` sets `log.level`. An empty variable sets nothing. */
  readonly environment?: Readonly<Record<string, string | undefined>>
  /** Values as typed, by path: `{ 'log.level': 'debug' }`. */
  readonly flags?: Readonly<Record<string, string | readonly string[] | undefined>>
  readonly code?: object
}

export interface DeclaredSettings<Value> {
  readonly root: Group
  /** By path, in the order of the reference. */
  readonly leaves: ReadonlyMap<string, Setting>
  readonly relations: readonly Relation<Value>[]
  /** Variables of the features that are no settings. */
  readonly variables: readonly string[]
}

export interface MergedSettings<Value> {
  /** Frozen. A value that was refused is left out. */
  readonly value: Value
  readonly origins: ReadonlyMap<string, Origin>
  readonly explicit: ReadonlySet<string>
  readonly faults: readonly ConfigurationFault[]
}

/** The values and the errors found so far. */
interface Draft extends Omit<DeclaredSettings<unknown>, 'relations'> {
  readonly values: Map<string, unknown>
  readonly origins: Map<string, Origin>
  /** The settings that somebody has set. A loaded configuration that is passed on keeps its defaults. */
  readonly explicit: Set<string>
  readonly faults: FaultList
}

const defaultOrigin: Origin = { kind: 'default', name: '' }

/** `dependentDefaults` returns, by their paths, the defaults that follow from other values. */
export function mergeSettings<Value>(
  declared: DeclaredSettings<Value>,
  sources: SettingSources,
  dependentDefaults: (values: ReadonlyMap<string, unknown>) => Readonly<Record<string, unknown>>,
): MergedSettings<Value> {
  const { root: settings, leaves } = declared
  const draft: Draft = {
    ...declared,
    values: new Map(),
    origins: new Map(),
    explicit: new Set(),
    faults: new FaultList(),
  }
  for (const [path, setting] of leaves) {
    draft.values.set(path, setting.default)
    draft.origins.set(path, defaultOrigin)
  }
  for (const { name, content } of sources.files ?? []) {
    // An empty YAML file is null and sets nothing.
    if (content !== null) addTable(draft, settings, content, '', { kind: 'file', name })
  }
  if (sources.environment !== undefined) addEnvironment(draft, sources.environment)
  addFlags(draft, sources.flags ?? {})
  if (sources.code !== undefined)
    addTable(draft, settings, sources.code, '', { kind: 'code', name: '' })

  const { values, origins, explicit } = draft
  for (const [path, value] of Object.entries(dependentDefaults(values)))
    if (origins.get(path) === defaultOrigin) values.set(path, Object.freeze(value))

  const value = build(settings, '', values) as Value
  checkRelations(draft, declared.relations, value)
  return { value, origins, explicit, faults: draft.faults.finish(defaultOrigin) }
}

/** The name of a variable: `session.handshakeTimeoutMs` is `MYELIN_SESSION__HANDSHAKE_TIMEOUT_MS`. */
export function environmentName(path: string): string {
  const words = path.split('.').map((name) => name.replace(/[A-Z]/g, (letter) => `_${letter}`))
  return `${environmentPrefix}${words.join('__').toUpperCase()}`
}

/** Walks a nested object along the declared settings, so that no other name is ever followed. */
function addTable(
  draft: Draft,
  group: Group,
  table: unknown,
  prefix: string,
  origin: Origin,
): void {
  if (!isPlainObject(table)) {
    const problem = `${quote(table)} is not a group of settings`
    draft.faults.add({
      path: prefix.slice(0, -1),
      problem,
      expected: 'a table',
      origin,
      reason: 'no_group',
    })
    return
  }
  for (const name of Object.keys(table)) {
    const path = `${prefix}${name}`
    const node = Object.hasOwn(group.members, name) ? group.members[name] : undefined
    const value = table[name]
    if (node === undefined) {
      addUnknown(draft, path, Object.keys(group.members), prefix, origin)
    } else if (node.kind === 'group') {
      // `log:` with no settings below it is null in YAML.
      const isAbsent = value === null || (value === undefined && origin.kind === 'code')
      if (!isAbsent) addTable(draft, node, value, `${path}.`, origin)
    } else if (value !== undefined || origin.kind !== 'code') {
      addVerdict(draft, path, checkValue(node, value), origin)
      if (isDefault(table, name)) draft.explicit.delete(path)
    }
  }
}

function addEnvironment(
  draft: Draft,
  environment: Readonly<Record<string, string | undefined>>,
): void {
  const { leaves } = draft
  const reserved = [...environmentReserved, ...draft.variables]
  const names = Object.keys(environment).filter(
    (name) => name.startsWith(environmentPrefix) && !reserved.includes(name),
  )
  if (names.length === 0) return
  const pathOfVariable = new Map([...leaves.keys()].map((path) => [environmentName(path), path]))
  for (const name of names.sort()) {
    const written = environment[name]
    if (written === undefined || written === '') continue
    const origin: Origin = { kind: 'environment', name }
    const path = pathOfVariable.get(name)
    const setting = path === undefined ? undefined : leaves.get(path)
    if (path === undefined || setting === undefined) {
      const nearest = nearestName(name, pathOfVariable.keys())
      draft.faults.add({
        path: name,
        problem: 'is not a setting',
        reason: 'unknown_setting',
        expected: nearest ?? 'a variable of the reference, such as MYELIN_LOG__LEVEL',
        origin,
      })
    } else addVerdict(draft, path, checkWrittenValue(setting, written), origin)
  }
}

function addFlags(
  draft: Draft,
  flags: Readonly<Record<string, string | readonly string[] | undefined>>,
): void {
  for (const [path, written] of Object.entries(flags)) {
    if (written === undefined) continue
    const origin: Origin = { kind: 'flag', name: path }
    const setting = draft.leaves.get(path)
    if (setting === undefined) addUnknown(draft, path, draft.leaves.keys(), '', origin)
    else {
      const verdict =
        typeof written === 'string'
          ? checkWrittenValue(setting, written)
          : checkValue(setting, written)
      addVerdict(draft, path, verdict, origin)
    }
  }
}

function addVerdict(draft: Draft, path: string, verdict: Verdict, origin: Origin): void {
  if (verdict.ok) {
    draft.values.set(path, verdict.value)
    draft.explicit.add(path)
    draft.origins.set(path, origin)
  } else {
    const { problem, expected } = verdict
    draft.faults.add({ path, problem, expected, origin })
  }
}

/** An unknown name may be mistyped, or belong to another group. */
function addUnknown(
  draft: Draft,
  path: string,
  siblings: Iterable<string>,
  prefix: string,
  origin: Origin,
): void {
  if (draft.faults.isFull) {
    draft.faults.omit()
    return
  }
  const isSuggested = draft.faults.size < suggestionsMax
  const nearest = isSuggested
    ? settingMeant(path, { siblings, prefix }, [...draft.leaves.keys()])
    : undefined
  draft.faults.add({
    path: printable(path),
    problem: 'is not a setting',
    reason: 'unknown_setting',
    expected: nearest ?? 'a setting of the reference',
    origin,
  })
}

function settingMeant(
  path: string,
  { siblings, prefix }: { readonly siblings: Iterable<string>; readonly prefix: string },
  paths: readonly string[],
): string | undefined {
  const name = path.slice(prefix.length)
  const sibling = nearestName(name, siblings)
  if (sibling !== undefined) return `${prefix}${sibling}`
  return (
    paths.find((one) => one.slice(one.lastIndexOf('.') + 1) === name) ?? nearestName(path, paths)
  )
}

function printable(path: string): string {
  return /^[\w.-]{1,120}$/.test(path) ? path : quote(path)
}

/** A condition between settings is checked only if their values are valid by themselves. */
function checkRelations<Value>(
  draft: Draft,
  relations: readonly Relation<Value>[],
  configuration: Value,
): void {
  for (const relation of relations) {
    if (relation.paths.some((path) => draft.faults.names(path))) continue
    if (relation.holds(configuration)) continue
    const { paths, problem, expected } = relation
    const set = paths.find((path) => draft.origins.get(path)?.kind !== 'default') ?? paths[0]
    const origin = draft.origins.get(set) ?? defaultOrigin
    draft.faults.add({ path: paths[0], problem, expected, origin })
  }
}

function build(group: Group, prefix: string, values: ReadonlyMap<string, unknown>): object {
  const entries = Object.entries(group.members).map(([name, node]) => [
    name,
    node.kind === 'group' ? build(node, `${prefix}${name}.`, values) : values.get(prefix + name),
  ])
  return Object.freeze(Object.fromEntries(entries))
}
