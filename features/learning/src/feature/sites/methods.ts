// The methods behind the commands of sites. They approve and start programs, so no program at the door may call
// them. Pure.

import {
  flag,
  listOf,
  matching,
  oneOf,
  optional,
  type RecordOf,
  record,
  whole,
} from '@myelin/base/check'
import {
  base64url,
  type MethodDeclarations,
  type MethodsOf,
  objectOf,
  shortText,
} from '@myelin/feature/methods'
import type { AgentId } from '@myelin/identity'
import { sitesMax } from './limits.ts'
import { type Program, programCheck, programDigest, programName } from './program.ts'
import { agentIdCheck, type Report, runId, tokenCheck } from './protocol.ts'
import type { SiteStatus } from './site-status.ts'
import { launchCheck, termsCheck } from './site-terms.ts'

export interface SiteState {
  readonly agent: AgentId
  readonly state: Report['state'] | 'away'
  readonly detail?: string | undefined
}

export type ExperimentEvent = ({ readonly event: 'site' } & SiteState) | { readonly event: 'begun' }

const programId = { name: programName, digest: programDigest }
const setup = { terms: optional(termsCheck), launch: optional(launchCheck) }
const experiment = {
  trainer: agentIdCheck,
  run: runId,
  program: programCheck,
  sites: listOf(record({ agent: agentIdCheck, token: tokenCheck }), sitesMax),
  sitesMin: whole(1, sitesMax),
  hasBegun: flag,
}

export type ExperimentTerms = RecordOf<typeof experiment>

export const siteMethods = {
  'site-join': {
    describes: 'Joins a coordinator as a standing site.',
    params: { token: tokenCheck, ...setup },
    result: objectOf<{ readonly agent: AgentId; readonly name: string }>(),
  },
  'site-change': {
    describes: 'Replaces the terms of the site, or how it starts Python.',
    params: setup,
  },
  'site-leave': {
    describes: 'Deletes the site and its programs, and keeps its account.',
    params: {},
  },
  'site-status': {
    describes: 'Describes the site, its programs and its experiments.',
    params: {},
    result: objectOf<SiteStatus>(),
  },
  'site-program': {
    describes: 'Returns the source of a program.',
    params: programId,
    result: objectOf<Program>(),
  },
  'site-allow': { describes: 'Stores a program as approved.', params: { program: programCheck } },
  'site-decide': {
    describes: 'Approves, rejects or removes the program with this name and digest.',
    params: { ...programId, state: oneOf('approved', 'rejected', 'removed') },
  },
  'site-identity': {
    describes: 'Returns the id with which the site signs.',
    params: {},
    result: objectOf<{ readonly agent: AgentId }>(),
  },
  'site-sign': {
    describes: 'Signs a statement of secure aggregation, for the guard of a running program.',
    params: { purpose: matching(/^secure aggregation [a-z]{1,32}$/), statement: base64url },
    result: record({ signature: base64url }),
  },
  'site-find': {
    describes: 'Returns the ids of sites, and the addresses at which they reach this agent.',
    params: { names: listOf(shortText, sitesMax) },
    result: objectOf<{
      readonly home: string | undefined
      readonly sites: readonly AgentId[]
      readonly listen: readonly string[]
      readonly announce: readonly string[]
    }>(),
  },
  'site-offer': {
    describes: 'Offers an experiment to sites while the call lasts, and yields their states.',
    params: experiment,
    yields: objectOf<ExperimentEvent>(),
  },
  'site-dismiss': {
    describes: 'Tells the sites that an experiment is over.',
    params: { run: runId },
  },
} as const satisfies MethodDeclarations

export type SiteMethods = MethodsOf<typeof siteMethods>
