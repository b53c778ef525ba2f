// The files of a site in its home (docs/reference/standing-sites.md#files). The variables of its programs may
// hold secrets, so they are encrypted with the passphrase of the home, if that has one.

import { join } from 'node:path'
import { type Random, type Store, utf8Encode } from '@myelin/base'
import {
  type Check,
  type Checked,
  count,
  custom,
  finite,
  flag,
  listOf,
  oneOf,
  openRecord,
  optional,
  record,
  text,
  whole,
} from '@myelin/base/check'
import { canOthersChange } from '@myelin/command/surroundings'
import { NodeError } from '@myelin/feature'
import {
  type AgentId,
  encryptPlainSecret,
  isSealedSecret,
  openSecret,
  sealSecret,
} from '@myelin/identity'
import { coordinatorsMax, detailLengthMax, pastExperimentsMax } from './limits.ts'
import { siteStore } from './names.ts'
import {
  idOf,
  type Program,
  type ProgramId,
  programCheck,
  programDigest,
  programFault,
  programName,
} from './program.ts'
import { agentIdCheck, decodeJson, encodeJson, lastStates } from './protocol.ts'
import { type Launch, launchCheck, termsCheck } from './site-terms.ts'

const siteKey = `${siteStore}/site.json`
const trainerKey = `${siteStore}/experiment.json`
const historyKey = `${siteStore}/history.json`
const programsPrefix = `${siteStore}/programs/`
const associatedData = utf8Encode(siteKey)
const version = whole(1, 1)

interface Sealed extends ReturnType<typeof sealSecret> {}

const siteCheck = record({
  version,
  /** `wasKnown`: it was trusted before, and stays so when the site leaves. `addsRole`: it was no coordinator. */
  coordinators: listOf(
    record({ agent: agentIdCheck, wasKnown: flag, addsRole: flag }),
    coordinatorsMax,
  ),
  terms: termsCheck,
  launch: custom<Sealed>('sealed', (value) => isSealedSecret(Object(value))),
})
const storedProgramCheck = record({
  version,
  state: oneOf('waiting', 'approved', 'rejected'),
  /** The coordinator that has sent it. */
  from: optional(agentIdCheck),
  /** When it got its state, as Unix time in ms. */
  atMs: count,
  program: programCheck,
})
const trainerCheck = record({ version, trainer: agentIdCheck })
const pastExperimentCheck = record({
  from: agentIdCheck,
  name: programName,
  digest: programDigest,
  startedMs: count,
  /** Missing while it runs, and if the agent was killed meanwhile. */
  end: optional(
    record({
      atMs: count,
      state: oneOf(...lastStates),
      detail: optional(text(4 * detailLengthMax)),
    }),
  ),
  /** The ε of the privacy account before and after it. Missing if that was not known. */
  spentBefore: optional(finite),
  spentAfter: optional(finite),
})
const historyCheck = record({
  version,
  experiments: listOf(pastExperimentCheck, pastExperimentsMax),
})

export type PastExperiment = Checked<typeof pastExperimentCheck>
export type SiteRecord = Checked<typeof siteCheck>
export type StoredProgram = Checked<typeof storedProgramCheck> & ProgramId

interface Home {
  readonly store: Store
  readonly path: string | undefined
  readonly passphrase?: string | undefined
}

/** Each reading method throws `NODE_HOME` for a file that is damaged, or that another user can change. */
export class SiteStore {
  readonly #home: Home

  constructor(home: Home) {
    this.#home = home
  }

  site(): Promise<SiteRecord | undefined> {
    return this.#read(siteKey, siteCheck)
  }

  async saveSite(site: SiteRecord): Promise<void> {
    await this.#home.store.put(siteKey, encodeJson(site))
  }

  seal(launch: Launch, random: Random): SiteRecord['launch'] {
    return sealSecret(encodeJson(launch), {
      passphrase: this.#home.passphrase,
      random,
      associatedData,
    })
  }

  /** Encrypts the variables if they were stored before the home got its passphrase. */
  async encrypt(random: Random): Promise<void> {
    const { passphrase } = this.#home
    // A file that cannot be read is reported where it is needed.
    const site = passphrase === undefined ? undefined : await this.site().catch(() => undefined)
    const launch = encryptPlainSecret(site?.launch, { passphrase, random, associatedData })
    if (site !== undefined && launch !== undefined) await this.saveSite({ ...site, launch })
  }

  launchOf(site: SiteRecord): Launch {
    const opened = openSecret(site.launch, { passphrase: this.#home.passphrase, associatedData })
    const launch = opened.ok ? decodeJson(launchCheck, opened.value) : undefined
    if (launch !== undefined) return launch
    const fix = 'set them again with: myelin site change --python PROGRAM'
    throw new NodeError('NODE_HOME', `the variables in ${siteKey} cannot be opened; ${fix}`)
  }

  async programs(): Promise<StoredProgram[]> {
    const keys = (await this.#home.store.list(programsPrefix)).filter((key) =>
      key.endsWith('.json'),
    )
    const all = await Promise.all(keys.map((key) => this.#readProgram(key)))
    return all.flatMap((one) => one ?? []).sort((a, b) => a.atMs - b.atMs)
  }

  /** It has this name and this digest, computed from the bytes that were just read. */
  program(id: ProgramId): Promise<StoredProgram | undefined> {
    return this.#readProgram(keyOf(id))
  }

  async saveProgram(
    program: Program,
    { state, from, atMs }: Pick<StoredProgram, 'state' | 'from' | 'atMs'>,
  ): Promise<void> {
    const stored = { version: 1, state, from, atMs, program }
    await this.#home.store.put(keyOf(idOf(program)), encodeJson(stored))
  }

  async deleteProgram(id: ProgramId): Promise<void> {
    await this.#home.store.delete(keyOf(id))
  }

  /** The agent of the running experiment. It is stored before it is trusted, so that a crash cannot leave it trusted. */
  async trainer(): Promise<AgentId | undefined> {
    return (await this.#read(trainerKey, trainerCheck))?.trainer
  }

  async saveTrainer(trainer: AgentId | undefined): Promise<void> {
    if (trainer === undefined) await this.#home.store.delete(trainerKey)
    else await this.#home.store.put(trainerKey, encodeJson({ version: 1, trainer }))
  }

  /** The experiments that have run here, the latest first. */
  async history(): Promise<readonly PastExperiment[]> {
    return (await this.#read(historyKey, historyCheck))?.experiments ?? []
  }

  /** Adds an experiment, or replaces the entry of its start. */
  async saveExperiment(one: PastExperiment): Promise<void> {
    const others = (await this.history()).filter(({ startedMs }) => startedMs !== one.startedMs)
    const experiments = [one, ...others].slice(0, pastExperimentsMax)
    await this.#home.store.put(historyKey, encodeJson({ version: 1, experiments }))
  }

  /** The site goes last, so that an interrupted call can be repeated. */
  async clear(): Promise<void> {
    await this.clearPrograms()
    await this.#home.store.delete(historyKey)
    await this.#home.store.delete(siteKey)
  }

  async clearPrograms(): Promise<void> {
    for (const key of await this.#home.store.list(programsPrefix))
      await this.#home.store.delete(key)
  }

  async #readProgram(key: string): Promise<StoredProgram | undefined> {
    const stored = await this.#read(key, storedProgramCheck)
    if (stored === undefined) return undefined
    const id = idOf(stored.program)
    if (programFault(stored.program) === undefined && keyOf(id) === key) return { ...stored, ...id }
    throw unusable(key, 'does not have the digest in its name')
  }

  async #read<Value>(key: string, check: Check<Value>): Promise<Value | undefined> {
    const { store, path } = this.#home
    const bytes = await store.get(key)
    if (bytes === undefined) return undefined
    if (path !== undefined && (await canOthersChange(join(path, key))))
      throw unusable(key, 'can be changed by another user')
    const value = decodeJson(check, bytes)
    if (value !== undefined) return value
    if (decodeJson(openRecord({ version: whole(2, 1e9) }), bytes) === undefined)
      throw unusable(key, 'is damaged')
    throw new NodeError(
      'NODE_HOME',
      `a later version of Myelin has written ${key}; upgrade this one`,
    )
  }
}

function keyOf({ name, digest }: ProgramId): string {
  return `${programsPrefix}${name}.${digest}.json`
}

function unusable(key: string, why: string): NodeError {
  return new NodeError('NODE_HOME', `${key} in the home ${why}; delete that file`)
}
