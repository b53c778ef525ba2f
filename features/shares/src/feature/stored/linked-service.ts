// The service of a stored share, whose paths may lead through a link that a deploy moves. When their
// targets have changed, the roots are checked again, and a folder is opened anew. A transfer stays in
// the folder in which it has begun.

import { existsSync, realpathSync } from 'node:fs'
import { ShareError } from '../../errors.ts'
import type { Connection, Service } from '../../service.ts'
import type { SharesHost } from '../host.ts'
import {
  openService,
  type Plan,
  refuseExposures,
  type SharePlan,
  servedPathsOf,
} from '../share-plans.ts'

interface Opened {
  readonly service: Service
  connections: number
}

export class LinkedService implements Service {
  readonly #plan: SharePlan
  readonly #host: SharesHost
  readonly #refused: (reason: string) => void
  /** By the real path of a folder that receives files. Other shares have one entry. */
  readonly #opened = new Map<string, Opened>()
  /** The real paths when the roots were last checked. */
  #checked: string

  constructor(plan: SharePlan, host: SharesHost, refused: (reason: string) => void) {
    this.#plan = plan
    this.#host = host
    this.#refused = refused
    this.#checked = realPathsOf(plan)
    this.#open()
  }

  async serve(connection: Connection): Promise<void> {
    requireFolder(this.#plan)
    const paths = realPathsOf(this.#plan)
    if (paths !== this.#checked) await this.#checkRoots(paths)
    const opened = this.#open()
    opened.connections += 1
    try {
      await opened.service.serve(connection)
    } finally {
      opened.connections -= 1
    }
  }

  async close(): Promise<void> {
    await Promise.all(this.#opened.values().map(({ service }) => service.close?.()))
  }

  async #checkRoots(paths: string): Promise<void> {
    try {
      await refuseExposures(this.#plan, this.#host)
    } catch (error) {
      // Only the owner learns the path.
      this.#refused((error as Error).message)
      throw new ShareError('SHARE_FAILED', 'a root of the share leads to a folder with secrets')
    }
    this.#checked = paths
  }

  #open(): Opened {
    const plan = this.#plan
    const folder = plan.method === 'share-folder' ? realPathOf(plan.terms.folder) : ''
    for (const [other, { service, connections }] of this.#opened)
      if (other !== folder && connections === 0 && this.#opened.delete(other))
        void service.close?.()
    const known = this.#opened.get(folder)
    if (known !== undefined) return known
    const fixed =
      plan.method === 'share-folder' ? { ...plan, terms: { ...plan.terms, folder } } : plan
    const opened = { service: openService(fixed, this.#host), connections: 0 }
    this.#opened.set(folder, opened)
    return opened
  }
}

/** The folder of a share if it is gone, as after a deploy or while its disk is not mounted. */
export function missingFolderOf({ method, terms }: Plan): string | undefined {
  const hasFolder = method === 'share-folder' || method === 'share-command'
  return hasFolder && !existsSync(terms.folder) ? terms.folder : undefined
}

/** Files would fill the disk below one that is not mounted. A peer does not learn the path. */
export function requireFolder(plan: Plan): void {
  if (missingFolderOf(plan) !== undefined)
    throw new ShareError('SHARE_FAILED', 'the folder of the share is missing')
}

function realPathsOf(plan: SharePlan): string {
  const { roots, paths } = servedPathsOf(plan)
  const folder = 'folder' in plan.terms ? [plan.terms.folder] : []
  return JSON.stringify([...folder, ...roots, ...paths].map(realPathOf))
}

function realPathOf(path: string): string {
  try {
    return realpathSync.native(path)
  } catch {
    return path
  }
}
