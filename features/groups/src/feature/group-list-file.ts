// The groups of an agent without their keys. A backup has only this file of them, so that a restore
// can say who has to invite the agent again.

import { readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { describeError, Mutex, utf8Encode } from '@myelin/base'
import type { FeatureHost } from '@myelin/feature'
import { parseAgentId } from '@myelin/identity'
import type { Group } from '../group.ts'
import type { Groups } from '../groups.ts'
import { listName } from './names.ts'

interface GroupList {
  readonly version: 1
  readonly agent: string
  /** `name` is missing in a home with a passphrase. `inviter` is missing if there is no other member. */
  readonly groups: readonly {
    readonly id: string
    readonly name?: string
    readonly inviter?: string
  }[]
}

export class GroupListFile {
  readonly #host: Pick<FeatureHost, 'home' | 'logger'>
  readonly #groups: Groups
  readonly #watched = new WeakSet<Group>()
  #written: string | undefined
  readonly #writeMutex = new Mutex()

  constructor(host: Pick<FeatureHost, 'home' | 'logger'>, groups: Groups) {
    this.#host = host
    this.#groups = groups
    groups.watch((event) => event.kind === 'joined' && void this.update())
  }

  /** Never rejects: the groups work without the file. */
  update(): Promise<void> {
    return this.#writeMutex
      .run(() => this.#write())
      .catch((error) =>
        this.#host.logger.log('warn', 'group-list-not-kept', { reason: describeError(error) }),
      )
  }

  async #write(): Promise<void> {
    const { path, store, keys, passphrase } = this.#host.home
    if (path === undefined) return
    const groups = this.#groups.list().flatMap((group) => {
      if (!this.#watched.has(group)) group.watch(() => void this.update())
      this.#watched.add(group)
      const { id, name, isMember, members, charter } = group
      const others = members.map(({ agent }) => agent).filter((agent) => agent !== keys.agent)
      const inviter = others.find((agent) => charter.admins.includes(agent)) ?? others[0]
      return isMember && group.successor === undefined
        ? [{ id, ...(passphrase === undefined && { name }), ...(inviter && { inviter }) }]
        : []
    })
    const text = JSON.stringify({ version: 1, agent: keys.agent, groups } satisfies GroupList)
    if (text === this.#written) return
    await (groups.length === 0 ? store.delete(listName) : store.put(listName, utf8Encode(text)))
    this.#written = text
  }
}

/** Says for each group of a restored home how the agent gets back in. */
export async function lostGroups(folder: string): Promise<readonly string[]> {
  const path = join(folder, listName)
  const text = await readFile(path, 'utf8')
  await rm(path)
  try {
    const { agent, groups } = JSON.parse(text) as GroupList
    if (!parseAgentId(agent).ok) throw new TypeError('no agent')
    return groups.map(({ id, name, inviter }) => {
      // A peer has chosen the name.
      const group = `The group ${name?.replace(/\p{C}/gu, '?') ?? id}`
      return inviter === undefined
        ? `${group} had no other member; create it again with "myelin group create".`
        : `${group} has to invite this agent again: run "myelin group invite ${id} ${agent}" at ${inviter}, then "myelin group accept ${id}" here.`
    })
  } catch {
    return ['The list of groups cannot be read. A member of each has to invite this agent again.']
  }
}
