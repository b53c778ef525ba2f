// What a home requires today: what its files say, and what it remembers of sources that are not at hand.

import { existsSync } from 'node:fs'
import { isDeepStrictEqual } from 'node:util'
import type { ConfigurationFault, ConfigurationFile } from '@myelin/config'
import { withSettings } from '@myelin/config'
import { NodeError } from '@myelin/feature'
import { mergeConfiguration } from '../configuration/configuration.ts'
import {
  homeOfFile,
  isNeeded,
  ownFiles,
  type PlacedFile,
  readPlaced,
  sourceOfFile,
  withExtent,
} from './own-files.ts'
import {
  groupSwitches,
  isRequirement,
  isStricter,
  lastingSettings,
  requiredOptions,
  requiredSettings,
} from './requirement-list.ts'
import {
  type FileSource,
  isOwnHome,
  type Requirement,
  type Requirements,
  readRecord,
  realPathOf,
  recordPath,
  type SettingsRecord,
  writeRecord,
} from './settings-record.ts'
import { isThisStart, statedIn } from './stated.ts'

export class HomeRequirements {
  /** The configuration files of the home; a later one overrides an earlier one. */
  readonly files: readonly PlacedFile[]
  /** Faults in those files that may hide a requirement. */
  readonly faults: ConfigurationFault[] = []
  readonly #home: string
  readonly #record: SettingsRecord
  readonly #required: Map<string, Requirement>
  /** The requirements that a file states at present. */
  readonly #inFiles = new Set<string>()
  readonly #fileValues = new Map<string, unknown>()

  private constructor(home: string, record: SettingsRecord, files: readonly PlacedFile[]) {
    this.files = files
    this.#home = home
    this.#record = record
    this.#required = new Map(record.required)
  }

  /** The home need not exist. Throws `NODE_HOME` if its record cannot be read. */
  static async read(home: string): Promise<HomeRequirements> {
    const record = await readRecord(home)
    const all = new HomeRequirements(home, record, await ownFiles(home, record))
    const sources = new Map(
      [...record.required.values()].map(({ source }) => [source.name, source]),
    )
    for (const source of sources.values()) {
      if (source.kind !== 'file' || all.files.some(({ name }) => name === source.name)) continue
      const file = await readPlaced(source)
      if (file !== undefined) all.#take(file, { isOwn: false })
    }
    for (const file of all.files) all.#take(file, { isOwn: true })
    return all
  }

  /** The files of the last start, or else the one beside the home. */
  get startFiles(): readonly PlacedFile[] {
    const noted = this.files.filter((file) =>
      this.#record.files.some((one) => one.name === file.name),
    )
    return noted.length > 0 ? noted : this.files
  }

  /** The files of the last start that it needs, and that have been deleted or moved. */
  get missingFiles(): readonly FileSource[] {
    return this.#record.files.filter((file) => isNeeded(file) && !existsSync(file.name))
  }

  /** What only the memory of the home supports. */
  get remembered(): Requirements {
    return new Map([...this.#required].filter(([path]) => !this.#inFiles.has(path)))
  }

  /** What a start gets in addition to what it states. */
  inheritedBy(given: Requirements): Requirements {
    const stated = this.#effective(given)
    const groupsOff = groupSwitches
      .filter((path) => stated.has(path) && !isRequirement(path, stated.get(path)?.value))
      .map(groupOf)
    const isInherited = ([path, { value, source }]: [string, Requirement]): boolean =>
      !stated.has(path) &&
      !stated.has(requiredOptions[path] ?? path) &&
      !groupsOff.includes(groupOf(path)) &&
      (!isThisStart(source) || lastingSettings.includes(path)) &&
      // The agent's own certificate restricts nobody.
      (path !== 'certificates.chainFile' || existsSync(String(value)))
    return new Map([...this.#required].filter(isInherited))
  }

  /**
   * The same as a last file for `loadConfiguration`, without what only code can give. What `found`
   * states counts only if it asks for as much as the home does.
   */
  fileFor(settings: object, found: object): ConfigurationFile {
    const asksAsMuch = (entry: [string, Requirement]): boolean =>
      this.#required.has(entry[0]) && !this.#isWeaker(entry)
    const stated = new Map([
      ...statedIn(this.#home, found).entries().filter(asksAsMuch),
      ...statedIn(this.#home, settings),
    ])
    const values = [...this.inheritedBy(stated)]
      .filter(([path]) => requiredSettings.includes(path))
      .map(([path, { value }]) => [path, value] as const)
    return { name: recordPath(this.#home), content: withSettings({}, values) }
  }

  isWeakenedBy(settings: object): boolean {
    return statedIn(this.#home, settings)
      .entries()
      .some((entry) => this.#isWeaker(entry))
  }

  /** Notes a start. What a file requires outlasts a start that overrides it. */
  async remember(stated: Requirements, loaded: readonly ConfigurationFile[] = []): Promise<void> {
    const required = new Map(this.inheritedBy(stated))
    for (const [path, one] of this.#required) if (this.#inFiles.has(path)) required.set(path, one)
    for (const [path, one] of this.#effective(stated)) {
      const inFile = one.source.kind === 'file' ? undefined : this.#fileValues.get(path)
      // A training gives the members of its mesh a role for as long as it runs.
      if (path === 'mesh.roles' && one.source.kind === 'code') continue
      if (inFile !== undefined && !isStricter(path, one.value, inFile) && this.#inFiles.has(path))
        continue
      if (isRequirement(path, one.value)) required.set(path, { ...one, overrides: inFile })
      else required.delete(path)
    }
    const home = realPathOf(this.#home)
    const isOwn = (file: ConfigurationFile): boolean =>
      file.name !== recordPath(this.#home) &&
      existsSync(file.name) &&
      (homeOfFile(file) ?? home) === home
    // A start that has its files from the home names no new ones.
    const named = loaded.some((file) => 'folder' in file) ? [] : loaded.filter(isOwn)
    const sources = named.length > 0 ? named.map(sourceOfFile) : this.#record.files
    const files = sources.map((source) => withExtent(source, [...loaded, ...this.files]))
    if (isOwnHome(home)) await writeRecord(home, { files, required })
  }

  /** Makes a file that of the home. */
  async adopt(file: Pick<ConfigurationFile, 'name'>): Promise<void> {
    const files = [sourceOfFile(file)]
    if (isOwnHome(this.#home)) await writeRecord(this.#home, { ...this.#record, files })
  }

  /** Forgets settings or groups of them, and returns their paths. Throws `NODE_CONFIGURATION`. */
  async forget(names: readonly string[]): Promise<readonly string[]> {
    if (!isOwnHome(this.#home)) throw refusal(`run this as the user who owns ${this.#home}`)
    const all = [...this.#required.keys()]
    const paths = names.flatMap((name) => {
      const meant = all.filter((path) => path === name || groupOf(path) === name)
      if (meant.length > 0) return meant
      throw refusal(`the home does not require ${name}; it requires ${all.join(', ') || 'nothing'}`)
    })
    for (const path of paths) {
      const file = this.files.find(({ name }) => name === this.#required.get(path)?.source.name)
      if (file !== undefined) throw refusal(`${path} is set in ${file.name}; remove it there`)
    }
    const required = new Map([...this.#required].filter(([path]) => !paths.includes(path)))
    await writeRecord(this.#home, { ...this.#record, required })
    return paths
  }

  #isWeaker([path, { value }]: [string, Requirement]): boolean {
    const own = this.#required.get(path)
    if (own === undefined) return false
    return !(isDeepStrictEqual(value, own.value) || isStricter(path, value, own.value))
  }

  #effective(stated: Requirements): Requirements {
    return new Map([...stated].filter(([path, one]) => !this.#isOverridden(path, one)))
  }

  #isOverridden(path: string, { value, source }: Requirement): boolean {
    const before = this.#required.get(path)
    if (before === undefined || source.kind !== 'file' || isThisStart(before.source)) return false
    return isDeepStrictEqual(before.overrides, value)
  }

  /** Whether this is a file of the home that the last start has not read. */
  #isApart(name: string | undefined): boolean {
    return this.files.some((file) => file.name === name && !this.startFiles.includes(file))
  }

  /** A file can change and withdraw what it has stated. Only one of the home's own can add to it. */
  #take(file: PlacedFile, { isOwn }: { readonly isOwn: boolean }): void {
    const { value, faults } = mergeConfiguration({ files: [file] })
    const stated = statedIn(this.#home, value)
    const groups = requiredSettings.map(groupOf)
    // A condition between settings may be met by another source.
    const hidesOne = ({ path, reason }: ConfigurationFault): boolean =>
      requiredSettings.includes(path)
        ? !stated.has(path)
        : groups.includes(groupOf(path)) && (reason === 'unknown_setting' || reason === 'no_group')
    if (isOwn) this.faults.push(...file.faults, ...faults.filter(hidesOne))
    // A mistyped name withdraws nothing.
    const isSound =
      file.faults.length === 0 &&
      !faults.some((one) => hidesOne(one) || groups.includes(one.expected))
    for (const path of requiredSettings) {
      const now = stated.get(path)
      const before = this.#required.get(path)
      const wasHere = before?.source.name === file.name
      if (now === undefined ? !(wasHere && isSound) : !(wasHere || isOwn)) continue
      if (now !== undefined) this.#fileValues.set(path, now.value)
      if (now !== undefined && this.#isOverridden(path, now)) continue
      // The file of one start does not weaken another file of the home for the starts after it.
      const isApart = this.#inFiles.has(path) && this.#isApart(before?.source.name)
      if (isApart && !wasHere && isStricter(path, before?.value, now?.value)) continue
      this.#inFiles.delete(path)
      this.#required.delete(path)
      if (now === undefined || !isRequirement(path, now.value)) continue
      this.#inFiles.add(path)
      this.#required.set(path, now)
    }
  }
}

function groupOf(path: string): string {
  return path.split('.')[0] as string
}

function refusal(message: string): NodeError {
  return new NodeError('NODE_CONFIGURATION', message, { kind: 'usage' })
}
