// Keeps the state of the team in a file of the home. A change counts only when it is on disk.

import {
  base64urlDecode,
  base64urlEncode,
  describeError,
  type Logger,
  Mutex,
  type Store,
  utf8Decode,
  utf8Encode,
} from '@myelin/base'
import { type AgentId, parseAgentId } from '@myelin/identity'
import { openNote } from './machine-note.ts'
import { decisionType, readOwnerName } from './team-news.ts'
import { type Decision, type KeptInvitation, TeamState } from './team-state.ts'

export const teamFileName = 'team.json'
export const damagedFileName = 'team-damaged.json'
const version = 1

interface TeamFile {
  readonly version: number
  readonly name?: TeamState['name']
  readonly restoredMs: number
  readonly decisions: readonly Decision[]
  readonly machines: readonly { readonly note: string; readonly broughtBy: string }[]
  readonly unnoted?: readonly (readonly [host: AgentId, owner: AgentId])[]
  readonly unfinished?: readonly AgentId[]
  readonly invitations: Readonly<Record<string, KeptInvitation>>
}

export class TeamRegistry {
  /** True if the file could not be read at this start, and was set aside. */
  readonly wasDamaged: boolean
  readonly #store: Store
  #state: TeamState
  readonly #mutex = new Mutex()

  private constructor(store: Store, state: TeamState, wasDamaged: boolean) {
    this.#store = store
    this.#state = state
    this.wasDamaged = wasDamaged
  }

  /** A damaged file lets no colleague in, until another machine of the owner tells of them again. */
  static async open(store: Store, logger: Logger): Promise<TeamRegistry> {
    const bytes = await store.get(teamFileName)
    if (bytes === undefined) return new TeamRegistry(store, new TeamState(), false)
    try {
      return new TeamRegistry(store, decodeState(JSON.parse(utf8Decode(bytes) ?? '')), false)
    } catch (error) {
      await store.put(damagedFileName, bytes)
      logger.log('warn', 'team-set-aside', { file: damagedFileName, reason: describeError(error) })
      return new TeamRegistry(store, new TeamState(), true)
    }
  }

  /** Change it only in `change`. */
  get state(): TeamState {
    return this.#state
  }

  /** Runs one change after the other. If `work` throws or the disk fails, nothing has changed. */
  change<Value>(work: (state: TeamState) => Value): Promise<Value> {
    return this.#mutex.run(async () => {
      const state = this.#state.copy()
      const value = work(state)
      const text = encodeState(state)
      if (text === encodeState(this.#state)) return value
      await this.#store.put(teamFileName, utf8Encode(text))
      this.#state = state
      return value
    })
  }

  /** Resolves when no change is in progress. */
  settled(): Promise<void> {
    return this.#mutex.settled()
  }
}

function encodeState(state: TeamState): string {
  const { name, restoredMs, allDecisions: decisions } = state
  const machines = [...state.notes.values()].map(({ encoded, broughtBy }) => ({
    note: base64urlEncode(encoded),
    broughtBy,
  }))
  const invitations = Object.fromEntries(state.invitations)
  const removals = { unnoted: [...state.unnoted], unfinished: [...state.unfinished] }
  const file: TeamFile = {
    version,
    name,
    restoredMs,
    decisions,
    machines,
    ...removals,
    invitations,
  }
  return `${JSON.stringify(file, null, 2)}\n`
}

/** Throws for anything that this version has not written. */
function decodeState(file: TeamFile): TeamState {
  const state = new TeamState()
  expect(file.version === version, 'version')
  expect(Number.isSafeInteger(file.restoredMs), 'restoredMs')
  state.restoredMs = file.restoredMs
  if (file.name !== undefined) {
    const { text, atMs } = file.name
    expect(readOwnerName(text) === text && Number.isSafeInteger(atMs), 'name')
    state.name = { text, atMs }
  }
  for (const written of file.decisions) {
    const decision = decisionType.decode(decisionType.encode(written))
    expect(decision.ok, 'decisions')
    state.decide(decision.value)
  }
  for (const { note: text, broughtBy } of file.machines) {
    const [note, by] = [
      openNote(base64urlDecode(text) ?? new Uint8Array()),
      parseAgentId(broughtBy),
    ]
    expect(note !== undefined && by.ok, 'machines')
    state.note({ ...note, broughtBy: by.value })
  }
  const { unnoted = [], unfinished = [] } = file
  expect(
    [...unnoted.flat(), ...unfinished].every((id) => parseAgentId(id).ok),
    'unnoted or unfinished',
  )
  state.unnoted = new Map(unnoted)
  for (const host of unfinished) state.unfinished.add(host)
  for (const [id, invitation] of Object.entries(file.invitations)) {
    expect([invitation.atMs, invitation.expiresMs].every(Number.isSafeInteger), 'invitations')
    expect(Array.isArray(invitation.refused ?? []), 'invitations')
    state.invitations.set(id, invitation)
  }
  return state
}

function expect(isRight: boolean, field: string): asserts isRight {
  if (!isRight) throw new Error(`the field "${field}" is malformed`)
}
