// The epochs through which this member has come, and the signed commits between them. It holds no
// secrets. With it the member proves its branch to others, and judges theirs. Epochs that an
// earlier version has passed are known by name only.

import { ByteReader, ByteWriter, emptyBytes, hexDecode, hexEncode } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { decodeCharter } from '../epochs/charter.ts'
import type { Ancestor } from '../epochs/lineage.ts'
import { amendmentsBytesMax, epochsKeptMax, historyBytesMax, lineageLengthMax } from '../limits.ts'
import { type Changes, documentOf, type GroupRecords } from '../storage/group-records.ts'
import {
  amendedCharter,
  decodeLink,
  decodeLinks,
  encodeLink,
  encodeLinks,
  type Link,
} from './link.ts'
import type { Step } from './step.ts'

/** An epoch, with the commit that began it if that is known. */
export interface Passage extends Ancestor {
  readonly step?: Step | undefined
}

export class History {
  readonly #records: GroupRecords
  #passages: readonly Passage[] = []
  /** What the store contains. */
  #written: readonly Passage[] | undefined
  /** The links of amendments whose passages have made room, the oldest first. */
  #older: readonly Uint8Array[]
  #isOlderWritten = true

  /** `current` is the present epoch, with which the history has to end. */
  constructor(records: GroupRecords, loaded: ReadonlyMap<string, Uint8Array>, current: string) {
    this.#records = records
    this.#older = records.decoded(loaded, 'amendments', decodeLinks)?.map(encodeLink) ?? []
    const passages = records.decoded(loaded, 'lineage', () =>
      (documentOf<[string, string][]>(loaded, 'lineage') ?? []).map(([id, rank]) => {
        const step = records.decoded(loaded, `step/${id}`, decodeStep)
        return { id, rank: hexDecode(rank) ?? emptyBytes, step }
      }),
    )
    this.#passages = passages?.filter(isNamed) ?? []
    this.#written = this.#passages
    if (this.#passages.at(-1)?.id !== current)
      this.enter(undefined, [{ id: current, rank: emptyBytes }])
  }

  get lineage(): readonly Ancestor[] {
    return this.#passages
  }

  /** The number of known epochs. */
  get length(): number {
    return this.#passages.length
  }

  has(id: string): boolean {
    return this.#passages.some((passage) => passage.id === id)
  }

  /** Replaces what came after the epoch `parent`, or everything. */
  enter(parent: string | undefined, next: readonly Passage[]): void {
    const kept = this.#passages.slice(0, this.#passages.findIndex(({ id }) => id === parent) + 1)
    const all = [...kept, ...next.filter(isNamed)]
    const passages = all.slice(-lineageLengthMax)
    let bytes = 0
    for (let i = passages.length - 1; i >= 0; i -= 1) {
      const { id, rank, step } = passages[i] as Passage
      bytes += step === undefined ? 0 : step.link.length + step.replaced.length
      if (bytes > historyBytesMax) passages[i] = { id, rank }
    }
    this.#passages = passages
    const known = passages.filter(({ step }) => step !== undefined).length
    const steps = all.flatMap(({ step }) => step ?? [])
    const gone = steps.slice(0, steps.length - known).filter(isAmendment)
    if (gone.length === 0) return
    const older = [...this.#older, ...gone.map(({ link }) => link)].slice(-lineageLengthMax)
    while (older.reduce((sum, link) => sum + link.length, 0) > amendmentsBytesMax) older.shift()
    this.#older = older
    this.#isOlderWritten = false
  }

  /** Takes amendments from before the first known epoch, unless there are some. They are not verified. */
  inherit(links: readonly Link[]): void {
    if (this.#older.length > 0) return
    const sound = links.filter(({ groupContext }) => decodeCharter(groupContext.extensions).ok)
    this.#older = sound.map(encodeLink)
    this.#isOlderWritten = sound.length === 0
  }

  /** The links of the known changes of the charter, the oldest first. */
  amendments(): Uint8Array[] {
    const recent = this.#passages.flatMap(({ step }) => (isAmendment(step) ? step.link : []))
    return [...this.#older, ...recent]
  }

  /** The commits since an epoch; undefined if one of them is not known. */
  stepsAfter(id: string): Step[] | undefined {
    const at = this.#passages.findIndex((passage) => passage.id === id)
    const steps = this.#passages.slice(at + 1).flatMap(({ step }) => step ?? [])
    return at >= 0 && steps.length === this.#passages.length - at - 1 ? steps : undefined
  }

  /** The link of the last change of the charter, if it is recent. */
  lastAmendment(): Uint8Array | undefined {
    return this.#passages.slice(-epochsKeptMax).findLast(({ step }) => isAmendment(step))?.step
      ?.link
  }

  /** Whether the agent was an admin before one of the known commits. */
  hadAdmin(agent: AgentId): boolean {
    return this.#passages.some(({ step }) => {
      const link = step && decodeLink(step.link)
      const charter = link && decodeCharter(link.groupContext.extensions)
      return charter?.ok === true && charter.value.admins.includes(agent)
    })
  }

  /** Adds what has changed since the last call. */
  save(changes: Changes): void {
    if (!this.#isOlderWritten) this.#records.bytes('amendments', encodeLinks(this.#older), changes)
    this.#isOlderWritten = true
    if (this.#written === this.#passages) return
    const before = new Map(this.#written?.map(({ id, step }) => [id, step]))
    for (const { id, step } of this.#passages) {
      if (before.get(id) !== step)
        this.#records.bytes(`step/${id}`, step && encodeStep(step), changes)
      before.delete(id)
    }
    for (const id of before.keys()) this.#records.bytes(`step/${id}`, undefined, changes)
    const lineage = this.#passages.map(({ id, rank }) => [id, hexEncode(rank)])
    this.#records.document('lineage', lineage, changes)
    this.#written = this.#passages
  }
}

/** A removed member does not learn the name of the next epoch. */
function isNamed({ id }: Passage): boolean {
  return hexDecode(id)?.length === 16
}

function isAmendment(step: Step | undefined): step is Step {
  const link = step && decodeLink(step.link)
  return link !== undefined && amendedCharter(link) !== undefined
}

function encodeStep({ link, replaced }: Step): Uint8Array {
  return new ByteWriter().bytes32(link).put(replaced).finish()
}

function decodeStep(bytes: Uint8Array): Step | undefined {
  const reader = new ByteReader(bytes)
  const step = { link: reader.bytes32(historyBytesMax), replaced: reader.rest() }
  return reader.isValid ? step : undefined
}
