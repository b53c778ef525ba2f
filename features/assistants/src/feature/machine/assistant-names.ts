// Gives each assistant its name. The name decides its key, and with it whose letters it reads. So a
// name goes back to the folder that had it, whoever starts first, and a newcomer gets a number.

import { existsSync } from 'node:fs'
import { basename } from 'node:path'
import { type Clock, utf8Length } from '@myelin/base'
import { isProcessRunning } from '@myelin/base/system'
import { requireAssistantName, suggestName } from '../../address.ts'
import type { Newcomer } from '../../assistant.ts'
import { nameBytesMax } from '../../limits.ts'
import { plainLine } from '../../plain-text.ts'
import { isSameProject, projectName } from '../../project-key.ts'
import type { AssistantRow, MachineDatabase } from '../storage/machine-database.ts'
import type { SeatClaim } from '../storage/seat-claims.ts'

/** What a command knows of a newcomer besides. */
export interface Arrival extends Newcomer {
  readonly session?: number | undefined
  readonly process?: number | undefined
}

interface Wish extends Omit<SeatClaim, 'name' | 'folder'> {
  readonly client: string
  readonly project: string
  readonly folder: string | undefined
  readonly isChosen: boolean
}

/** After a restart of the agent, sessions that still run have this long to come back. */
const returningMs = 30_000

export class AssistantNames {
  readonly #database: MachineDatabase
  readonly #clock: Clock
  readonly #openedMs: number
  /** The assistants that run. */
  readonly #running = new Set<string>()
  /** Those that have run since the agent started. */
  readonly #seen = new Set<string>()

  constructor(database: MachineDatabase, clock: Clock) {
    this.#database = database
    this.#clock = clock
    this.#openedMs = clock.monotonicMs()
  }

  /** The name is taken until it is given back. Throws `ASSISTANT_ADDRESS`. */
  take(arrival: Arrival, { key, folder }: { key: string; folder: string | undefined }): string {
    const client = plainLine(arrival.client)
    const place = folder === undefined ? projectName(key) : plainLine(basename(folder)) || 'root'
    const wanted = requireAssistantName(arrival.name ?? suggestName(client, place))
    const { session = 0, process = 0 } = arrival
    const isChosen = arrival.name !== undefined
    const wish = { wanted, client, project: key, folder, session, process, isChosen }
    const rows = new Map(this.#database.assistants().map((row) => [row.name, row]))
    const claims = new Map(this.#database.claims.all().map((claim) => [claim.name, claim]))
    const name = this.#ownName(wish, rows, claims) ?? this.#newName(wish, rows, claims)
    if (folder === undefined) this.#database.claims.forget(name)
    else this.#database.claims.put({ name, wanted, folder, session, process })
    this.#running.add(name)
    this.#seen.add(name)
    return name
  }

  giveBack(name: string): void {
    this.#running.delete(name)
  }

  #ownName(wish: Wish, rows: Map<string, AssistantRow>, claims: Map<string, SeatClaim>) {
    const free = [...claims.values()]
      .filter(({ name, wanted }) => wanted === wish.wanted && !this.#running.has(name))
      .filter(({ name }) => wish.isChosen || rows.get(name)?.client === wish.client)
      .sort((a, b) => a.name.length - b.name.length || (a.name < b.name ? -1 : 1))
    const here = free.filter(({ folder }) => folder === wish.folder)
    const hasMoved = ({ name, folder }: SeatClaim) =>
      !existsSync(folder) && isSameProject(rows.get(name)?.project ?? '', wish.project)
    const found =
      here.find(({ session }) => session !== 0 && session === wish.session) ??
      here.find(
        (claim) => claim.process !== 0 && claim.process === wish.process && !this.#isAwaited(claim),
      ) ??
      here.find((claim) => !this.#isAwaited(claim)) ??
      (wish.folder === undefined ? undefined : free.find(hasMoved))
    return found?.name
  }

  #newName(wish: Wish, rows: Map<string, AssistantRow>, claims: Map<string, SeatClaim>): string {
    for (let number = 1; ; number += 1) {
      const name = numbered(wish.wanted, number)
      const [row, claim] = [rows.get(name), claims.get(name)]
      if (this.#running.has(name) || (claim !== undefined && this.#isAwaited(claim))) continue
      // A name that the user has chosen may move to another folder.
      if (row === undefined || (wish.isChosen && (number === 1 || claim === undefined))) return name
      // Version 0.1 and programs that name only a project have left no folder.
      const isAlike = row.client === wish.client && isSameProject(row.project, wish.project)
      if (claim === undefined && isAlike) return name
    }
  }

  #isAwaited({ name, session }: SeatClaim): boolean {
    const isEarly = this.#clock.monotonicMs() - this.#openedMs < returningMs
    return isEarly && !this.#seen.has(name) && isProcessRunning(session)
  }
}

function numbered(name: string, number: number): string {
  if (number === 1) return name
  const stem = [...name]
  while (utf8Length(`${stem.join('')}-${number}`) > nameBytesMax) stem.pop()
  return `${stem.join('')}-${number}`
}
