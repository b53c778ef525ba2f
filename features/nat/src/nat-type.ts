// Names the kind of NAT in front of an agent, with the classes of RFC 3489 §5.

import { ipEndpointOf } from '@myelin/connections'
import { reasonOf } from './reason.ts'
import { isStrangerLetIn, type Survey, type SurveyParts, surveyPort } from './survey.ts'

/**
 * `none`: the agent has its address itself. A `full-cone` router lets everybody in at a port that
 * is in use, a `restricted` one the hosts that the agent has sent to, and a `port-restricted` one
 * only the ports that it has sent to. A `symmetric` one takes a new port for each destination.
 */
export type NatType =
  | 'none'
  | 'full-cone'
  | 'restricted'
  | 'port-restricted'
  | 'symmetric'
  | 'unknown'

/** How an agent looks from outside. */
export interface NatReport {
  readonly type: NatType
  /** The IP address at which others see the agent. */
  readonly host?: string
  /** For a symmetric NAT: whether its next port can be predicted. */
  readonly isSequential?: boolean
  /** How the type was found, or why it is unknown. */
  readonly reason: string
}

/** `parts.port` has to be new. `hosts` are the addresses of this machine. */
export async function examineNat(parts: SurveyParts, hosts: readonly string[]): Promise<NatReport> {
  try {
    const survey = await surveyPort(parts, true)
    const host = ipEndpointOf(survey.seen)?.host ?? ''
    const sees = `${survey.observer.name} sees this agent at ${host}`
    if (hosts.includes(host)) return { type: 'none', host, reason: `${sees}, its own address` }
    const { detail, ...kind } = await kindOf(parts, survey)
    return { ...kind, host, reason: `${sees}, ${detail}` }
  } catch (error) {
    return { type: 'unknown', reason: reasonOf(error) }
  }
}

async function kindOf(
  parts: SurveyParts,
  { observer, seen, mapping, isOtherPortLetIn }: Survey,
): Promise<Pick<NatReport, 'type' | 'isSequential'> & { readonly detail: string }> {
  if (mapping === undefined)
    return { type: 'unknown', detail: 'but only one of its UDP ports can be reached' }
  if (mapping !== 'stable') {
    const isSequential = mapping === 'sequential'
    const detail = `with ${isSequential ? 'the next' : 'a random'} port for each destination`
    return { type: 'symmetric', isSequential, detail }
  }
  if (!isOtherPortLetIn)
    return { type: 'port-restricted', detail: 'and only ports that it has sent to get in' }
  const stranger = parts.neighbours.find(({ host }) => host !== observer.host)
  const isOpen = stranger && (await isStrangerLetIn(parts, stranger, seen).catch(() => undefined))
  if (isOpen === true) return { type: 'full-cone', detail: 'and every host gets in' }
  const detail =
    isOpen === false
      ? 'and only hosts that it has sent to get in'
      : 'and hosts that it has sent to get in; no second agent could test whether others do'
  return { type: 'restricted', detail }
}
