// What a command tells its agent of its own surroundings, for each kind of share.

import { getPriority } from 'node:os'
import { getCACertificates } from 'node:tls'
import {
  type Carried,
  type Confinement,
  confinementOf,
  lostConfinement,
  lostWarning,
  ownUmask,
} from '@myelin/command/surroundings'
import type { PlanTerms } from '../share-plans.ts'

type Method = keyof PlanTerms

/** Only a server that the agent starts depends on all of them. */
const concerns: Readonly<Record<Method, RegExp>> = {
  'share-command': /./,
  'share-stage': /./,
  'share-url': /^network namespace$/,
  'share-port': /^network namespace$/,
  'share-forward': /^network namespace$/,
  'share-folder': /^(?:mount namespace|root folder|user and groups)$/,
}

export function surroundingsFor(method: Method): Carried & { readonly confinement: Confinement } {
  const own = Object.entries(confinementOf()).filter(([name]) => concerns[method].test(name))
  const isProcess = method === 'share-command' || method === 'share-stage'
  return {
    confinement: Object.fromEntries(own),
    ...((isProcess || method === 'share-folder') && { umask: ownUmask() }),
    ...(isProcess && { priority: getPriority() }),
    ...(method === 'share-url' && { authorities: furtherAuthorities() }),
  }
}

/** For an agent that is not running. It will hardly be more confined than the shell of this command. */
export function lostToLaterAgent(method: Method): string[] {
  const lost = lostConfinement(surroundingsFor(method).confinement, confinementOf(process.ppid))
  return lost.length === 0 ? [] : [lostWarning(method === 'share-command', lost)]
}

/** Those of NODE_EXTRA_CA_CERTS, and of the system if Node.js was told to use them. */
function furtherAuthorities(): string[] {
  const bundled = new Set(getCACertificates('bundled'))
  return getCACertificates('default').filter((one) => !bundled.has(one))
}
