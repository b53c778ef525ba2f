// What the owner asks for when it shares something or forwards a port, and how that is started. Commands
// that keep running and stored shares use the same plans.

import { existsSync } from 'node:fs'
import { basename, resolve } from 'node:path'
import type { SecretOwner } from '@myelin/command/secret-files'
import { type Carried, ownUmask, surrounded } from '@myelin/command/surroundings'
import { ShareError } from '../errors.ts'
import { FolderService, type FolderTerms } from '../files/folder-service.ts'
import { exposureOf } from '../mcp/exposed-secrets.ts'
import type { ServerUrl } from '../mcp/http-session.ts'
import { type McpTerms, mcpService } from '../mcp/mcp-service.ts'
import type { ServerCommand } from '../mcp/process-server.ts'
import type { ShareKind } from '../names.ts'
import { type PortTarget, portService } from '../port-service.ts'
import type { Service } from '../service.ts'
import type { ShareTerms } from './agent-shares.ts'
import { type StageTerms, stageTarget } from './agent-stages.ts'
import type { ForwardTerms } from './forwards.ts'
import type { SharesHost } from './host.ts'

export interface Offered
  extends Pick<ShareTerms, 'name' | 'description' | 'roles' | 'connectionsMax'>,
    Carried {
  readonly peers: readonly string[]
}

export interface Remote {
  readonly peer: string
  readonly name: string
}

export interface PlanTerms {
  readonly 'share-command': Offered & Omit<McpTerms, 'server'> & ServerCommand
  readonly 'share-url': Offered & Omit<McpTerms, 'server'> & ServerUrl
  readonly 'share-port': Offered & PortTarget
  readonly 'share-folder': Offered & FolderTerms
  readonly 'share-stage': StageTerms
  readonly 'share-forward': ForwardTerms
}

/** Its peers are ids. */
export type Plan = {
  [Method in keyof PlanTerms]: { readonly method: Method; readonly terms: PlanTerms[Method] }
}[keyof PlanTerms]
export type SharePlan = Exclude<Plan, { method: 'share-forward' | 'share-stage' }>

export const kindOfMethod: Readonly<Record<SharePlan['method'], ShareKind>> = {
  'share-command': 'mcp',
  'share-url': 'mcp',
  'share-port': 'port',
  'share-folder': 'files',
}

/** What is shared, for people. Arguments and the path of a URL may be secrets. */
export function targetOf({ method, terms }: Plan): string {
  if (method === 'share-command') return `${basename(terms.command[0] ?? '')} in ${terms.folder}`
  if (method === 'share-url') return URL.parse(terms.url)?.origin ?? ''
  if (method === 'share-folder') return `${terms.folder}, up to ${terms.quotaBytes} bytes`
  if (method === 'share-forward') return terms.name
  if (method === 'share-stage') return stageTarget(terms)
  return `${terms.host.includes(':') ? `[${terms.host}]` : terms.host}:${terms.port}`
}

export function openService({ method, terms }: SharePlan, { clock, core }: SharesHost): Service {
  if (method === 'share-port') return portService(terms)
  if (method === 'share-folder') {
    const umask = terms.umask === ownUmask() ? undefined : terms.umask
    return new FolderService({ ...terms, umask }, clock)
  }
  if (method === 'share-url') return mcpService({ ...terms, server: terms }, core.http)
  return mcpService({ ...terms, server: { ...terms, command: surrounded(terms.command, terms) } })
}

/** Throws `SHARE_INPUT` if a root or an argument holds secrets, which a tool could read for a caller. */
export async function refuseExposures(plan: Plan, host: SharesHost): Promise<void> {
  const { roots, paths } = servedPathsOf(plan)
  for (const path of new Set([...roots, ...paths])) {
    const exposure = await exposureOf(path, ownerOf(host))
    if (exposure === undefined) continue
    const hint = roots.includes(path)
      ? 'choose another root, or move the secret'
      : 'name another path, or pass it with --env if the server keeps callers from reading there'
    throw new ShareError('SHARE_INPUT', `${exposure}; ${hint}`)
  }
}

/** The roots of a tool server, and the files and folders that its arguments name, also as in `--root=PATH`. */
export function servedPathsOf({
  method,
  terms,
}: Plan): Record<'roots' | 'paths', readonly string[]> {
  if (method !== 'share-command' && method !== 'share-url') return { roots: [], paths: [] }
  const { roots = [] } = terms
  if ('url' in terms) return { roots, paths: [] }
  const words = terms.command.map((word) => word.replace(/^-[\w-]+=/, '')).filter(Boolean)
  return { roots, paths: words.map((word) => resolve(terms.folder, word)).filter(existsSync) }
}

export function ownerOf({ home, core }: SharesHost): SecretOwner {
  return { home, settings: core.configuration }
}
